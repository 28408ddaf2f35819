// Package board changes cards and relays the events of those changes into a tenant's log. Programs
// that embed the engine call it to create and edit cards.
//
// This package is meant for import; see docs/embedding.md.
package board

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/clone"
	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/internal/store/chain"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Board keeps the cards in a CardStore, and relays their events into the log.
type Board struct {
	Cards tracker.CardStore
	Log   interface {
		trigger.EventLog
		trigger.Epochs
	}
	Clock trigger.Clock
	Relay *Relay
	// SkipsRelay is for a simulation, whose CardsWrite logs the events itself.
	SkipsRelay bool
}

// New returns the board on a store, with a relay of its own.
func New(store trigger.Store, log zerolog.Logger) *Board {
	relay := &Relay{Cards: store, Log: store, Heads: store, Logger: log}
	return &Board{Cards: store, Log: store, Clock: store, Relay: relay}
}

// CardGet returns the card, or tracker.ErrNotFound if it does not exist or is deleted.
func (b *Board) CardGet(ctx context.Context, tenantID, cardID string) (*tracker.Card, error) {
	card, err := tracker.CardGet(ctx, b.Cards, tenantID, cardID)
	if err == nil && card.Deleted {
		return nil, fmt.Errorf("card %s/%s is deleted: %w", tenantID, cardID, tracker.ErrNotFound)
	}
	return card, err
}

// relayWait bounds how long a caller waits for the relay after an edit. An insertion that has begun continues, and
// a sweeper does the rest, which costs several commands.
var relayWait = batch.Limit{Commands: 30, Min: 3 * time.Second, Max: 15 * time.Second}

// Edit changes a card as Change does, and relays the event into the log. A failed
// relay is only logged: the events are safe on the card, and a sweeper relays them.
func (b *Board) Edit(ctx context.Context, tenantID, cardID string, f tracker.Changer) (tracker.Changed, error) {
	return b.edit(ctx, tenantID, cardID, nil, f)
}

// EditFrom is Edit for a card that the caller has read, which saves reading it again. If the card has
// changed since, the write conflicts and f gets the current card. If f writes nothing, nothing checks that.
func (b *Board) EditFrom(ctx context.Context, card *tracker.Card, f tracker.Changer) (tracker.Changed, error) {
	return b.edit(ctx, card.TenantID, card.ID, card, f)
}

func (b *Board) edit(ctx context.Context, tenantID, cardID string, from *tracker.Card, f tracker.Changer) (tracker.Changed, error) {
	began := loop.WallTime()
	w, changed, err := b.write(ctx, tenantID, cardID, from, f)
	if err != nil || changed.Event == nil || b.SkipsRelay {
		return changed, err
	}
	ctx, cancel := context.WithTimeout(ctx, relayWait.For(ctx, storeports.Timed(b.Cards)))
	defer cancel()
	if err := b.Relay.relayWritten(ctx, stored(w), began); err != nil {
		b.Relay.Logger.Warn().Err(err).Str("tenant", tenantID).Str("card", cardID).Msg("board: the event could not be relayed; a sweeper will relay it")
	}
	return changed, nil
}

// stored returns a copy of the card as a write with an event has left it.
func stored(w *tracker.CardWrite) *tracker.Card {
	card := w.Next.Clone()
	card.Pending = nil
	if w.Prev != nil {
		card.Pending = slices.Clone(w.Prev.Pending)
	}
	card.Pending = append(card.Pending, clone.Of(*w.Event))
	return card
}

// Change writes what f makes of the card, together with the event of the change (E1, no lost
// changes). The event stays on the card until it is relayed; Edit does both. Change returns
// tracker.ErrPendingFull if the card has too many pending events and they can't be
// relayed (E3, nothing is lost).
func (b *Board) Change(ctx context.Context, tenantID, cardID string, f tracker.Changer) (tracker.Changed, error) {
	return b.change(ctx, tenantID, cardID, f)
}

// Comment changes the card and adds a comment, with one write. It adds none if f returns no
// event. f itself has to count the comment (tracker.Card.AddComment). tracker.Edit does both.
func (b *Board) Comment(ctx context.Context, tenantID, cardID string, comment tracker.Comment, f tracker.Changer) (tracker.Changed, error) {
	return b.change(ctx, tenantID, cardID, func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		next, event, err := f(card, now)
		if event != nil {
			event.NewComment = &comment
		}
		return next, event, err
	})
}

// change implements Change. inDoubt are earlier writes of the same change whose answers
// were lost.
func (b *Board) change(ctx context.Context, tenantID, cardID string, f tracker.Changer, inDoubt ...*tracker.CardWrite) (tracker.Changed, error) {
	_, changed, err := b.write(ctx, tenantID, cardID, nil, f, inDoubt...)
	return changed, err
}

// write is change that also returns the write that was applied, if any. Its first attempt uses from, if
// that is set, in place of a read.
func (b *Board) write(
	ctx context.Context, tenantID, cardID string, from *tracker.Card, f tracker.Changer, inDoubt ...*tracker.CardWrite,
) (*tracker.CardWrite, tracker.Changed, error) {
	wrap := func(err error) error { return fmt.Errorf("change card %s/%s: %w", tenantID, cardID, err) }
	var lastErr error
	for range retry.Attempts(ctx) {
		epoch := b.Log.Epoch()
		card := from
		from = nil
		if card == nil {
			var err error
			if card, err = tracker.CardGet(ctx, b.Cards, tenantID, cardID); err != nil && !errors.Is(err, tracker.ErrNotFound) {
				return nil, tracker.Changed{}, wrap(errors.Join(lastErr, err))
			}
		}
		applied, err := b.anyApplied(ctx, inDoubt, card)
		if err != nil {
			return nil, tracker.Changed{}, wrap(errors.Join(lastErr, err))
		}
		if applied != nil {
			return applied, changedBy(applied), nil
		}
		if len(inDoubt) > 0 && b.Log.Epoch() != epoch {
			continue // the log may have been read from an older state than the card
		}
		w, err := b.compute(ctx, tenantID, cardID, card, f, &numbers{atOnce: 1})
		if err != nil {
			return nil, tracker.Changed{}, wrap(err)
		}
		if move := chain.MoveOf(ctx); w == nil && move != nil && !move.Audited() {
			// The read may lack an unconfirmed write. Saving the entry confirms it, and the next read has it (E1).
			if err := move.SaveEntry(ctx); err != nil {
				return nil, tracker.Changed{}, wrap(err)
			}
			continue
		}
		if w == nil {
			return nil, tracker.Changed{Card: card}, nil
		}
		if w.KeepComments != nil && b.Log.Epoch() != epoch {
			continue // the comments may have been read from an older state than the card
		}
		if w.Event != nil && card != nil && card.PendingFull() {
			if _, err := b.Relay.Card(ctx, tenantID, cardID); err != nil {
				return nil, tracker.Changed{}, wrap(errors.Join(tracker.ErrPendingFull, err))
			}
			lastErr = tracker.ErrPendingFull
			continue
		}
		if lastErr = b.writeCard(ctx, w); lastErr == nil {
			return w, changedBy(w), nil
		}
		if errors.Is(lastErr, chain.ErrUnaudited) {
			return nil, tracker.Changed{}, wrap(lastErr)
		}
		if !errors.Is(lastErr, tracker.ErrConflict) {
			inDoubt = append(inDoubt, w) // the answer was lost
		}
	}
	return nil, tracker.Changed{}, wrap(fmt.Errorf("failed after %d attempts: %w", retry.Max, lastErr))
}

// Foresee returns the event that a change of the card would make; nil if it would make none. It
// writes nothing.
func (b *Board) Foresee(ctx context.Context, card *tracker.Card, f tracker.Changer) (*tracker.BoardEvent, error) {
	w, err := b.compute(ctx, card.TenantID, card.ID, card, f, &numbers{})
	if err != nil || w == nil {
		return nil, err
	}
	return w.Event, nil
}

func changedBy(w *tracker.CardWrite) tracker.Changed {
	return tracker.Changed{Card: w.Next, Event: w.Event, Written: true}
}

// anyApplied returns the write in doubt that was applied, or nil if none is known to be.
// card is the card as it was read. A write that is not known to be applied may still be on
// its way, or missing on a new primary that is behind. In both cases the next write gets a
// conflict.
func (b *Board) anyApplied(ctx context.Context, inDoubt []*tracker.CardWrite, card *tracker.Card) (*tracker.CardWrite, error) {
	for _, w := range inDoubt {
		if ok, err := b.applied(ctx, w, card); ok || err != nil {
			return w, err
		}
	}
	return nil, nil
}

// compute makes the write from the card and f. It returns nil if f changes nothing.
func (b *Board) compute(ctx context.Context, tenantID, cardID string, card *tracker.Card, f tracker.Changer, taken *numbers) (*tracker.CardWrite, error) {
	now := b.Clock.Now()
	// f does not see tombstones. A card made over one is a new card, which takes over
	// the events that are still pending.
	live := card
	if card != nil && card.Deleted {
		live = nil
	}
	next, event, err := f(live.Clone(), now)
	if err != nil || next == nil {
		return nil, err
	}
	if err := checkKeyed(live, next); err != nil {
		return nil, err
	}
	w := &tracker.CardWrite{Prev: card, Next: next, Event: event}
	if event != nil && event.KeepComments != nil {
		w.KeepComments = event.KeepComments
		w.Event = nil
		event = nil
	}
	next.TenantID, next.ID, next.UpdatedAt = tenantID, cardID, now
	next.LastWrite = uuid.NewString()
	if card != nil {
		w.PrevIncarnation, w.PrevRev = card.Incarnation, card.Rev
	}
	if live == nil {
		next.Incarnation, next.Rev, next.CreatedAt = uuid.NewString(), 1, now
		if next.External == nil && !next.Deleted {
			if event != nil && event.Actor.Kind == tracker.ActorHuman && !event.IsReturn() {
				next.OpenedBy = event.Actor.Login()
			}
			if next.Number, err = b.takeNumber(ctx, tenantID, taken); err != nil {
				return nil, err
			}
		}
	} else {
		next.Incarnation, next.Rev, next.CreatedAt = card.Incarnation, card.Rev+1, card.CreatedAt
		next.TrackBoard(live)
	}
	next.Upstream.Confirmed = stillConfirmed(live, next)
	next.TrackLabels(now)
	next.TrackActivity(live, event)
	trackBotLabels(live, next, event)
	if event != nil && next.External != nil && (bulkwork.Is(event.Bulk) || event.FollowsTimer) {
		next.BulkAt = now
	}
	if live != nil && (next.Title != live.Title || next.Body != live.Body || next.GainedAttachment(live)) {
		next.EditedAt = now
		if event != nil && (event.Actor.Via == "" || event.FromApplication()) { // a tracker's event may be about another person's change
			next.EditedBy = event.Actor
		}
	}
	if next.Position == "" && live == nil || live != nil && live.ColumnID != next.ColumnID && live.Position == next.Position {
		// By default a card goes to the bottom of its column.
		next.Position = tracker.PositionAt(now)
	}
	if err := next.Validate(); err != nil {
		return nil, err
	}
	if live == nil || live.Position != next.Position {
		b.recordPosition(tenantID, next)
	}
	if event != nil {
		if err := event.Validate(); err != nil {
			return nil, err
		}
		event.EID, event.At, event.TraceParent = tracker.NewBoardEID(), now, tracker.TraceParentOf(ctx)
		moved := live != nil && (live.ColumnID != next.ColumnID || (next.AppKey != "" && live.BoardID != next.BoardID))
		if live == nil || moved {
			next.ColumnBy = tracker.ColumnBy{EID: event.EID, Seq: event.ProjectedSeq, At: now, Cause: event.Cause}
		}
		event.BoardID, event.CardID, event.Card, event.CardRev = next.BoardID, cardID, next.Name(), next.Rev
		event.After = next.Snapshot()
		if live != nil && event.Before == nil { // f may have set it
			event.Before = live.Snapshot()
		}
		if moved {
			next.TrackMove(event)
		}
		event.TakeBody(live, next)
		event.TakeWebhook(ctx, next)
		next.TrackApprovals(event)
		if event.NewComment != nil {
			comment := *event.NewComment
			if comment.URL == "" {
				comment.At = now
			} else {
				comment.ReceivedAt = now
			}
			w.Comment = &comment
			event.CommentID = comment.ID
			if !comment.Command && event.Kind != tracker.KindActivity {
				event.Comment = cmp.Or(event.Comment, comment.Text())
			}
			event.NewComment = nil
			if event.Kind == "" {
				w.Event = nil
			}
		}
	}
	next.TrackSetters(w.Event)
	return w, b.makeRoom(ctx, w)
}

// numbers are those that one call has taken for new cards. What is left of them is lost.
type numbers struct {
	atOnce     int
	next, left int64
}

// takeNumber returns the number of a new card.
func (b *Board) takeNumber(ctx context.Context, tenantID string, taken *numbers) (int64, error) {
	if taken.left == 0 {
		first, err := b.takeNumbers(ctx, tenantID, taken.atOnce)
		if err != nil {
			return 0, err
		}
		taken.next, taken.left = first, int64(taken.atOnce)
	}
	taken.next, taken.left = taken.next+1, taken.left-1
	return taken.next - 1, nil
}

// takeNumbers returns the first of n numbers. Concurrent calls share one write of the tenant's head.
func (b *Board) takeNumbers(ctx context.Context, tenantID string, n int) (int64, error) {
	return b.Relay.numbers.Do(ctx, tenantID, tenantID, n, func(ctx context.Context, calls []*batch.Call[int, int64]) error {
		total := 0
		for _, c := range calls {
			total += c.In
		}
		next, err := b.Cards.CardNumbersTake(ctx, tenantID, total)
		if errors.Is(err, tracker.ErrNotFound) { // the tenant's first card finds no head yet
			if err = LiftHead(ctx, b.Relay.Heads, b.Relay.Logger, tenantID); err == nil {
				next, err = b.Cards.CardNumbersTake(ctx, tenantID, total)
			}
		}
		for _, c := range calls {
			c.Out = next
			next += int64(c.In)
		}
		return err
	})
}

// applied reports whether a write was applied whose answer was lost. card is the card as it
// is now, or nil if there is none.
func (b *Board) applied(ctx context.Context, w *tracker.CardWrite, card *tracker.Card) (bool, error) {
	if card != nil && card.LastWrite == w.Next.LastWrite {
		return true, nil
	}
	if w.Event == nil {
		return false, nil
	}
	// The card may have been changed or removed since. Then the write's event is still
	// pending on the card, or in the log.
	if card != nil && slices.ContainsFunc(card.Pending, func(e tracker.BoardEvent) bool { return e.EID == w.Event.EID }) {
		return true, nil
	}
	seqs, err := b.Log.EventSeqsByEID(ctx, w.Next.TenantID, []string{w.Event.EID})
	return len(seqs) > 0, err
}

// Delete deletes a card, or returns tracker.ErrNotFound. The card stays as a tombstone,
// with the event of its deletion, until the relay has moved all of its events into the
// log (E4, deleted cards).
func (b *Board) Delete(ctx context.Context, tenantID, cardID string, actor tracker.Actor) (tracker.Changed, error) {
	return b.Change(ctx, tenantID, cardID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil {
			return nil, nil, tracker.ErrNotFound
		}
		card.Deleted = true
		return card, &tracker.BoardEvent{Kind: tracker.KindDeleted, Actor: actor, FromColumn: card.ColumnID}, nil
	})
}

// Touch writes the card without changing it, so that all writes in flight get a conflict.
func (b *Board) Touch(ctx context.Context, tenantID, cardID string) error {
	_, err := b.Change(ctx, tenantID, cardID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return card, nil, nil
	})
	return err
}

// ChangeManyMax is the most cards in one bulk change.
const ChangeManyMax = 500

// CardChanged is the result of a bulk change for one card.
type CardChanged struct {
	CardID string
	tracker.Changed
	// Err is set when the card was not changed.
	Err error
}

// inBulk gives the events of a change a Bulk id, unless they have one.
func inBulk(bulk string, f tracker.Changer) tracker.Changer {
	return func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		next, event, err := f(card, now)
		if event != nil && event.Bulk == "" {
			event.Bulk = bulk
		}
		return next, event, err
	}
}

// ChangeMany is ChangeEach with the same change for all cards.
func (b *Board) ChangeMany(ctx context.Context, tenantID string, cardIDs []string, f tracker.Changer) ([]CardChanged, error) {
	return b.ChangeEach(ctx, tenantID, cardIDs, func(string) tracker.Changer { return f })
}

// ChangeEach changes many cards of a tenant, with a few commands, and relays their events. of
// returns the change of a card. Each card is changed on its own, as by Change, and has its own
// result. If ChangeEach returns an error, no card was changed. The events follow each other in the
// log unless other events are relayed concurrently.
func (b *Board) ChangeEach(ctx context.Context, tenantID string, cardIDs []string, of func(cardID string) tracker.Changer) ([]CardChanged, error) {
	if len(cardIDs) > ChangeManyMax {
		return nil, tracker.Fieldf("cards", "must have at most %d entries", ChangeManyMax)
	}
	bulk := uuid.NewString()
	change := func(cardID string) tracker.Changer { return inBulk(bulk, of(cardID)) }
	cards, err := b.Cards.CardsGet(ctx, tenantID, cardIDs)
	if err != nil {
		return nil, fmt.Errorf("change %d cards of %s: %w", len(cardIDs), tenantID, err)
	}
	byID := make(map[string]*tracker.Card, len(cards))
	for _, c := range cards {
		byID[c.ID] = c
	}
	out := make([]CardChanged, len(cardIDs))
	index := make(map[string]int, len(cardIDs))
	var ws []tracker.CardWrite
	singly := make(map[int][]*tracker.CardWrite) // cards to change one by one, with their writes in doubt
	taken := &numbers{atOnce: max(1, len(cardIDs)-len(cards))}
	for i, id := range cardIDs {
		out[i].CardID = id
		if _, again := index[id]; again {
			return nil, tracker.Fieldf("cards", "must not list a card twice")
		}
		index[id] = i
		card := byID[id]
		w, err := b.compute(ctx, tenantID, id, card, change(id), taken)
		switch {
		case err != nil:
			out[i].Err = err
		case w == nil:
			out[i].Card = card
		case card != nil && w.Event != nil && card.PendingFull():
			singly[i] = nil
		default:
			ws = append(ws, *w)
		}
	}
	// If a write may have been applied, change finds out.
	for i, err := range b.Cards.CardsWrite(ctx, ws...) {
		at := index[ws[i].Next.ID]
		switch {
		case err == nil:
			out[at].Changed = changedBy(&ws[i])
		case errors.Is(err, tracker.ErrConflict):
			singly[at] = nil
		default:
			singly[at] = []*tracker.CardWrite{&ws[i]}
		}
	}
	for _, at := range slices.Sorted(maps.Keys(singly)) {
		out[at].Changed, out[at].Err = b.change(ctx, tenantID, cardIDs[at], change(cardIDs[at]), singly[at]...)
	}
	// The changes are saved. A sweeper relays the events if this fails.
	if _, rerr := b.Relay.CardMany(ctx, tenantID, cardIDs); rerr != nil {
		b.Relay.Logger.Warn().Err(rerr).Str("tenant", tenantID).Msg("board: the events of a bulk change could not be relayed; a sweeper will relay them")
	}
	return out, nil
}
