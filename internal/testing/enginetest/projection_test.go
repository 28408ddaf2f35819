package enginetest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/testing/enginetest/intercept"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// inverse makes the projection back.
func (b *Bundle) inverse(t *testing.T) *trigger.Projection {
	t.Helper()
	return b.project(t, "back", "b2", "b1", "c1 a1", "c2 a2", "c3 a3")
}

func (b *Bundle) saveProjection(t *testing.T, p *trigger.Projection, change func()) {
	t.Helper()
	change()
	p.Revision++
	require.NoError(t, b.Real.Projections().Save(t.Context(), p))
}

// moveInto is MoveTo, where there is a card.
func moveInto(column string) tracker.Changer {
	return func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil {
			return nil, nil, nil
		}
		return MoveTo(column)(card, now)
	}
}

func TestProjection_MirrorsCreationsAndMoves(t *testing.T) {
	b := Embedded(t)
	b.projected(t)
	row := b.made(t, "s", "a1")
	require.Equal(t, "acme/000000000001>there", row.ID)
	require.Equal(t, trigger.KindProjection, row.Kind)
	require.Equal(t, "projection:there", row.Lane)
	require.Equal(t, []string{"there", "", ""}, []string{row.ProjectionID, row.SubscriptionID, row.BotID})
	b.Change(t, "s", Retitle("later"))
	b.Work(t, 1)
	require.Equal(t, trigger.OutcomeProjected, b.Row(t, row.ID).Outcome)
	got := b.Card(t, mirror)
	require.Equal(t, []string{"b2", "c1", "Card s"}, []string{got.BoardID, got.ColumnID, got.Title}, "the title as of the event")
	require.Empty(t, got.Labels)
	require.Equal(t, &tracker.Mirror{BoardID: "b1", CardID: "s"}, got.MirrorOf)

	move := b.person(t, "s", "a2")
	b.RunToEnd(t, move.ID)
	b.Relayed(t, mirror)
	require.Equal(t, "c2", b.column(t, mirror))
	events := slices.DeleteFunc(b.Events(t), func(e trigger.Event) bool { return e.CardID != mirror })
	require.Equal(t, []string{"card.created s@b2", "card.moved s@b2"}, lines(events))
	e := events[1]
	require.Equal(t, []string{"c1", "c2"}, []string{e.FromColumn, e.ToColumn})
	require.Equal(t, tracker.Actor{Kind: tracker.ActorSystem, ID: "projection:there", Name: "there"}, e.Actor)
	require.Equal(t, tracker.Cause{}.Then("there", "s"), e.Cause)
	require.Equal(t, move.EventSeq, e.ProjectedSeq)
}

func TestProjection_EqualWritesNothing(t *testing.T) {
	b := Embedded(t)
	b.projected(t)
	b.inverse(t)
	created := b.made(t, "s", "a1")
	b.rest(t)
	move := b.person(t, "s", "a2")
	b.rest(t)
	before, original, events := b.Card(t, mirror), b.Card(t, "s"), len(b.Events(t))
	for _, row := range b.Rows(t) { // the echoes too
		require.Equal(t, trigger.OutcomeProjected, b.RunToEnd(t, row.ID).Outcome)
	}
	b.rest(t)
	require.Equal(t, before, b.Card(t, mirror))
	require.Equal(t, original, b.Card(t, "s"), "its rev too")
	require.Len(t, b.Events(t), events)
	require.Equal(t, []string{"card.created s", "card.created s@b2", "card.moved s", "card.moved s@b2"}, lines(b.Events(t)))
	require.NotEqual(t, created.ID, move.ID)
}

func TestProjection_UnmappedColumnsAreInert(t *testing.T) {
	b := Embedded(t)
	b.projected(t)
	b.Create(t, "other", "a4")
	b.Relayed(t, "other")
	b.Drain(t)
	require.Empty(t, b.Rows(t))
	b.RunToEnd(t, b.made(t, "s", "a1").ID)
	require.Nil(t, b.person(t, "s", "a4"))
	require.Equal(t, "c1", b.column(t, mirror))
	require.NotNil(t, b.person(t, "s", "a2"))
	b.Change(t, "s", Retitle("an edit moves nothing"))
	b.rest(t)
	require.Equal(t, "c2", b.column(t, mirror))
	rows := len(b.Rows(t))
	b.Remove(t, "s")
	b.Drain(t)
	require.Len(t, b.Rows(t), rows, "a deletion is not mirrored")
	require.Equal(t, "c2", b.column(t, mirror))
}

func TestProjection_LaterSeqWins(t *testing.T) {
	b := Embedded(t)
	b.projected(t)
	first := b.made(t, "s", "a1")
	second := b.person(t, "s", "a2")
	third := b.person(t, "s", "a3")
	for _, row := range []*trigger.Effect{third, second, first, third} {
		require.Equal(t, trigger.OutcomeProjected, b.RunToEnd(t, row.ID).Outcome)
		require.Equal(t, "c3", b.column(t, mirror))
	}
	require.EqualValues(t, 1, b.Card(t, mirror).Rev, "written once")
	// A person's move of the mirror counts as well.
	fourth := b.person(t, "s", "a1")
	b.person(t, mirror, "c4")
	b.RunToEnd(t, fourth.ID)
	require.Equal(t, "c4", b.column(t, mirror))
	b.RunToEnd(t, b.person(t, "s", "a2").ID)
	require.Equal(t, "c2", b.column(t, mirror))
}

// The card went there and back. The effect of the way back finds the mirror
// where it should be; the other one comes later, and is the older.
func TestProjection_LaterSeqIsNotedWhereItChangesNought(t *testing.T) {
	b := Embedded(t)
	b.projected(t)
	b.inverse(t)
	b.RunToEnd(t, b.made(t, "s", "a1").ID)
	there, back := b.person(t, "s", "a2"), b.person(t, "s", "a1")
	b.RunToEnd(t, back.ID)
	b.RunToEnd(t, there.ID)
	b.Relayed(t, mirror)
	require.Equal(t, "c1", b.column(t, mirror))
	require.Equal(t, []string{"card.created s", "card.created s@b2", "card.moved s", "card.moved s"}, lines(b.Events(t)))
	rev := b.Card(t, mirror).Rev
	b.RunToEnd(t, back.ID)
	require.Equal(t, rev, b.Card(t, mirror).Rev)
}

func TestProjection_SeqOfAMoveOnItsWayToTheLog(t *testing.T) {
	b := Embedded(t)
	b.projected(t)
	b.RunToEnd(t, b.made(t, "s", "a1").ID)
	// A move that is not in the log yet gets a later seq than what is.
	row := b.person(t, "s", "a2")
	b.Change(t, mirror, MoveTo("c4"))
	b.RunToEnd(t, row.ID)
	require.Equal(t, "c4", b.column(t, mirror))
	// One that is in the log, and only not yet taken off the card, is not.
	b.CrashRelay(t, mirror, "CardPendingRemove:before")
	require.NotEmpty(t, b.Card(t, mirror).Pending)
	b.RunToEnd(t, b.person(t, "s", "a3").ID)
	require.Equal(t, "c3", b.column(t, mirror))
}

func TestProjection_RowThatOutlivedTheLog(t *testing.T) {
	b := Embedded(t)
	b.projected(t)
	for i, c := range []struct{ first, then, want string }{{"s", mirror, "c4"}, {mirror, "s", "c2"}} {
		if i == 0 {
			b.RunToEnd(t, b.made(t, "s", "a1").ID)
		} else {
			b.RunToEnd(t, b.person(t, "s", "a1").ID)
		}
		var row *trigger.Effect
		for _, card := range []string{c.first, c.then} {
			b.Pass(time.Second)
			if card == "s" {
				row = b.person(t, "s", "a2")
			} else {
				b.person(t, mirror, "c4")
			}
		}
		// Both are gone from the log when the row is executed at last.
		b.Pass(maintenance.EventRetentionDefault + time.Hour)
		b.Clean(t)
		require.Empty(t, b.Events(t))
		b.RunToEnd(t, row.ID)
		require.Equal(t, c.want, b.column(t, mirror), "the later one wins")
	}
}

func TestProjection_MirrorMadeAgainStandsWhereTheCardIs(t *testing.T) {
	b := Embedded(t)
	b.projected(t)
	created := b.made(t, "s", "a1")
	b.RunToEnd(t, created.ID)
	b.RunToEnd(t, b.person(t, "s", "a2").ID)
	b.Remove(t, mirror)
	b.RunToEnd(t, created.ID)
	require.Equal(t, "c2", b.column(t, mirror))
	require.EqualValues(t, 1, b.Card(t, mirror).Rev)
	// Where the card stands counts for nothing if that is not mapped.
	b.person(t, "s", "a4")
	b.Remove(t, mirror)
	b.RunToEnd(t, created.ID)
	require.Equal(t, "c1", b.column(t, mirror))
}

func TestProjection_DeletedOriginalIsNotMadeAgain(t *testing.T) {
	b := Embedded(t)
	b.projected(t)
	b.inverse(t)
	b.made(t, "s", "a1")
	b.rest(t)
	b.Remove(t, "s")
	row := b.person(t, mirror, "c2")
	require.Equal(t, "back", row.ProjectionID)
	require.Equal(t, trigger.OutcomeCardGone, b.RunToEnd(t, row.ID).Outcome)
	_, err := b.Board.CardGet(t.Context(), Tenant, "s")
	require.ErrorIs(t, err, tracker.ErrNotFound)
	_, err = b.Board.CardGet(t.Context(), Tenant, mirror+"@b1")
	require.ErrorIs(t, err, tracker.ErrNotFound)
	b.Remove(t, mirror)
	require.Equal(t, trigger.OutcomeCardGone, b.RunToEnd(t, row.ID).Outcome, "the source is gone")
}

func TestProjection_OutcomesWithoutAWrite(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	p := b.projected(t)
	row := b.made(t, "s", "a1")
	fails := func(want string) {
		t.Helper()
		got := b.RunToEnd(t, row.ID)
		require.Equal(t, trigger.StateFailed, got.State)
		require.Equal(t, trigger.ReasonPermanent, got.Reason)
		require.Contains(t, got.Errors[len(got.Errors)-1].Message, want)
	}
	// What can't be read is no outcome.
	for _, config := range []failingConfig{{Store: b.Real, projection: ErrCut}, {Store: b.Real, board: ErrCut}} {
		claimed := b.take(t, row.ID)
		v := b.evaluator()
		v.Config = config
		ev := v.Evaluate(ctx, &claimed)
		require.ErrorIs(t, ev.Err, ErrCut)
		require.True(t, ev.Uncounted)
		b.ends(t, &claimed, ev)
	}
	b.saveProjection(t, p, func() { p.Disabled = true })
	require.Equal(t, trigger.OutcomeSubscriptionDisabled, b.RunToEnd(t, row.ID).Outcome)
	b.saveProjection(t, p, func() { p.Disabled, p.Columns = false, pairs("a2 c1") })
	require.Equal(t, trigger.OutcomeNoLongerMatches, b.RunToEnd(t, row.ID).Outcome)
	b.saveProjection(t, p, func() { p.Columns = pairs("a1 gone") })
	fails(`the projection there maps to the column "gone", which the board b2 does not have`)
	b.saveProjection(t, p, func() { p.ToBoardID = "b3" })
	fails("the board b3, which does not exist")
	b.saveProjection(t, p, func() { p.ToBoardID, p.Columns = "b2", pairs("a1 c1") })
	b.Change(t, mirror, func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{BoardID: "b3", ColumnID: "c1", Title: "somebody else's"}, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: Mona}, nil
	})
	fails("the card s@b2 is on the board b3, not on b2")
	b.Remove(t, mirror)
	require.Equal(t, trigger.OutcomeProjected, b.RunToEnd(t, row.ID).Outcome)
	b.Remove(t, "s")
	require.Equal(t, trigger.OutcomeCardGone, b.RunToEnd(t, row.ID).Outcome)
	require.Equal(t, "c1", b.column(t, mirror))
	gone := *row
	gone.ID, gone.ProjectionID, gone.Lane = row.ID+"x", "nobody", "projection:nobody"
	gone.State, gone.Outcome = trigger.StatePending, ""
	b.Materialize(t, gone)
	require.Equal(t, trigger.OutcomeSubscriptionGone, b.RunToEnd(t, gone.ID).Outcome)
}

// failingConfig fails what it is told to.
type failingConfig struct {
	trigger.Store
	projection, board error
}

func (f failingConfig) Projections() trigger.Table[trigger.Projection] {
	return intercept.Table(f.Store.Projections(), failingGets(func(string) error { return f.projection }))
}

func (f failingConfig) Boards() trigger.Table[tracker.Board] {
	return intercept.Table(f.Store.Boards(), failingGets(func(string) error { return f.board }))
}

func TestProjection_OnlyEventsAfterActiveFromSeq(t *testing.T) {
	b := Embedded(t)
	p := b.projected(t)
	b.saveProjection(t, p, func() { p.Disabled = true })
	b.Create(t, "s", "a1")
	b.Relayed(t, "s")
	b.saveProjection(t, p, func() { p.Disabled, p.ActiveFromSeq = false, 1 })
	b.Drain(t)
	require.Empty(t, b.Rows(t), "it was in the log before")
	require.NotNil(t, b.person(t, "s", "a2"))
	b.saveProjection(t, p, func() { p.Disabled = true })
	require.Nil(t, b.person(t, "s", "a3"), "what was saved before an event is seen by its batch (T7)")
	// The tenant's head is lost: no seq is given out that the projection is
	// blind for (T4).
	b.saveProjection(t, p, func() { p.Disabled, p.ActiveFromSeq = false, 40 })
	lifted, err := b.Real.HeadLift(t.Context(), Tenant)
	require.NoError(t, err)
	require.EqualValues(t, 40, lifted.To)
}

func TestProjection_LongIDsOfMirrors(t *testing.T) {
	b := Embedded(t)
	b.projected(t)
	long := strings.Repeat("é", 130)
	for _, id := range []string{long, long + "x", "short"} {
		b.RunToEnd(t, b.made(t, id, "a1").ID)
	}
	mirrors := make(map[string]bool)
	for _, e := range b.Events(t) {
		if e.BoardID == "b2" {
			mirrors[e.CardID] = true
			require.LessOrEqual(t, len(e.CardID), 255)
			require.True(t, e.CardID == "short@b2" || strings.HasPrefix(e.CardID, "éé"))
		}
	}
	require.Len(t, mirrors, 3, "each card has a mirror of its own")
}

// third makes a third board, onto which the second one is mirrored, and which
// mirrors it if back is set.
func (b *Bundle) third(t *testing.T, back bool) {
	t.Helper()
	require.NoError(t, b.Real.Boards().Save(t.Context(), &tracker.Board{
		TenantID: Tenant, ID: "b3", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "d1"}, {ID: "d2"}, {ID: "d3"}}},
	}))
	b.project(t, "on", "b2", "b3", "c1 d1", "c2 d2", "c3 d3")
	if back {
		b.project(t, "on-back", "b3", "b2", "d1 c1", "d2 c2", "d3 c3")
	}
}

// The last of three cards is moved to where the one in the middle stands
// already, by an older move of the first. That one hears of it all the same.
func TestProjection_LaterSeqIsPassedOn(t *testing.T) {
	b := Embedded(t)
	b.projected(t)
	b.inverse(t)
	b.third(t, true)
	last := mirror + "@b3"
	b.made(t, "s", "a1")
	b.rest(t)
	b.RunToEnd(t, b.person(t, "s", "a2").ID)
	older := b.person(t, "s", "a3")
	b.RunToEnd(t, b.person(t, last, "d2").ID)
	b.RunToEnd(t, older.ID)
	b.rest(t)
	require.Equal(t, []string{"a2", "c2", "d2"}, []string{b.column(t, "s"), b.column(t, mirror), b.column(t, last)})
	require.True(t, slices.ContainsFunc(b.Events(t), func(e trigger.Event) bool { return e.Kind == tracker.KindProjected && e.CardID == mirror }))
}

// TestProjection_Converges runs random moves by people on two or three boards that
// mirror each other, with effects executed in any order, again and again, cut
// anywhere and by stale workers; and looks, at rest, whether all boards show
// the latest of the moves. Each run gets a store of its own.
func TestProjection_Converges(t *testing.T) {
	tier.Slow(t)
	b := Embedded(t)
	for range 300 {
		converge(t, b.another(t), 1)
	}
	converge(t, b, 6)
}

func converge(t *testing.T, b *Bundle, runs int) {
	t.Helper()
	b.projected(t)
	b.inverse(t)
	seed := random.Seed(t)
	for run := range runs {
		m := &moves{Bundle: b, rng: rand.New(rand.NewPCG(seed, uint64(run))), columns: 4}
		m.ids = []string{fmt.Sprint("s", run), fmt.Sprintf("s%d@b2", run)}
		if run == runs-1 && m.rng.IntN(2) == 0 {
			// Here all columns are mapped: a card on the second board that a
			// person moved out of the way would come between the other two.
			m.oneWay = m.rng.IntN(3) == 0
			b.third(t, !m.oneWay)
			m.ids, m.columns = append(m.ids, m.ids[1]+"@b3"), 3
		}
		m.run(t)
	}
}

// moves is one run: a card and its mirrors.
type moves struct {
	*Bundle
	rng     *rand.Rand
	ids     []string // of the card on each board
	columns int      // of each board: a1, a2 …; c1, c2 …
	oneWay  bool     // the third board is mirrored by none
	stale   []trigger.Effect
	trace   []string
}

const boardLetters = "acd"

func (m *moves) note(format string, args ...any) {
	m.trace = append(m.trace, fmt.Sprintf(format, args...))
}

func (m *moves) run(t *testing.T) {
	t.Helper()
	defer func() {
		if !t.Failed() {
			return
		}
		for _, e := range m.Events(t) {
			m.note("%d %s %s %s → %s, of %d, chain %v", e.Seq, e.Kind, e.CardID, e.FromColumn, e.ToColumn, e.ProjectedSeq, e.Cause.Chain)
		}
		for _, r := range m.Rows(t) {
			m.note("%s %s %s", r.ID, r.State, r.Outcome)
		}
		t.Log(strings.Join(m.trace, "\n"))
	}()
	m.Create(t, m.ids[0], fmt.Sprint("a", 1+m.rng.IntN(m.columns)))
	for range 25 {
		switch m.rng.IntN(10) {
		case 0, 1, 2:
			m.personMoves(t)
		case 3, 4:
			for _, id := range m.ids {
				m.Relayed(t, id)
			}
			m.Drain(t)
		case 5, 6, 7:
			m.executeOne(t, func(r *trigger.Effect) bool { return r.State == trigger.StatePending })
		case 8:
			m.executeOne(t, func(r *trigger.Effect) bool { return r.Outcome == trigger.OutcomeProjected })
		default:
			m.resumeStale(t)
		}
	}
	m.rest(t)
	m.resumeStale(t)

	// Of the people's moves, in the order of the log, the last one that
	// concerns a card says where it stands.
	want := make(map[string]string)
	people, projected := 0, 0
	for _, e := range m.Events(t) {
		board := slices.Index(m.ids, e.CardID)
		switch {
		case board < 0:
			continue
		case e.ProjectedSeq != 0:
			projected++
			continue
		}
		people++
		want[e.CardID] = e.After.ColumnID
		if number := e.After.ColumnID[1:]; number != "4" && (!m.oneWay || board != 2) {
			for i, id := range m.ids {
				want[id] = boardLetters[i:i+1] + number
			}
		}
	}
	for card, column := range want {
		require.Equal(t, column, m.column(t, card), card)
	}
	require.LessOrEqual(t, projected, people*(len(m.ids)-1), "each move is mirrored once at the most, and its echo not at all")
}

func (m *moves) personMoves(t *testing.T) {
	t.Helper()
	board := m.rng.IntN(len(m.ids))
	column := fmt.Sprint(boardLetters[board:board+1], 1+m.rng.IntN(m.columns))
	changed, err := m.Board.Change(t.Context(), Tenant, m.ids[board], moveInto(column))
	m.note("a person moves %s to %s: %t %v", m.ids[board], column, changed.Written, err)
}

// executeOne executes one of this run's rows that are like that, cut short or
// not, and not always settled.
func (m *moves) executeOne(t *testing.T, like func(*trigger.Effect) bool) {
	t.Helper()
	rows := slices.DeleteFunc(m.Rows(t), func(r trigger.Effect) bool {
		return !slices.Contains(m.ids, r.CardID) || !like(&r)
	})
	if len(rows) == 0 {
		return
	}
	row := m.take(t, rows[m.rng.IntN(len(rows))].ID)
	if m.rng.IntN(4) == 0 {
		seen := 0
		m.SetCut(failAfter(m.rng.IntN(12), &seen))
	}
	if at := m.rng.IntN(4); at < 2 {
		m.SetHook(func(op string) {
			if op == []string{"EffectUpdate updated_at", "CardsWrite"}[at] {
				m.SetHook(nil)
				m.personMoves(t)
			}
		})
	}
	ev := m.evaluator().Evaluate(t.Context(), &row)
	m.SetHook(nil)
	m.SetCut(nil)
	m.closeHoles(t)
	m.note("%s: %s %v", row.ID, ev.Outcome, ev.Err)
	if m.rng.IntN(4) == 0 {
		ev.Err = ErrCut // its end is not known
	}
	m.ends(t, &row, ev)
	m.stale = append(m.stale, row)
}

// resumeStale goes on with a claim that is over: it writes nothing.
func (m *moves) resumeStale(t *testing.T) {
	t.Helper()
	if len(m.stale) == 0 {
		return
	}
	row := m.stale[m.rng.IntN(len(m.stale))]
	before := m.cards(t)
	ev := m.evaluator().Evaluate(t.Context(), &row)
	m.note("stale %s: %s %v", row.ID, ev.Outcome, ev.Err)
	require.Equal(t, before, m.cards(t), "a claim that is over writes nothing")
}

func (m *moves) cards(t *testing.T) []string {
	t.Helper()
	cards, err := m.Real.CardsGet(t.Context(), Tenant, m.ids)
	require.NoError(t, err)
	var out []string
	for _, c := range cards {
		out = append(out, fmt.Sprintf("%s %d %s", c.ID, c.Rev, c.ColumnID))
	}
	slices.Sort(out)
	return out
}
