package handover

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// A renamed timer is saved without a backfill, which would include the cards for which it has fired under its former
// name. Collect appends the backfill's events for the other cards, with the time from which each counts. The tail then
// tests the conditions, and gives no card a second timer, as in any backfill.

// SameTimer reports whether two triggers are enabled timers with the same conditions, duration and work.
func SameTimer(a, b *trigger.Subscription) bool {
	sameDigest := a.Timer.Digest != "" && a.Timer.Digest == b.Timer.Digest
	return a.ID != b.ID && sameDigest && sameWork(a, b)
}

// timerHeirs returns the listed triggers that are a leaving timer under another name.
func (h *Handover) timerHeirs(old *trigger.Subscription) (heirs []*trigger.Subscription) {
	for _, s := range h.all {
		if h.listed[s.Name()] && SameTimer(old, s) {
			heirs = append(heirs, s)
		}
	}
	return heirs
}

// passUnmatchedTimers starts the heirs' timers wherever one of the events would start that of a leaving trigger.
// That includes a card that leaves, which must not keep its former start if it is back.
func (h *Handover) passUnmatchedTimers(ctx context.Context, old *trigger.Subscription, events []trigger.Event) error {
	heirs := h.timerHeirs(old)
	if len(heirs) == 0 {
		return nil
	}
	m := h.matcher(old)
	dueAt := make(map[string]time.Time)
	for i := range events {
		if e := &events[i]; concerns(old, e) && (mayFire(m, e) || m.Restarts(e) || m.Leaves(e)) {
			dueAt[e.CardID] = time.Time{}
		}
	}
	return h.startTimers(ctx, heirs, dueAt)
}

// passTimers starts the heirs' timers wherever that of a leaving trigger will end without having acted.
func (h *Handover) passTimers(ctx context.Context, old *trigger.Subscription) error {
	heirs := h.timerHeirs(old)
	if len(heirs) == 0 {
		return nil
	}
	// Held rows come last, because the pause holds a timer that becomes due meanwhile.
	return eachPage(ctx, h.store, old, []trigger.State{trigger.StateWaiting, trigger.StateHeld}, func(rows []trigger.Effect) error {
		dueAt := make(map[string]time.Time)
		for i := range rows {
			row := &rows[i]
			if row.WaitFate(old).State.Over() {
				continue
			}
			v, err := h.decide(ctx, old, row, nil)
			if err != nil {
				return err
			}
			if row.State == trigger.StateWaiting || v == end {
				dueAt[row.CardID] = duration.Later(dueAt[row.CardID], currentDueAt(row, old))
			}
		}
		return h.startTimers(ctx, heirs, dueAt)
	})
}

// currentDueAt returns when a timer's row is due, even if the row has yet to follow an edit of its trigger.
func currentDueAt(row *trigger.Effect, s *trigger.Subscription) time.Time {
	if row.Timer == s.Timer.ID {
		return row.DueAt
	}
	delay, _ := s.Delay() // it was validated when it was saved
	return s.Timer.DueAt(row.TimerStart(s).Add(delay))
}

// heirEvent returns the event that starts an heir's timer. dueAt is zero if the card's former timer has no row yet.
func (h *Handover) heirEvent(heir *trigger.Subscription, card *tracker.Card, dueAt time.Time) trigger.Event {
	if dueAt.IsZero() {
		return h.matcher(heir).TimerEvent(card)
	}
	delay, _ := heir.Delay() // it was validated when it was saved
	e := trigger.TimerEvent(heir, card)
	// A timer that was due before the rename gets no grace period.
	e.StartedAt = duration.Later(dueAt, heir.Timer.Since.Add(time.Millisecond)).Add(-delay)
	return e
}

// startTimers appends one event for each heir and card, however often it is called. dueAt has the cards by id.
func (h *Handover) startTimers(ctx context.Context, heirs []*trigger.Subscription, dueAt map[string]time.Time) error {
	if len(dueAt) == 0 {
		return nil
	}
	read := loop.WallTime()
	cards, err := board.ReadCards(ctx, bytelimit.BareCards(h.store), h.tenantID, slices.Sorted(maps.Keys(dueAt)))
	if err != nil {
		return err
	}
	var events []trigger.Event
	for _, s := range heirs {
		for _, card := range cards {
			events = append(events, h.heirEvent(s, card, dueAt[card.ID]))
		}
	}
	if h.rehearsed != nil {
		for i := range events {
			h.rehearsed[events[i].EID] = events[i]
		}
		return nil
	}
	_, err = board.New(h.store, zerolog.Nop()).Relay.Append(ctx, h.tenantID, events, read)
	if errors.Is(err, trigger.ErrEventExists) {
		return nil // an interrupted apply has appended it
	}
	return err
}
