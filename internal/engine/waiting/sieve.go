package waiting

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/writestate"
	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// A members' sweep appends no event for a card that its `do` would not change (T14, the meter). That depends on the
// card's waiting changes, and no row exists that could wait for them. So the sweep defers such a card, continues with
// the others, and decides about the deferred ones at its end.

// deferredMax bounds the size of a stored sweep. It leaves further cards with a waiting change to the next sweep, because
// their changes may be stuck. If it can't tell which cards have one, as during an outage, it reads no further page instead.
const deferredMax = 500

// sieve selects the cards of a members' sweep.
type sieve struct {
	w *Waits
	// sub has the current schedule. The matcher is cached, so its copy has that of an earlier sweep.
	sub       *trigger.Subscription
	m         *match.Matcher
	planner   *editplan.Planner
	undecided func(*trigger.Event) bool
}

// newSieve returns nil for a sweep that fires for each matching card.
func (w *Waits) newSieve(ctx context.Context, sub *trigger.Subscription, m *match.Matcher, boards map[string]*tracker.Board) (*sieve, error) {
	if !writestate.SkipsUnchanged(sub) && sub.Schedule.Sweep.Deferred == nil { // an edit may have replaced the action
		return nil, nil
	}
	planner, err := writestate.ReadPlanner(ctx, w.Store, sub.TenantID, sub.On.BoardID, boards)
	return &sieve{w: w, sub: sub, m: m, planner: planner, undecided: undecidedFunc(ctx, w.Store, m)}, err
}

// page returns the cards to fire for, and the sweep after them. It takes the next page, or else the deferred cards.
func (s *sieve) page(ctx context.Context, sweep trigger.Sweep, size int) ([]Selected, trigger.Sweep, error) {
	if awaitsDeferred(&sweep) {
		return s.deferredPage(ctx, sweep)
	}
	cards, reached, err := nextCards(ctx, s.w.Store, s.m, sweep.Reached(), size)
	if err != nil {
		return nil, sweep, err
	}
	earlier := deferredOf(&sweep)
	var local []*tracker.Card
	var keyed []trigger.DeferredCard
	for _, selected := range selectAmong(s.m, &sweep, cards, s.undecided) {
		switch key := selected.Card.AppKey; {
		case key == "":
			local = append(local, selected.Card)
		case !slices.ContainsFunc(earlier, func(d trigger.DeferredCard) bool { return d.Key == key }): // it has moved since
			keyed = append(keyed, trigger.DeferredCard{Key: key})
		}
	}
	current, deferred, err := s.splitByApplied(ctx, &sweep, keyed, deferredMax-len(earlier))
	if err != nil {
		return nil, sweep, err
	}
	changing, err := s.changing(ctx, &sweep, append(local, current...))
	return changing, advanced(sweep, reached, slices.Concat(earlier, deferred)), err
}

// deferredPage decides about those deferred cards whose changes are applied, up to a page of them. Once the schedule's
// next time has come, it leaves the others to that sweep, so that a stuck change stops no other card.
func (s *sieve) deferredPage(ctx context.Context, sweep trigger.Sweep) ([]Selected, trigger.Sweep, error) {
	var changing []Selected
	var deferred []trigger.DeferredCard
	unread := deferredOf(&sweep)
	for len(unread) > 0 && len(changing) < rows.PageSize {
		n := min(len(unread), rows.PageSize)
		current, waiting, err := s.splitByApplied(ctx, &sweep, unread[:n], deferredMax-len(deferred))
		if err != nil {
			return nil, sweep, err
		}
		more, err := s.changing(ctx, &sweep, current)
		if err != nil {
			return nil, sweep, err
		}
		changing = append(changing, more...)
		deferred = append(deferred, waiting...)
		unread = unread[n:]
	}
	next := advanced(sweep, sweep.Reached(), slices.Concat(deferred, unread))
	if awaitsDeferred(&next) && s.nextSweepIsDue() {
		next = advanced(sweep, trigger.Backfill{Done: true}, nil)
	}
	return changing, next, nil
}

func (s *sieve) nextSweepIsDue() bool {
	next := s.sub.Schedule.NextAt
	return s.sub.Sweeps() && !next.IsZero() && !next.After(s.w.Store.Now())
}

// splitByApplied returns the cards whose awaited changes are applied, as they are now, and the entries of the others. It reads
// the outbox before the cards, so that each change is in at least one of them. room is what is left of deferredMax.
func (s *sieve) splitByApplied(ctx context.Context, sweep *trigger.Sweep, entries []trigger.DeferredCard, room int) (current []*tracker.Card, deferred []trigger.DeferredCard, _ error) {
	if len(entries) == 0 {
		return nil, nil, nil
	}
	store := s.w.Store
	restore, err := s.w.restore.Pause(ctx, store)
	if err != nil || restore != nil || s.w.Senders.CatchUpLeft(sweep.At, store.Now()) > 0 {
		return nil, entries, err
	}
	byKey := make(map[string]trigger.DeferredCard, len(entries))
	var keys, ids []string
	for _, entry := range entries {
		byKey[entry.Key] = entry
		keys = append(keys, entry.Key)
		ids = append(ids, tracker.KeyedCardID(entry.Key))
	}
	tenantID := s.sub.TenantID
	var pending map[string]cardoutbox.Pending
	if outbox := s.w.Senders.Versions(store); outbox != nil {
		if pending, err = outbox.PendingVersions(ctx, tenantID, keys); err != nil {
			return nil, nil, err
		}
	}
	cards, err := board.ReadCards(ctx, store, tenantID, ids)
	for _, card := range cards {
		entry := byKey[card.AppKey]
		awaited := Awaited{upTo: entry.UpTo, open: !entry.Known, lastNote: entry.LastNote}.updated(card, pending[entry.Key])
		switch {
		case awaited.Applied(card, pending[entry.Key]):
			current = append(current, card)
		case len(deferred) < room || !mayBeStuck(pending[entry.Key]):
			deferred = append(deferred, trigger.DeferredCard{Key: entry.Key, UpTo: awaited.upTo, Known: !awaited.open, LastNote: awaited.lastNote})
		}
	}
	return current, deferred, err
}

// mayBeStuck reports whether a card is known to have a waiting change. A note is never stuck.
func mayBeStuck(pending cardoutbox.Pending) bool {
	return len(pending.Versions) > 0 || pending.Unversioned
}

// changing returns those of the cards that match, and that the action would change.
func (s *sieve) changing(ctx context.Context, sweep *trigger.Sweep, cards []*tracker.Card) (changing []Selected, _ error) {
	for _, selected := range selectAmong(s.m, sweep, cards, s.undecided) {
		if selected.Err == nil && !selected.Undecided {
			unchanged, err := writestate.LeavesUnchanged(ctx, s.w.Store, s.planner, s.m, &selected.Event, selected.Card)
			if err != nil {
				return nil, err
			}
			if unchanged {
				continue
			}
		}
		changing = append(changing, selected)
	}
	return changing, readRows(ctx, s.w.Store, s.sub, changing)
}

func deferredOf(sweep *trigger.Sweep) []trigger.DeferredCard {
	if sweep.Deferred == nil {
		return nil
	}
	return sweep.Deferred.Cards
}

// advanced returns the sweep after it has reached a place, with some cards still deferred.
func advanced(sweep trigger.Sweep, reached trigger.Backfill, deferred []trigger.DeferredCard) trigger.Sweep {
	if len(deferred) == 0 {
		sweep.Progress = reached
		sweep.Deferred = nil
	} else {
		sweep.Deferred = &trigger.DeferredCards{Cards: deferred, Reached: reached}
	}
	return sweep
}

// awaitsDeferred reports whether the sweep can't continue until the changes of a deferred card are applied.
func awaitsDeferred(sweep *trigger.Sweep) bool {
	deferred := len(deferredOf(sweep))
	return deferred > deferredMax || (deferred > 0 && sweep.Reached().Done)
}

// nextDeferredCheck returns when a sweep that only waits looks at its deferred cards again.
func nextDeferredCheck(sweep *trigger.Sweep, now time.Time) time.Time {
	return now.Add(Awaited{since: sweep.At}.Pause(now))
}
