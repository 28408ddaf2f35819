package waiting

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/engine/meter"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Selected is a card that meets the conditions of a sweep.
type Selected struct {
	Card  *tracker.Card
	Event trigger.Event
	// Err is set if the conditions can't be evaluated for the card. Its launch fails with that error.
	Err error
	// Undecided is set if the conditions read fields that the card lacks. Its attempt asks the tracker, and may end there.
	Undecided bool
	// Rows are the card's unfinished rows of the subscription, in trigger.ViewSummary. A digest reads none.
	Rows []trigger.Effect
}

// Busy reports whether the sweep skips the card because of an earlier launch. With `overlap: queue`, one launch may
// wait behind another.
func (s *Selected) Busy(sub *trigger.Subscription) bool {
	room := 1
	if sub.Overlap == trigger.OverlapQueue {
		room = 2
	}
	for i := range s.Rows {
		switch row := &s.Rows[i]; {
		case row.State == trigger.StateHeld, row.State == trigger.StateWaiting && waitsToClose(row):
			return true
		case row.InProgress():
			room--
		}
	}
	return room <= 0
}

// sweep continues the subscription's sweep. It appends the events of a page before it stores its progress, and
// their ids are derived from the sweep and the card. So any replica can repeat a page (T11, sweeps).
func (w *Waits) sweep(ctx context.Context, sub *trigger.Subscription) error {
	// A card's event ends only a timer that precedes it in the log.
	if done, err := w.startTimers(ctx, sub); !done {
		return err
	}
	switch until, waits, err := w.sweepAwaitsPoll(ctx, sub); {
	case err != nil:
		return err
	case waits:
		_, err = moveSchedule(ctx, w.Store, sub, sub.WithSweep(sub.Schedule.Sweep, until))
		return err
	}
	if waits, err := w.postponeForMessages(ctx, sub); waits || err != nil {
		return err
	}
	boards, err := rows.ReadBoardsOf(ctx, w.Store.Boards(), sub)
	if err != nil {
		return err
	}
	m := w.Matchers.Of(sub).WithBoards(boards)
	if waits, err := w.postponeForPaths(ctx, sub, m); waits || err != nil {
		return err
	}
	sieve, err := w.newSieve(ctx, sub, m, boards)
	if err != nil {
		return err
	}
	progress := *sub // the matcher is shared, and keeps sub
	sweep := sub.Schedule.Sweep
	for page := 0; sweep.Active() && page < backfillPages; page++ {
		turn, err := w.takeTurn(ctx, sub, page > 0)
		if err != nil {
			return err
		}
		if turn.size == 0 {
			return w.awaitTurn(ctx, sub, progress.WithSweep(sweep, w.Store.Now()), turn)
		}
		stopped, err := w.Meter.Stops(ctx, sub)
		if err != nil {
			return err
		}
		if stopped { // the tail would drop the events' rows
			w.endTurn(sub, turn, 0)
			sweep = stopAtLimit(&progress, sweep)
		} else if sweep, err = w.sweepPage(ctx, m, sieve, sweep, turn); err != nil {
			return fmt.Errorf("fire for the matching cards: %w", err)
		}
		if sweep.Progress.Done {
			if progress.Schedule.LastSeq, err = logEnd(ctx, w.Store, sub.TenantID); err != nil {
				return err
			}
		}
		status := progress.WithSweep(sweep, w.Store.Now())
		if awaitsDeferred(&sweep) {
			status.DueAt = nextDeferredCheck(&sweep, w.Store.Now())
		}
		if moved, err := moveSchedule(ctx, w.Store, sub, status); !moved || awaitsDeferred(&sweep) {
			return err
		}
	}
	return nil
}

// stopAtLimit ends a sweep for which the members have no runs left, and records a scheduled one as skipped.
func stopAtLimit(sub *trigger.Subscription, sweep trigger.Sweep) trigger.Sweep {
	if isScheduled := sweep.ID == sub.ScheduledSweep(sweep.At).ID; isScheduled {
		sub.Schedule.Skipped = meter.Skipping(sub, sub.Schedule.Skipped, sweep.At)
	}
	return advanced(sweep, trigger.Backfill{Done: true}, nil)
}

// sweepPage appends the events of the next page, and returns the sweep after that. sieve may be nil.
func (w *Waits) sweepPage(ctx context.Context, m *match.Matcher, sieve *sieve, sweep trigger.Sweep, turn pageTurn) (trigger.Sweep, error) {
	read := loop.WallTime()
	var selected []Selected
	var err error
	if sieve != nil {
		selected, sweep, err = sieve.page(ctx, sweep, turn.size)
	} else {
		selected, sweep.Progress, err = selectPage(ctx, w.Store, m, &sweep, turn.size, undecidedFunc(ctx, w.Store, m))
	}
	if err != nil {
		return sweep, err
	}
	var events []trigger.Event
	for i := range selected {
		if !selected[i].Busy(m.Subscription()) {
			events = append(events, selected[i].Event)
		}
	}
	w.endTurn(m.Subscription(), turn, len(events))
	for some := range slices.Chunk(events, rows.PageSize) {
		if _, err := w.Relay.AppendAllNew(ctx, some[0].TenantID, some, read); err != nil {
			return sweep, err
		}
	}
	return sweep, nil
}

// selectPage returns the matching cards of a sweep's next page, in the order of their board. It includes the
// cards for whose events undecided is true.
func selectPage(ctx context.Context, store trigger.Store, m *match.Matcher, sweep *trigger.Sweep, size int, undecided func(*trigger.Event) bool) (selected []Selected, next trigger.Backfill, err error) {
	cards, next, err := nextCards(ctx, store, m, sweep.Progress, size)
	if err != nil {
		return nil, next, err
	}
	selected = selectAmong(m, sweep, cards, undecided)
	return selected, next, readRows(ctx, store, m.Subscription(), selected)
}

// selectAmong is selectPage for some cards. It leaves out their rows.
func selectAmong(m *match.Matcher, sweep *trigger.Sweep, cards []*tracker.Card, undecided func(*trigger.Event) bool) (selected []Selected) {
	sub := m.Subscription()
	slices.SortFunc(cards, func(a, b *tracker.Card) int {
		return cmp.Or(cmp.Compare(a.BoardID, b.BoardID), cmp.Compare(a.ColumnID, b.ColumnID), cmp.Compare(a.Position, b.Position), cmp.Compare(a.ID, b.ID))
	})
	for _, card := range cards {
		e := m.SweepEvent(sweep, card)
		selects, err := m.Selects(&e, card)
		asks := sub.Type() != ruletype.Digest && undecided(&e)
		if selects || err != nil || asks {
			selected = append(selected, Selected{Card: card, Event: e, Err: err, Undecided: asks})
		}
	}
	return selected
}

// readRows sets the Rows of the selected cards.
func readRows(ctx context.Context, store trigger.Store, sub *trigger.Subscription, selected []Selected) error {
	if len(selected) == 0 || sub.Type() == ruletype.Digest {
		return nil
	}
	q := trigger.EffectQuery{TenantID: sub.TenantID, States: rows.Unfinished}
	for i := range selected {
		q.CardIDs = append(q.CardIDs, selected[i].Card.ID)
	}
	byCard, err := rows.ByCard(ctx, store, q.Select(trigger.ViewSummary))
	for i := range selected {
		selected[i].Rows = slices.DeleteFunc(byCard[selected[i].Card.ID], func(row trigger.Effect) bool {
			return row.SubscriptionID != sub.ID || row.State.Over()
		})
	}
	return err
}

// SelectAll calls visit once for each card that meets the conditions of a new sweep.
func SelectAll(ctx context.Context, store trigger.Store, m *match.Matcher, sweep *trigger.Sweep, visit func(*Selected)) error {
	boards, err := rows.ReadBoardsOf(ctx, store.Boards(), m.Subscription())
	if err != nil {
		return err
	}
	m = m.WithBoards(boards)
	undecided := undecidedFunc(ctx, store, m)
	seen := make(map[string]bool) // a card that moves meanwhile is on two pages
	for at := *sweep; !at.Progress.Done; {
		if err := ctx.Err(); err != nil {
			return err
		}
		var selected []Selected
		if selected, at.Progress, err = selectPage(ctx, store, m, &at, rows.PageSize, undecided); err != nil {
			return err
		}
		for i := range selected {
			if id := selected[i].Card.ID; !seen[id] {
				seen[id] = true
				visit(&selected[i])
			}
		}
	}
	return nil
}

// Digest is the payload of a digest's event. It has no titles, because their approval is checked at the launch.
type Digest struct {
	CardIDs []string `json:"card_ids"`
	Total   int      `json:"total"`
	// Error is that of the first card for which the conditions can't be evaluated. The launch fails with it.
	Error string `json:"error,omitempty"`
}

// DigestEvent returns the event of a sweep's digest, and the number of its cards. It lists those that are due first.
func DigestEvent(ctx context.Context, store trigger.Store, m *match.Matcher, sweep *trigger.Sweep) (trigger.Event, int, error) {
	const never = "never" // it sorts after any date
	type entry struct{ id, due string }
	var all []entry
	var digest Digest
	err := SelectAll(ctx, store, m, sweep, func(s *Selected) {
		all = append(all, entry{s.Card.ID, cmp.Or(s.Card.Due, never)})
		if s.Err != nil && digest.Error == "" {
			digest.Error = s.Card.Name() + ": " + s.Err.Error()
		}
	})
	if err != nil {
		return trigger.Event{}, 0, fmt.Errorf("list the cards of the digest: %w", err)
	}
	slices.SortStableFunc(all, func(a, b entry) int { return cmp.Compare(a.due, b.due) })
	digest.Total = len(all)
	for _, card := range all[:min(len(all), trigger.DigestCardsMax)] {
		digest.CardIDs = append(digest.CardIDs, card.id)
	}
	payload, err := json.Marshal(digest)
	event := sweep.Event(m.Subscription(), nil)
	event.Payload = string(payload)
	return event, digest.Total, err
}
