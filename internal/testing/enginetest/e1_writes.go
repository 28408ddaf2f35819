package enginetest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// Comments made at once are all there, each with its event, and counted.
func (b *Bundle) TestE1_CommentIsOfTheWrite(t *testing.T) {
	b.Create(t, "c1", "open")
	const n = 8
	errs := make(chan error, n)
	for i := range n {
		go func() {
			_, err := b.Board.Comment(t.Context(), Tenant, "c1", tracker.Comment{ID: fmt.Sprint("k", i), Actor: Mona, Body: "text"}, commenting("text"))
			errs <- err
		}()
	}
	for range n {
		require.NoError(t, <-errs)
	}
	b.Relayed(t, "c1")
	var told []string
	for _, e := range b.Events(t) {
		if e.Kind == tracker.KindCommented {
			told = append(told, e.CommentID)
		}
	}
	require.Equal(t, told, b.comments(t, "c1"), "in the order of the log")
	require.Len(t, told, n)
	require.Equal(t, n, b.Card(t, "c1").CommentCount)
}

// A comment whose write's answer was lost is there once.
func (b *Bundle) TestE1_CommentWhoseAnswerWasLost(t *testing.T) {
	b.Create(t, "c1", "open")
	lost := false
	b.SetCut(func(point string) error {
		if point == "CardsWrite:after" && !lost {
			lost = true
			return ErrCut
		}
		return nil
	})
	changed := b.Comment(t, "c1", "k1", "text")
	b.SetCut(nil)
	require.True(t, lost)
	require.Equal(t, "k1", changed.Event.CommentID)
	require.Equal(t, []string{"k1"}, b.comments(t, "c1"))
	require.Equal(t, 1, b.Card(t, "c1").CommentCount)
}

// edits returns the eids of the card's edits that are in the log.
func (b *Bundle) edits(t *testing.T, id string) (eids []string) {
	t.Helper()
	for _, e := range b.Events(t) {
		if e.CardID == id && e.Kind == tracker.KindEdited {
			eids = append(eids, e.EID)
		}
	}
	return eids
}

// A write whose answer was lost lands when the card has been read and found
// without it: the next attempt meets it as a conflict, and is not made on top.
func (b *Bundle) TestE1_LateWriteIsNotMadeAgain(t *testing.T) {
	b.Create(t, "c1", "open")
	var late func() error
	b.holdCardWrite = func(apply func() error) error {
		if late == nil {
			late = apply
			return ErrCut
		}
		require.NoError(t, late())
		b.holdCardWrite = nil
		return apply()
	}
	b.eids = nil
	changed := b.Change(t, "c1", Retitle("new"))
	require.True(t, changed.Written)
	require.Len(t, b.eids, 2)
	require.Equal(t, b.eids[0], changed.Event.EID, "the late one stands")
	b.Relayed(t, "c1")
	require.Equal(t, []string{changed.Event.EID}, b.edits(t, "c1"), "one change, one event")
}

// A deletion whose answer was lost is relayed and buried by others before its
// caller looks: the log is the only witness.
func (b *Bundle) TestE1_LostAnswerOfADeletionThatIsBuried(t *testing.T) {
	b.Create(t, "c1", "open")
	plain := &board.Relay{Cards: b.Real, Log: b.Real, Heads: b.Real}
	fail := FailOnce(t, "CardsWrite:after")
	b.SetCut(func(point string) error {
		err := fail(point)
		if err != nil {
			_, rerr := plain.Card(t.Context(), Tenant, "c1")
			require.NoError(t, rerr)
			_, gerr := tracker.CardGet(t.Context(), b.Real, Tenant, "c1")
			require.ErrorIs(t, gerr, tracker.ErrNotFound)
		}
		return err
	})
	changed, err := b.Board.Delete(t.Context(), Tenant, "c1", Mona)
	require.NoError(t, err, "it was deleted by this very call")
	require.True(t, changed.Written)
	require.Equal(t, []string{"card.created c1", "card.deleted c1"}, lines(b.Events(t)))
}

// writtenOver is a store in which others write each card of a bulk write before its
// result is known.
type writtenOver struct {
	*Faults
	over func(id string)
}

func (w writtenOver) CardsWrite(ctx context.Context, ws ...tracker.CardWrite) []error {
	errs := w.Faults.CardsWrite(ctx, ws...)
	for i := range ws {
		w.over(ws[i].Next.ID)
		errs[i] = errors.Join(errs[i], ErrCut)
	}
	return errs
}

func (b *Bundle) TestE1_BulkWriteWrittenOverIsNotMadeAgain(t *testing.T) {
	ctx := t.Context()
	b.Create(t, "c1", "open")
	b.Create(t, "c2", "open")
	plain := &board.Relay{Cards: b.Real, Log: b.Real, Heads: b.Real}
	other := &engine.Board{Cards: b.Real, Log: b.Real, Clock: b.Real, Relay: plain}
	b.Board.Cards = writtenOver{b.Faults, func(id string) {
		_, err := other.Change(ctx, Tenant, id, AddLabel("other"))
		require.NoError(t, err)
		if id == "c2" {
			_, err = plain.Card(ctx, Tenant, id)
			require.NoError(t, err)
		}
	}}
	out, err := b.Board.ChangeMany(ctx, Tenant, []string{"c1", "c2"}, Retitle("new"))
	require.NoError(t, err)
	for _, c := range out {
		require.NoError(t, c.Err)
		require.Equal(t, []string{c.Event.EID}, b.edits(t, c.CardID), "one change, one event")
	}
}

func (b *Bundle) TestE1_ConcurrentChangesChain(t *testing.T) {
	b.Create(t, "c1", "open")
	const writers, each = 4, 5
	var wg sync.WaitGroup
	for w := range writers {
		wg.Go(func() {
			for i := range each {
				if _, err := b.Board.Change(t.Context(), Tenant, "c1", Retitle(fmt.Sprintf("%d-%d", w, i))); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	card, err := tracker.CardGet(t.Context(), b.Real, Tenant, "c1")
	require.NoError(t, err)
	require.Len(t, card.Pending, 1+writers*each)
	require.False(t, card.PendingAt.IsZero())
	for i, e := range card.Pending[1:] {
		require.Equal(t, card.Pending[i].After, e.Before, "each before is the after of the change it follows")
		require.Equal(t, e.After.Rev, e.Before.Rev+1)
	}
}

func (b *Bundle) TestE1_LostAnswerIsResolvedByReading(t *testing.T) {
	for _, relayedMeanwhile := range []bool{false, true} {
		id := fmt.Sprintf("c-%v", relayedMeanwhile)
		b.Create(t, id, "open")
		fail := FailOnce(t, "CardsWrite:after")
		b.SetCut(fail)
		if relayedMeanwhile {
			// Between the lost answer and the read, others write the card and
			// relay its events: the log is then the only witness.
			b.SetCut(func(point string) error {
				err := fail(point)
				if err != nil {
					card, gerr := tracker.CardGet(t.Context(), b.Real, Tenant, id)
					require.NoError(t, gerr)
					next := card.Clone()
					next.Rev, next.LastWrite = card.Rev+1, "other"
					require.NoError(t, b.Real.CardsWrite(t.Context(), tracker.CardWrite{PrevIncarnation: card.Incarnation, PrevRev: card.Rev, Next: next})[0])
					plain := board.Relay{Cards: b.Real, Log: b.Real, Heads: b.Real, FillTimeout: wait.Deadline}
					_, rerr := plain.Card(t.Context(), Tenant, id)
					require.NoError(t, rerr)
				}
				return err
			})
		}
		changed := b.Change(t, id, Retitle("new"))
		b.SetCut(nil)
		require.True(t, changed.Written)
		b.Relayed(t, id)
		var edits []trigger.Event
		for _, e := range b.Events(t) {
			if e.CardID == id && e.Kind == tracker.KindEdited {
				edits = append(edits, e)
			}
		}
		require.Len(t, edits, 1, "one change, one event")
		require.Equal(t, changed.Event.EID, edits[0].EID)
	}

	// A write that never arrived is made again, under a fresh eid.
	b.SetCut(FailOnce(t, "CardsWrite:before"))
	b.eids = nil
	b.Change(t, "c-false", Retitle("newer"))
	require.Len(t, b.eids, 2)
	require.NotEqual(t, b.eids[0], b.eids[1])
	card, err := tracker.CardGet(t.Context(), b.Real, Tenant, "c-false")
	require.NoError(t, err)
	require.Len(t, card.Pending, 1)
	require.Equal(t, b.eids[1], card.Pending[0].EID)
}

// RequireContiguous checks that every allocated seq is in the log.
func RequireContiguous(t *testing.T, b *Bundle) {
	t.Helper()
	head, err := b.Real.HeadGet(t.Context(), Tenant)
	require.NoError(t, err)
	for i, e := range b.Events(t) {
		require.EqualValues(t, i+1, e.Seq)
	}
	require.Len(t, b.Events(t), int(head.Seq))
}

// A move and a label at the same time: whichever comes second sees the first
// one's change before it, so that "labelled and in Ready" comes true once.
func (b *Bundle) TestE1_MoveAndLabelAtOnceFireOnce(t *testing.T) {
	const rounds = 200
	b.Subscribe(t, "s1", "ship-it", func(s *trigger.Subscription) { s.If.Columns = []string{"ready"} })
	var ids []string
	for i := range rounds {
		ids = append(ids, fmt.Sprintf("c%03d", i))
	}
	_, err := b.Board.ChangeMany(t.Context(), Tenant, ids, func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{Title: "t", BoardID: "b1", ColumnID: "open"}, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: Mona}, nil
	})
	require.NoError(t, err)
	for _, id := range ids {
		var both sync.WaitGroup
		for _, f := range []tracker.Changer{MoveTo("ready"), AddLabel("ship-it")} {
			both.Go(func() {
				if _, err := b.Board.Change(t.Context(), Tenant, id, f); err != nil {
					t.Error(err)
				}
			})
		}
		both.Wait()
	}
	for chunk := range slices.Chunk(ids, 100) {
		_, err := b.Relay.CardMany(t.Context(), Tenant, chunk)
		require.NoError(t, err)
	}
	b.Drain(t)
	fired := map[string]int{}
	for _, row := range b.Rows(t) {
		fired[row.CardID]++
	}
	for _, id := range ids {
		require.Equal(t, 1, fired[id], id)
	}
}
