package engine

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// PoisonOf reports whether a poison row stands for an event that the subscription could not evaluate. The row needs
// its whole event, because it names only the first such subscription.
func PoisonOf(row *trigger.Effect, m *match.Matcher) bool {
	s := m.Subscription()
	first := failedSubscription(row)
	if first == "" || first == s.ID {
		return first != ""
	}
	disabledBefore := s.Disabled && s.ChangedAt.Before(row.CreatedAt)
	if disabledBefore || row.EventSeq <= s.ActiveFromSeq || row.Event.Fires != "" {
		return false
	}
	_, err := m.Match(&row.Event)
	return err != nil
}

// failedSubscription is FailedEvaluation for a row that may have been retried.
func failedSubscription(row *trigger.Effect) string {
	id, _, _ := FailedEvaluation(&trigger.Effect{Reason: trigger.ReasonPoison, Errors: row.Errors})
	return id
}

// matchWithdrawn adds a held row for each subscription that could not evaluate a retried event, and was disabled or
// renamed since (W37, a repair loses nothing). It returns the name of such a subscription that was deleted.
func (t *Tail) matchWithdrawn(ctx context.Context, out *matchedBatch, poison *trigger.Effect, e *trigger.Event, targets matchTargets) (deleted string, _ error) {
	if targets.retriedFor == "" {
		return "", nil
	}
	subs, err := t.Config.Subscriptions().List(ctx, poison.TenantID)
	if err != nil {
		return "", err
	}
	for i := range subs {
		s := &subs[i]
		if !s.Disabled || s.Timed() { // enabling a timer starts it for all cards
			continue
		}
		m := match.Stored(s).WithBoards(targets.boards)
		fires, failed := m.Match(e)
		if mayFire := fires || failed != nil; !mayFire || !PoisonOf(poison, m) {
			continue
		}
		paused := *s
		paused.Disabled = false
		paused.Paused = true
		paused.WaitForBlockers = false // an attempt checks them
		row := rows.New(&paused, e, t.Clock)
		if row.State == trigger.StateHeld {
			row.Reason = trigger.ReasonDisabled
		}
		row.Key = row.NewKey()
		out.rows = append(out.rows, row)
	}
	if slices.ContainsFunc(subs, func(s trigger.Subscription) bool { return s.ID == targets.retriedFor }) {
		return "", nil
	}
	return tracker.NameOf(targets.retriedFor), nil
}
