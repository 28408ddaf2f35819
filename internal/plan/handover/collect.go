package handover

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

const (
	// patience is how long Collect waits for events that are being logged, and then for attempts that are under way.
	patience = 3 * time.Second
	// pollEvery is how often it looks meanwhile.
	pollEvery = 50 * time.Millisecond
)

// Collect turns all that the leaving triggers owe into held rows. Once they are disabled, the tail would skip their
// events, and workers would end their other rows. Collect also starts the timers of renamed triggers.
func (h *Handover) Collect(ctx context.Context) error {
	if err := h.matchBacklog(ctx); err != nil {
		return fmt.Errorf("match the latest events: %w", err)
	}
	until := time.Now().Add(patience)
	for _, s := range h.leaving {
		if err := poll(ctx, until, func() (bool, error) { return h.holdQueued(ctx, s) }); err != nil {
			return fmt.Errorf("hold the launches of %s: %w", s.Name(), err)
		}
		if err := h.passTimers(ctx, s); err != nil {
			return fmt.Errorf("hand over the timers of %s: %w", s.Name(), err)
		}
	}
	return nil
}

// poll repeats try until it reports that it is done, or the time has passed.
func poll(ctx context.Context, until time.Time, try func() (bool, error)) error {
	for {
		if done, err := try(); done || err != nil || time.Now().After(until) {
			return err
		}
		select {
		case <-time.After(pollEvery):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// matchBacklog inserts the rows for the events beyond the tail's cursor. It can't wait for the tail, because a server
// applies its file before it starts. The ids are those that the tail would choose, so no row exists twice.
func (h *Handover) matchBacklog(ctx context.Context) error {
	head, err := h.store.HeadGet(ctx, h.tenantID)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	until := time.Now().Add(patience)
	for after := head.Cursor; after < head.Seq; after += pageSize {
		upTo := min(after+pageSize, head.Seq)
		var events []trigger.Event
		err := poll(ctx, until, func() (_ bool, err error) {
			events, err = h.store.EventList(ctx, h.tenantID, after, upTo)
			return int64(len(events)) == upTo-after, err
		})
		if err != nil {
			return err
		}
		if err := h.matchEvents(ctx, events); err != nil {
			return err
		}
	}
	return nil
}

func (h *Handover) matchEvents(ctx context.Context, events []trigger.Event) error {
	for _, s := range h.leaving {
		rows, err := h.rowsFor(ctx, s, events)
		if err != nil {
			return err
		}
		if len(rows) > 0 {
			if _, err := h.store.EffectMaterialize(ctx, h.tenantID, rows); err != nil {
				return err
			}
		}
		if err := h.passUnmatchedTimers(ctx, s, events); err != nil {
			return err
		}
	}
	return nil
}

// concerns reports whether an event is matched for a leaving trigger. The tail serves a manual run of a disabled trigger.
func concerns(s *trigger.Subscription, e *trigger.Event) bool {
	if e.Source == trigger.SourceVoid || e.Undecodable != "" || e.Kind == trigger.KindSubscriptionRun {
		return false
	}
	return e.Seq > s.ActiveFromSeq && (e.Fires == "" || e.Fires == s.ID)
}

// rowsFor returns the rows of a leaving trigger for some events. A timer gets none, because they would end anyway.
func (h *Handover) rowsFor(ctx context.Context, s *trigger.Subscription, events []trigger.Event) (rows []trigger.Effect, _ error) {
	if s.Disabled || s.Timed() {
		return nil, nil
	}
	m := h.matcher(s)
	for i := range events {
		e := &events[i]
		waited, err := h.waited.HasWaited(ctx, h.store, s, e)
		if err != nil {
			return nil, err
		}
		if !waited && concerns(s, e) && mayFire(m, e) {
			rows = append(rows, h.heldRow(m, e))
		}
	}
	return rows, nil
}

// mayFire reports whether an event fires a trigger, or may do so once a worker has looked up what is missing.
func mayFire(m *match.Matcher, e *trigger.Event) bool {
	if fires, err := m.Match(e); fires || err != nil {
		return true
	}
	if e.After.LacksPlanning() && m.Undecided(e) {
		return true
	}
	if e.Account.IsZero() {
		return false
	}
	other := *e
	other.Account.Presumed = tracker.Outsider
	if e.Account.Presumed == tracker.Outsider {
		other.Account.Presumed = tracker.Trusted
	}
	fires, _ := m.Match(&other)
	return fires
}

// heldRow returns a trigger's row for an event, as if the trigger were paused. A worker checks it after its release.
func (h *Handover) heldRow(m *match.Matcher, e *trigger.Event) trigger.Effect {
	paused := *m.Subscription()
	paused.Paused = true
	row := rows.New(&paused, m.Seen(match.NewFacts(e)).Event(), h.store)
	row.Preceded = row.Job() == trigger.JobDo // the other rows of the event are unknown here
	if row.Job().ForBot() {
		row.Repository = m.Repository(e, nil)
	}
	if row.Bulk && row.Job() == trigger.JobDo && e.After != nil {
		lane := bulkwork.Lane{Kind: bulkwork.Actions, SubscriptionID: row.SubscriptionID}
		if hook := editplan.HookFor(h.hooks, e.After, (*trigger.Hook).HasToken); hook != nil {
			lane.HookID = hook.ID
		}
		row.Lane = lane.Name()
	}
	return row
}

// holdQueued holds the rows that the pause has not reached yet, and reports whether it found none.
func (h *Handover) holdQueued(ctx context.Context, s *trigger.Subscription) (quiet bool, _ error) {
	quiet = true
	// Pending rows are read twice, because a failed attempt returns its row to that state.
	states := []trigger.State{trigger.StateWaiting, trigger.StatePending, trigger.StateClaimed, trigger.StatePending}
	err := eachPage(ctx, h.store, s, states, func(rows []trigger.Effect) error {
		now := h.store.Now()
		var queued []trigger.Effect
		for i := range rows {
			row := &rows[i]
			if row.LaunchAnyway || row.Reason.AwaitsTime() {
				continue
			}
			quiet = false
			leased := row.State == trigger.StateClaimed && row.NotBefore.After(now)
			if !leased && row.DeliveryStartedAt.IsZero() {
				queued = append(queued, *row)
			}
		}
		if len(queued) == 0 {
			return nil
		}
		_, err := h.store.EffectUpdateMany(ctx, queued, trigger.HandoverHoldStep(queued[0].State, trigger.ReasonPaused, now))
		return err
	})
	return quiet, err
}
