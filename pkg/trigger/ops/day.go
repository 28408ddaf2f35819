package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TriggerDay is what a trigger did in the last 24 hours.
type TriggerDay struct {
	Name     string    `json:"name"`
	Title    string    `json:"title,omitempty"`
	Cards    Count     `json:"cards" doc:"how many cards its actions have changed or created"`
	Launches Count     `json:"launches" doc:"how many launches its bot has accepted"`
	Failed   Count     `json:"failed" doc:"its failures that wait for a person, also older ones, including the writes of its actions and the errors of its expressions"`
	Latest   *LogEntry `json:"latest,omitempty" doc:"its latest change, or else its latest launch"`

	sub      *trigger.Subscription
	latestID string
}

// Day returns the triggers that have acted in the last 24 hours or have failures. Those with failures come first, and
// the others by title. Each count reads at most 1,000 rows.
func (x *Explainer) Day(ctx context.Context, tenantID string) ([]TriggerDay, error) {
	wrap := func(err error) error { return fmt.Errorf("count the work of the triggers of %s: %w", tenantID, err) }
	subs, err := x.store.Subscriptions().List(ctx, tenantID)
	if err != nil {
		return nil, wrap(err)
	}
	failed, err := newestIn(ctx, x.store, tenantID, trigger.StateFailed, activityRows, trigger.ViewSummary)
	if err != nil {
		return nil, wrap(err)
	}
	failures := make(map[string]int)
	for i := range failed {
		failures[responsibleTrigger(&failed[i])]++
	}
	since := x.store.Now().Add(-overviewHours * time.Hour)
	days := []TriggerDay{}
	for i := range subs {
		s := &subs[i]
		day := TriggerDay{Name: s.Name(), Title: s.Title, Failed: Count{failures[s.ID], len(failed) == activityRows}, sub: s}
		if err := errors.Join(day.countCards(ctx, x.store, since), day.countLaunches(ctx, x.store, since)); err != nil {
			return nil, wrap(err)
		}
		if day.latestID != "" || day.Failed.N > 0 {
			days = append(days, day)
		}
	}
	slices.SortStableFunc(days, func(a, b TriggerDay) int {
		return cmp.Or(b.Failed.N-a.Failed.N, cmp.Compare(tracker.Fold(cmp.Or(a.Title, a.Name)), tracker.Fold(cmp.Or(b.Title, b.Name))))
	})
	if err := x.addLatest(ctx, tenantID, days); err != nil {
		return nil, wrap(err)
	}
	return days, nil
}

func (d *TriggerDay) countCards(ctx context.Context, store trigger.Store, since time.Time) error {
	rows, err := store.ChangesList(ctx, d.sub.TenantID, d.sub.ID, since, activityRows)
	cards := make(map[string]bool)
	for i := range rows {
		cards[cmp.Or(rows[i].CardID, rows[i].ID)] = true // an action without a card has created one
		d.latestID = cmp.Or(d.latestID, rows[i].ID)
	}
	d.Cards = Count{len(cards), len(rows) == activityRows}
	return err
}

func (d *TriggerDay) countLaunches(ctx context.Context, store trigger.Store, since time.Time) error {
	if d.sub.BotID == "" {
		return nil
	}
	q := trigger.EffectQuery{TenantID: d.sub.TenantID, EffectFilter: trigger.EffectFilter{SubscriptionID: d.sub.ID}, Limit: statsPage}
	mayWaitLong := d.sub.Timed() || d.sub.WaitForBlockers || d.sub.Approve
	complete, err := visitNewest(ctx, store, q.Select(trigger.ViewOutcome), activityRows/statsPage, func(row *trigger.Effect) bool {
		if row.Job().ForBot() && row.AcceptedAt().After(since) {
			d.Launches.N++
			d.latestID = cmp.Or(d.latestID, row.ID)
		}
		return mayWaitLong || !row.State.Over() || row.UpdatedAt.After(since)
	})
	d.Launches.AtLeast = !complete
	return err
}

// addLatest sets Latest.
func (x *Explainer) addLatest(ctx context.Context, tenantID string, days []TriggerDay) error {
	byRow := make(map[string]*TriggerDay)
	for i := range days {
		if id := days[i].latestID; id != "" {
			byRow[id] = &days[i]
		}
	}
	entries, err := x.LogEntries(ctx, tenantID, slices.Sorted(maps.Keys(byRow)))
	for i := range entries {
		byRow[entries[i].ID].Latest = &entries[i]
	}
	return err
}
