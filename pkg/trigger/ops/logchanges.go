package ops

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// RecentLog returns the subscription's launches and actions that changed last, without those that never began, such
// as waiting timers. It looks at the rows of the newest 10,000 events.
func (x *Explainer) RecentLog(ctx context.Context, tenantID, subscriptionID string, limit int) (*LogPage, error) {
	wrap := func(err error) error { return fmt.Errorf("log of trigger %s/%s: %w", tenantID, subscriptionID, err) }
	sub, err := x.store.Subscriptions().Get(ctx, tenantID, subscriptionID)
	if err != nil {
		return nil, wrap(err)
	}
	latestFirst := func(a, b trigger.Effect) int {
		return cmp.Or(b.UpdatedAt.Compare(a.UpdatedAt), cmp.Compare(b.ID, a.ID))
	}
	var rows []trigger.Effect
	q := trigger.EffectQuery{TenantID: tenantID, EffectFilter: trigger.EffectFilter{SubscriptionID: sub.ID}, Limit: activityRows}
	_, err = visitNewest(ctx, x.store, q.Select(trigger.ViewOutcome), activityReads, func(row *trigger.Effect) bool {
		isTooOld := len(rows) == limit && !row.UpdatedAt.After(rows[limit-1].UpdatedAt)
		if !isTooOld && didSomething(row) {
			at, _ := slices.BinarySearchFunc(rows, *row, latestFirst)
			rows = slices.Insert(rows[:min(len(rows), limit-1)], at, *row)
		}
		return true
	})
	if err == nil && len(rows) > 0 {
		whole := trigger.EffectQuery{TenantID: tenantID}
		for i := range rows {
			whole.IDs = append(whole.IDs, rows[i].ID)
		}
		rows, err = x.store.EffectList(ctx, whole)
	}
	if err != nil {
		return nil, wrap(err)
	}
	unevaluated, err := x.failedEvaluations(ctx, sub, 0)
	if err != nil {
		return nil, wrap(err)
	}
	rows = append(rows, unevaluated...)
	slices.SortFunc(rows, latestFirst)
	rows = rows[:min(len(rows), limit)]
	nameRows(ctx, x.store, tenantID, pointersTo(rows))
	page := &LogPage{Entries: []LogEntry{}}
	for i := range rows {
		page.Entries = append(page.Entries, logEntry(&rows[i], sub))
	}
	return page, x.addChanges(ctx, tenantID, page.Entries)
}

func didSomething(row *trigger.Effect) bool {
	happened := row.Outcome.Launched() || row.Outcome.Applied() || row.State == trigger.StateRunning || row.State.Parked()
	return happened && row.Job() != trigger.JobThen
}

// addChanges says what the applied actions have changed, as far as their cards' newest events show that.
func (x *Explainer) addChanges(ctx context.Context, tenantID string, entries []LogEntry) error {
	if err := x.addCreated(ctx, tenantID, entries); err != nil {
		return err
	}
	var applied []*LogEntry
	var cardIDs []string
	firstSeq := int64(math.MaxInt64)
	for i := range entries {
		if entry := &entries[i]; entry.Outcome.Applied() && entry.CardID != "" {
			applied = append(applied, entry)
			cardIDs = append(cardIDs, entry.CardID)
			firstSeq = min(firstSeq, entry.EventSeq)
		}
	}
	if len(applied) == 0 {
		return nil
	}
	names := declared.NewNames(ctx, x.store.Boards(), x.store, tenantID)
	slices.Sort(cardIDs)
	byCard, err := history.ByCard(ctx, x.store, tenantID, slices.Compact(cardIDs), firstSeq, timelineEvents)
	if err != nil {
		return err
	}
	deliveryRows, err := x.deliveryRows(ctx, tenantID, byCard)
	if err != nil {
		return err
	}
	ofIssues := make(map[*LogEntry]*trigger.Event)
	for _, entry := range applied {
		events := byCard[entry.CardID]
		var parts []string
		for j := range slices.Backward(events) {
			if e := &events[j]; e.Action != nil && e.Action.Effect == entry.ID {
				parts = append(parts, changeWords(&e.BoardEvent, display.On(names, e.BoardID))...)
				if e.After != nil && e.After.External != nil {
					ofIssues[entry] = e
				}
			}
		}
		if last := len(parts) - 1; last > 1 {
			parts = []string{strings.Join(parts[:last], ", "), parts[last]}
		}
		entry.Changed = strings.Join(parts, " and ")
		if entry.Changed != "" && entry.Outcome == trigger.OutcomeMoveSkipped {
			entry.Changed += ", but " + entry.Short
		}
		entry.markRefused(events)
		entry.markUndelivered(history.Delivery{Events: events, Rows: deliveryRows[entry.CardID]})
		entry.markUndone(events)
	}
	return x.addWrites(ctx, tenantID, ofIssues)
}

// changeWords returns each change of an action's event, in the words of the timeline.
func changeWords(e *tracker.BoardEvent, names display.Names) (parts []string) {
	for _, c := range append([]tracker.BoardEvent{*e}, e.Also()...) {
		named := names.GroupedLabels
		if c.Kind == tracker.KindAssigned || c.Kind == tracker.KindUnassigned {
			named = names.People
		}
		fill := strings.NewReplacer("{from}", names.Column(c.FromColumn), "{to}", names.Column(c.ToColumn),
			"{added}", strings.Join(named(c.Added), ", "), "{removed}", strings.Join(named(c.Removed), ", "))
		switch {
		case c.Kind == tracker.KindPlanningChanged: // of those fields, an action changes only the lock
		case c.Kind != tracker.KindEdited:
			parts = append(parts, fill.Replace(wording.ChangeOf(c.Kind, c.FromColumn).Actor))
		case c.After.Due == "":
			parts = append(parts, "removed the due date")
		default:
			parts = append(parts, "set the due date to "+c.After.Due)
		}
	}
	if lock := wording.NewLock(e); lock != "" {
		parts = append(parts, wording.ChangedLock(lock))
	}
	return parts
}
