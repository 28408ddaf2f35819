package handover

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/rs/zerolog"

	enginerows "github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// verdict is what becomes of a row that the pause of a leaving trigger holds.
type verdict int

const (
	keep verdict = iota
	end
	askPerson
)

// Settle decides about the rows that Collect has held. An action passes to its trigger's successors, or else ends. A
// bot's launch is held for a person, unless a successor has fired for the same event. A feed's launch passes to its
// successor (W39, the feed).
func (h *Handover) Settle(ctx context.Context) error {
	heirs := make(map[*trigger.Subscription]bool)
	for _, s := range h.leaving {
		successors := h.successors(s)
		if err := h.settle(ctx, s, successors); err != nil {
			return fmt.Errorf("hand over the launches of %s: %w", s.Name(), err)
		}
		for _, m := range successors {
			heirs[m.Subscription()] = true
		}
	}
	// This comes last, so that opposing actions find each other.
	for s := range heirs {
		if err := Release(ctx, h.store, s); err != nil {
			return fmt.Errorf("release the launches of %s: %w", s.Name(), err)
		}
	}
	return nil
}

func (h *Handover) settle(ctx context.Context, old *trigger.Subscription, successors []*match.Matcher) error {
	return eachPage(ctx, h.store, old, []trigger.State{trigger.StateHeld}, func(rows []trigger.Effect) error {
		decided := make(map[verdict][]trigger.Effect)
		for i := range rows {
			v, err := h.decide(ctx, old, &rows[i], successors)
			if err != nil {
				return err
			}
			decided[v] = append(decided[v], rows[i])
		}
		now := h.store.Now()
		if err := h.update(ctx, decided[askPerson], trigger.HandoverHoldStep(trigger.StateHeld, trigger.ReasonDisabled, now)); err != nil {
			return err
		}
		return h.update(ctx, decided[end], trigger.HandoverEndStep(now))
	})
}

// decide returns the verdict for a held row. It first gives the successors their rows.
func (h *Handover) decide(ctx context.Context, old *trigger.Subscription, row *trigger.Effect, successors []*match.Matcher) (verdict, error) {
	if !isPaused(row) {
		return keep, nil
	}
	if row.Fate(old).State == trigger.StateDiscarded {
		return end, nil
	}
	mayPass := len(successors) > 0 && row.Timer == "" && row.Event.Fires == ""
	attempted := row.Attempts > 0 || len(row.Errors) > 0
	if mayPass || attempted { // a list has neither snapshots nor plans
		var err error
		if row, err = h.store.EffectGet(ctx, h.tenantID, row.ID); err != nil {
			return keep, err
		}
	}
	begun := row.Plan != nil || row.ConsumeMarked || row.Generation > 0 || !row.Unsent()
	if mayPass && (!begun || row.Feed) { // a feed's launch may repeat
		if covered, err := h.cover(ctx, old, row, successors); covered || err != nil {
			return end, err
		}
	}
	switch {
	case h.listed[old.Name()]:
		return keep, nil
	case begun, row.Owed(), row.Job().ForBot():
		return askPerson, nil
	}
	return end, nil
}

// cover reports whether a successor has served the row's event, or will.
func (h *Handover) cover(ctx context.Context, old *trigger.Subscription, row *trigger.Effect, successors []*match.Matcher) (covered bool, _ error) {
	var heirs []*match.Matcher
	for _, m := range successors {
		s := m.Subscription()
		if h.listed[s.Name()] {
			heirs = append(heirs, m)
			continue
		}
		// An interrupted apply has saved this successor, and the file has dropped it since.
		switch theirs, err := h.rowOf(ctx, s, row); {
		case err != nil:
			return false, err
		case theirs != nil && !isPaused(theirs) && theirs.Outcome != trigger.OutcomeSubscriptionDisabled:
			return true, nil
		}
	}
	if h.listed[old.Name()] {
		return false, nil
	}
	for _, m := range slices.DeleteFunc(heirs, func(m *match.Matcher) bool { return m.Subscription().Disabled }) {
		passed, err := h.pass(ctx, row, m)
		if err != nil {
			return false, err
		}
		covered = covered || passed
	}
	return covered, nil
}

// pass gives a successor a row for the event of another, and reports whether the successor has one.
func (h *Handover) pass(ctx context.Context, row *trigger.Effect, m *match.Matcher) (bool, error) {
	s := m.Subscription()
	switch theirs, err := h.rowOf(ctx, s, row); {
	case err != nil:
		return false, err
	case theirs != nil && theirs.Outcome == trigger.OutcomeSubscriptionDisabled: // the trigger has its former name again
		step := trigger.HandoverHoldStep(trigger.StateDone, trigger.ReasonPaused, h.store.Now())
		step = step.WithRevision(s.Revision) // it stands for the other row, which no edit has ended
		return true, h.update(ctx, []trigger.Effect{*theirs}, step)
	case theirs != nil:
		return true, nil
	case row.Job().ForBot() && !row.Feed && row.EventSeq <= s.ActiveFromSeq:
		return false, nil
	case !m.LacksFiles(&row.Event) && !mayFire(m, &row.Event):
		return false, nil
	}
	next := h.heldRow(m, &row.Event)
	next.HookID = row.HookID
	if row.Key != "" {
		next.Key = next.NewKey()
	}
	if row.CreatesAwaitedCard() {
		next.OrderKey = row.OrderKey
	}
	_, err := h.store.EffectMaterialize(ctx, h.tenantID, []trigger.Effect{next})
	return true, err
}

// rowOf returns a trigger's row for the event of another row, or nil.
func (h *Handover) rowOf(ctx context.Context, s *trigger.Subscription, other *trigger.Effect) (*trigger.Effect, error) {
	row, err := h.store.EffectGet(ctx, h.tenantID, trigger.EffectID(other.Event.ID(), s.ID))
	if errors.Is(err, tracker.ErrNotFound) {
		return nil, nil
	}
	return row, err
}

// update applies a step to rows, and has their progress comments updated.
func (h *Handover) update(ctx context.Context, rows []trigger.Effect, step trigger.Step) error {
	if len(rows) == 0 {
		return nil
	}
	if _, err := h.store.EffectUpdateMany(ctx, rows, step); err != nil {
		return err
	}
	for i := range rows {
		if rows[i].ProgressID() == "" {
			continue
		}
		whole, err := h.store.EffectGet(ctx, h.tenantID, rows[i].ID) // a new progress row copies the event
		if err != nil {
			return err
		}
		if _, err := enginerows.WakeProgress(ctx, h.store, h.store, h.store, whole); err != nil {
			return err
		}
	}
	return nil
}

// Release releases the rows that a pause holds, unless their trigger is still paused.
func Release(ctx context.Context, store trigger.Store, s *trigger.Subscription) error {
	releaser := engine.Releaser{Outbox: store, Lanes: store, Config: store, Clock: store, Logger: zerolog.Nop()}
	_, err := releaser.Release(ctx, trigger.SubscriptionKey{TenantID: s.TenantID, SubscriptionID: s.ID})
	return err
}
