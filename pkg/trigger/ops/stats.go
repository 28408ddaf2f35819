package ops

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Bounds of SubscriptionStats.
const (
	statsDays = 7
	statsPage = 100
	// statsRowsMax is how many of a subscription's newest rows are counted.
	statsRowsMax = 500
	// statsParkedMax is how many of a tenant's rows of one state are counted.
	statsParkedMax = 1000
)

// SubscriptionStats says how often a subscription fired lately, and what waits for a person.
type SubscriptionStats struct {
	Name string `json:"name"`
	// Last is the newest effect.
	Last *FiredBrief `json:"last,omitempty"`
	// Days and DaysFailed have a number for each of the last seven days. A day is 24 hours that
	// end at the time of the answer, or a multiple of that earlier.
	Days       []int `json:"days" doc:"how often it fired on each of the last seven days, oldest first. The last day is the last 24 hours"`
	DaysFailed []int `json:"days_failed" doc:"how many of these failed or are unconfirmed"`
	Waiting    int   `json:"waiting" doc:"how many of these did not start yet"`
	Failed     int   `json:"failed" doc:"effects that are failed, also older ones, including the writes of its actions and the events for which it could not be evaluated"`
	Unclear    int   `json:"unclear" doc:"effects that are in the state reconcile, also older ones"`
	Held       int   `json:"held" doc:"effects that are held, also older ones"`
	AtLeast    bool  `json:"at_least,omitempty" doc:"there are more than were counted"`

	Later  int `json:"later,omitempty" doc:"effects that wait for a time or a blocker"`
	Unsent int `json:"unsent,omitempty" doc:"how many of those in days ended without a launch or an action"`

	MovesSkipped int `json:"moves_skipped,omitempty" doc:"how many of those in days are actions that skipped their move"`
}

// FiredBrief says when and for which card a subscription fired.
type FiredBrief struct {
	Effect string    `json:"effect"`
	At     time.Time `json:"at"`
	CardID string    `json:"card_id,omitempty"`
	Card   string    `json:"card,omitempty"`
}

// Stats returns the stats of subscriptions of one tenant, in their order.
func (x *Explainer) Stats(ctx context.Context, tenantID string, subs []trigger.Subscription) ([]SubscriptionStats, error) {
	out := make([]SubscriptionStats, len(subs))
	byID := make(map[string]*SubscriptionStats, len(subs))
	now := x.store.Now()
	subByID := make(map[string]*trigger.Subscription, len(subs))
	for i := range subs {
		out[i] = SubscriptionStats{Name: subs[i].Name(), Days: make([]int, statsDays), DaysFailed: make([]int, statsDays)}
		byID[subs[i].ID] = &out[i]
		subByID[subs[i].ID] = &subs[i]
	}
	for ids := slices.Sorted(maps.Keys(byID)); len(ids) > 0; {
		newest, rest, err := x.newestOfEach(ctx, tenantID, ids)
		if err != nil {
			return nil, fmt.Errorf("stats of triggers of %s: %w", tenantID, err)
		}
		for id, rows := range newest {
			if err := x.countDays(ctx, subByID[id], rows, now, byID[id]); err != nil {
				return nil, fmt.Errorf("stats of trigger %s/%s: %w", tenantID, id, err)
			}
		}
		ids = rest
	}
	for state, count := range map[trigger.State]func(*SubscriptionStats) *int{
		trigger.StateFailed:    func(s *SubscriptionStats) *int { return &s.Failed },
		trigger.StateReconcile: func(s *SubscriptionStats) *int { return &s.Unclear },
		trigger.StateHeld:      func(s *SubscriptionStats) *int { return &s.Held },
	} {
		view := trigger.ViewStatus
		if state == trigger.StateFailed {
			view = trigger.ViewSummary
		}
		rows, err := newestIn(ctx, x.store, tenantID, state, statsParkedMax, view)
		if err != nil {
			return nil, fmt.Errorf("stats of triggers of %s: %w", tenantID, err)
		}
		for i := range rows {
			if s := byID[responsibleTrigger(&rows[i])]; s != nil {
				*count(s)++
				s.AtLeast = s.AtLeast || len(rows) == statsParkedMax
			}
		}
	}
	return out, nil
}

// newestOfEach returns the newest statsRowsMax rows of each of the last subscriptions of a sorted list, as far as one
// page reaches. rest has the subscriptions that it has not reached.
func (x *Explainer) newestOfEach(ctx context.Context, tenantID string, ids []string) (newest map[string][]*trigger.Effect, rest []string, _ error) {
	q := trigger.EffectQuery{TenantID: tenantID, SubscriptionIDs: ids, Newest: true, Limit: statsRowsMax}.Select(trigger.ViewStatus)
	newest = make(map[string][]*trigger.Effect)
	read := func() ([]trigger.Effect, error) {
		rows, err := x.store.EffectList(ctx, q)
		for i := range rows {
			newest[rows[i].SubscriptionID] = append(newest[rows[i].SubscriptionID], &rows[i])
		}
		return rows, err
	}
	rows, err := read()
	if err != nil || len(rows) < q.Limit {
		return newest, nil, err
	}
	last := &rows[len(rows)-1]
	q.SubscriptionIDs = nil
	q.SubscriptionID = last.SubscriptionID
	q.AfterID = last.ID
	if q.Limit -= len(newest[last.SubscriptionID]); q.Limit > 0 {
		_, err = read()
	}
	return newest, ids[:slices.Index(ids, last.SubscriptionID)], err
}

// endedUnsent reports whether a row is over, and has neither started its bot nor applied its action.
func endedUnsent(row *trigger.Effect) bool {
	if row.Job() == trigger.JobDo {
		return row.State.Over() && !row.Outcome.Applied()
	}
	started := row.Outcome.Launched() || !row.LatestRun().StartedAt.IsZero()
	return row.Job().ForBot() && row.State.Over() && !started
}

// endedUnclaimed reports whether a row has ended before any attempt, as a canceled timer does.
func endedUnclaimed(row *trigger.Effect) bool { return endedUnsent(row) && row.ClaimedAt.IsZero() }

// countDays counts the subscription's newest rows. A timer counts when it fires, and not when it starts.
func (x *Explainer) countDays(ctx context.Context, s *trigger.Subscription, newest []*trigger.Effect, now time.Time, out *SubscriptionStats) error {
	count := func(row *trigger.Effect) (more bool) {
		if row.Job() == trigger.JobThen {
			return true
		}
		firedAt := row.CreatedAt
		if s.Timed() {
			switch {
			case row.State == trigger.StateWaiting:
				out.Later++
				return true
			case endedUnclaimed(row):
				return true
			}
			firedAt = cmp.Or(row.ClaimedAt, row.UpdatedAt)
		}
		if out.Last == nil || (s.Timed() && firedAt.After(out.Last.At)) {
			out.Last = &FiredBrief{row.ID, firedAt, row.CardID, row.Event.Card}
		}
		ago := int(now.Sub(firedAt) / (24 * time.Hour))
		if ago >= statsDays {
			return s.Timed() // an older timer may have fired later
		}
		day := statsDays - 1 - max(ago, 0)
		out.Days[day]++
		switch {
		case row.State.Parked():
			out.DaysFailed[day]++
		case row.State.Live(), row.AwaitsTurn():
			out.Waiting++
		case row.State == trigger.StateWaiting:
			out.Later++
		case endedUnsent(row):
			out.Unsent++
		case row.Outcome == trigger.OutcomeMoveSkipped:
			out.MovesSkipped++
		}
		return true
	}
	for _, row := range newest {
		if !count(row) {
			return nil
		}
	}
	out.AtLeast = len(newest) == statsRowsMax
	if !out.AtLeast || !s.Timed() {
		return nil
	}
	// The timer that fired last can be behind any number of waiting ones.
	rows, err := x.store.ChangesList(ctx, s.TenantID, s.ID, now.Add(-week), 1)
	if len(rows) > 0 && (out.Last == nil || rows[0].DoneAt.After(out.Last.At)) {
		out.Last = &FiredBrief{rows[0].ID, rows[0].DoneAt, rows[0].CardID, rows[0].Event.Card}
	}
	return err
}
