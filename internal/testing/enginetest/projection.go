package enginetest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// projected makes two boards, b1 with the columns a1 to a4 and b2 with c1 to
// c4, and a projection of the first three from one to the other.
func (b *Bundle) projected(t *testing.T) *trigger.Projection {
	t.Helper()
	for id, column := range map[string]string{"b1": "a", "b2": "c"} {
		board := &tracker.Board{TenantID: Tenant, ID: id, Revision: 1}
		for i := range 4 {
			board.Columns = append(board.Columns, tracker.Column{ID: fmt.Sprint(column, i+1)})
		}
		require.NoError(t, b.Real.Boards().Save(t.Context(), board))
	}
	return b.project(t, "there", "b1", "b2", "a1 c1", "a2 c2", "a3 c3")
}

func (b *Bundle) project(t *testing.T, id, from, to string, columns ...string) *trigger.Projection {
	t.Helper()
	p := &trigger.Projection{TenantID: Tenant, ID: id, Revision: 1, ProjectionSpec: trigger.ProjectionSpec{FromBoardID: from, ToBoardID: to, Columns: pairs(columns...)}}
	require.NoError(t, b.Real.Projections().Save(t.Context(), p))
	return p
}

func pairs(columns ...string) map[string]string {
	out := make(map[string]string)
	for _, c := range columns {
		from, to, _ := strings.Cut(c, " ")
		out[from] = to
	}
	return out
}

// person has a person move the card, and returns the row that is owed for it,
// nil if there is none.
func (b *Bundle) person(t *testing.T, card, column string) *trigger.Effect {
	t.Helper()
	changed := b.Change(t, card, MoveTo(column))
	return b.owes(t, b.Relayed(t, card)[changed.Event.EID])
}

// owes drains, and returns the row that is owed for an event.
func (b *Bundle) owes(t *testing.T, seq int64) *trigger.Effect {
	t.Helper()
	b.Drain(t)
	rows := slices.DeleteFunc(b.Rows(t), func(r trigger.Effect) bool { return r.EventSeq != seq })
	require.LessOrEqual(t, len(rows), 1)
	if len(rows) == 0 {
		return nil
	}
	return &rows[0]
}

// made has a person make a card in a column, and returns its row.
func (b *Bundle) made(t *testing.T, card, column string) *trigger.Effect {
	t.Helper()
	b.Create(t, card, column, "bug")
	b.Relayed(t, card)
	b.Drain(t)
	rows := slices.DeleteFunc(b.Rows(t), func(r trigger.Effect) bool { return r.CardID != card })
	require.Len(t, rows, 1)
	return &rows[0]
}

// take claims a row, and no other. A row that is done is run again.
func (b *Bundle) take(t *testing.T, id string) trigger.Effect {
	t.Helper()
	ctx := t.Context()
	row := b.Row(t, id)
	if action := map[trigger.State]trigger.Action{trigger.StateDone: trigger.ActionRerun, trigger.StateFailed: trigger.ActionReplay}[row.State]; action != "" {
		var err error
		row, err = trigger.Decide(ctx, b.Real, trigger.Decision{
			TenantID: Tenant, EffectID: id, ID: uuid.NewString(), Action: action, By: "ops", At: b.Now(), ClaimID: uuid.NewString(),
		})
		require.NoError(t, err)
	}
	p := b.ClaimParams(row.Lane, 1000, 0)
	p.Now = b.Now()
	p.LeaseEnd = p.Now.Add(time.Hour)
	rows, err := b.Real.EffectClaim(ctx, p)
	require.NoError(t, err)
	for _, other := range rows {
		if other.ID != id {
			require.True(t, b.Settle(t, trigger.Settle{Fence: other.Fence(), At: p.Now, To: trigger.StatePending, NotBefore: other.CreatedAt, HandBack: true}))
		}
	}
	i := slices.IndexFunc(rows, func(r trigger.Effect) bool { return r.ID == id })
	require.GreaterOrEqual(t, i, 0, "%s is not to be claimed", id)
	return rows[i]
}

// ends settles a claimed row as a worker does.
func (b *Bundle) ends(t *testing.T, row *trigger.Effect, ev engine.Evaluation) {
	t.Helper()
	s := trigger.Settle{Fence: row.Fence(), At: b.Now(), To: trigger.StateDone, Outcome: ev.Outcome}
	var le *trigger.LaunchError
	switch {
	case errors.As(ev.Err, &le) && le.Permanent:
		s.To, s.Reason = trigger.StateFailed, trigger.ReasonPermanent
		s.Error = &trigger.AttemptError{At: s.At, Message: le.Message}
	case ev.Err != nil:
		s.To, s.NotBefore, s.HandBack = trigger.StatePending, row.CreatedAt, true
	}
	require.True(t, b.Settle(t, s))
}

// RunToEnd runs a row to its end, and returns the row.
func (b *Bundle) RunToEnd(t *testing.T, id string) *trigger.Effect {
	t.Helper()
	row := b.take(t, id)
	b.ends(t, &row, b.evaluator().Evaluate(t.Context(), &row))
	return b.Row(t, id)
}

// rest runs to rest: events are relayed and matched, rows executed.
func (b *Bundle) rest(t *testing.T) {
	t.Helper()
	for range 100 {
		pending, err := b.Real.CardsPending(t.Context(), b.Now().Add(time.Hour), 1000)
		require.NoError(t, err)
		for _, p := range pending {
			b.Relayed(t, p.CardID)
		}
		b.Drain(t)
		rows := slices.DeleteFunc(b.Rows(t), func(r trigger.Effect) bool { return !r.State.Live() })
		if len(rows)+len(pending) == 0 {
			return
		}
		for _, r := range rows {
			require.Equal(t, trigger.StateDone, b.RunToEnd(t, r.ID).State)
		}
	}
	t.Fatal("it does not come to rest")
}

func (b *Bundle) column(t *testing.T, card string) string {
	t.Helper()
	return b.Card(t, card).ColumnID
}

const mirror = "s@b2"

// A worker is paused, its row taken over and executed; then it goes on.
func (b *Bundle) TestProjection_StaleWorkerChangesNothing(t *testing.T) {
	ctx := t.Context()
	b.projected(t)
	paused := func(row *trigger.Effect, at string, meanwhile func()) error {
		stale := b.take(t, row.ID)
		once := true
		b.SetHook(func(op string) {
			if once && op == at {
				once = false
				b.SetHook(nil)
				p := b.ClaimParams(stale.Lane, 1, time.Hour)
				p.Now = stale.NotBefore
				fresh, err := b.Real.EffectReclaim(ctx, p)
				require.NoError(t, err)
				require.NotNil(t, fresh)
				b.ends(t, fresh, b.evaluator().Evaluate(ctx, fresh))
				meanwhile()
			}
		})
		ev := b.evaluator().Evaluate(ctx, &stale)
		require.False(t, once, "it came to "+at)
		stands, err := b.Real.EffectSettleMany(ctx, []trigger.Settle{b.Done(stale)})
		require.NoError(t, err)
		require.False(t, stands[0])
		return ev.Err
	}
	// Before its claim was looked at: that says so.
	err := paused(b.made(t, "s", "a1"), "EffectUpdate updated_at", func() { b.Remove(t, mirror) })
	require.ErrorIs(t, err, trigger.ErrFenceLost)
	_, err = b.Board.CardGet(ctx, Tenant, mirror)
	require.ErrorIs(t, err, tracker.ErrNotFound, "what a person deleted since is not made again")

	// After that: its write names a rev that is no more.
	b.RunToEnd(t, b.person(t, "s", "a2").ID)
	var rev int64
	require.NoError(t, paused(b.person(t, "s", "a3"), "CardsWrite", func() {
		b.RunToEnd(t, b.person(t, "s", "a1").ID)
		rev = b.Card(t, mirror).Rev
	}))
	require.Equal(t, "c1", b.column(t, mirror))
	require.Equal(t, rev, b.Card(t, mirror).Rev)
}

func (b *Bundle) TestProjection_CrashAtEveryStep(t *testing.T) {
	b.projected(t)
	for n := 0; ; n++ {
		require.Less(t, n, 50)
		card := fmt.Sprint("s", n)
		row := b.made(t, card, "a1")
		seen, total := 0, 0
		for _, to := range []string{"", "a2"} {
			if to != "" {
				row = b.person(t, card, to)
			}
			claimed := b.take(t, row.ID)
			b.SetCut(DieAt(t, n, &seen))
			ev := b.evaluator().Evaluate(t.Context(), &claimed)
			b.SetCut(nil)
			total, seen = total+seen, 0
			if ev.Err != nil {
				require.ErrorIs(t, ev.Err, ErrCut)
				require.True(t, ev.Uncounted)
			}
			b.ends(t, &claimed, engine.Evaluation{Err: ErrCut}) // nobody knows what became of it
			b.closeHoles(t)
			b.rest(t)
		}
		require.Equal(t, "c2", b.column(t, card+"@b2"), "cut %d", n)
		var got []string
		for _, line := range lines(b.Events(t)) {
			if strings.HasSuffix(line, " "+card+"@b2") {
				got = append(got, line)
			}
		}
		require.Equal(t, []string{"card.created " + card + "@b2", "card.moved " + card + "@b2"}, got, "cut %d: each once", n)
		if total <= n {
			require.Greater(t, n, 10, "there is something to cut")
			return
		}
	}
}
