package handover

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/loop"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// A renamed timer is saved without a backfill, which would include the cards for which it has fired under its former
// name. Collect appends the backfill's events for the other cards. The tail then tests the conditions, and gives no
// card a second timer, as in any backfill.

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
func (h *Handover) passUnmatchedTimers(ctx context.Context, old *trigger.Subscription, events []trigger.Event) error {
	heirs := h.timerHeirs(old)
	if len(heirs) == 0 {
		return nil
	}
	m := h.matcher(old)
	cardIDs := make(map[string]bool)
	for i := range events {
		if e := &events[i]; concerns(old, e) && (mayFire(m, e) || m.Restarts(e)) {
			cardIDs[e.CardID] = true
		}
	}
	return h.startTimers(ctx, heirs, cardIDs)
}

// passTimers starts the heirs' timers wherever that of a leaving trigger will end without having acted.
func (h *Handover) passTimers(ctx context.Context, old *trigger.Subscription) error {
	heirs := h.timerHeirs(old)
	if len(heirs) == 0 {
		return nil
	}
	// Held rows come last, because the pause holds a timer that becomes due meanwhile.
	return eachPage(ctx, h.store, old, []trigger.State{trigger.StateWaiting, trigger.StateHeld}, func(rows []trigger.Effect) error {
		cardIDs := make(map[string]bool)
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
				cardIDs[row.CardID] = true
			}
		}
		return h.startTimers(ctx, heirs, cardIDs)
	})
}

// startTimers appends one event for each heir and card, however often it is called.
func (h *Handover) startTimers(ctx context.Context, heirs []*trigger.Subscription, cardIDs map[string]bool) error {
	if len(cardIDs) == 0 {
		return nil
	}
	read := loop.WallTime()
	cards, err := board.ReadCards(ctx, bytelimit.BareCards(h.store), h.tenantID, slices.Sorted(maps.Keys(cardIDs)))
	if err != nil {
		return err
	}
	var events []trigger.Event
	for _, s := range heirs {
		for _, card := range cards {
			events = append(events, trigger.TimerEvent(s, card))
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
