package api

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/exceptions"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/match"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// What a change starts is exactly what its preview said: random cards are moved and labelled on
// random boards with random subscriptions, while the engine runs.
func TestPreviewSaysWhatStarts(t *testing.T) {
	tier.Slow(t)
	length, seed := random.Longer(5), random.Seed(t)
	tally := exceptions.Enforce(t)
	seen, boards := make(map[ops.Answer]int), 0
	defer func() {
		if t.Failed() {
			t.Logf("TRIGGERD_TEST_SEED=%d", seed)
		}
	}()
	for name, c := range waitCases {
		t.Run(name, func(t *testing.T) { synctest.Test(t, c.run) })
	}
	for ; boards < length; seed++ {
		boards++
		synctest.Test(t, func(t *testing.T) {
			w := newPreviewed(t, rand.New(rand.NewPCG(seed, 0)), seen)
			w.tally = tally
			for range 25 {
				w.change(t)
			}
		})
	}
	t.Log(boards, "boards:", seen)
	require.NotZero(t, seen[""], "nothing started")
}

func TestPreviewOfTheCurrentColumnIsAReorder(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := startPreviewed(t, rand.New(rand.NewPCG(1, 0)), nil, func(w *previewed) {
			require.NoError(t, w.store.Bots().Save(t.Context(), &trigger.Bot{TenantID: "acme", ID: "b", Revision: 1, BotSpec: trigger.BotSpec{URL: "http://bot.invalid"}}))
			require.NoError(t, w.store.Subscriptions().Save(t.Context(), &trigger.Subscription{
				TenantID: "acme", ID: "s", Revision: 1,
				SubscriptionSpec: trigger.SubscriptionSpec{BotID: "b", On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindReordered}}},
			}))
		})
		card, err := tracker.CardGet(t.Context(), w.store, "acme", w.cards[0])
		require.NoError(t, err)
		var said Page[ops.Preview]
		w.call(t, client.Path("tenants", "acme", "cards", card.ID, "preview"), PreviewBody{}, &said)
		require.Len(t, said.Items, len(w.columns))
		for _, p := range said.Items {
			require.Equal(t, p.Column == card.ColumnID, len(p.Starts) == 1, p.Column)
		}
	})
}

// previewed is a tenant with a board whose columns, cards, bots and subscriptions are random.
type previewed struct {
	*rand.Rand
	store   trigger.Store
	board   *engine.Board
	engine  *engine.Engine
	api     *client.Client
	columns []string
	cards   []string
	seen    map[ops.Answer]int
	tally   *exceptions.Tally
}

func pick[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

// some returns each of the entries with a chance of one in n.
func some(r *rand.Rand, n int, from ...string) (out []string) {
	for _, s := range from {
		if r.IntN(n) == 0 {
			out = append(out, s)
		}
	}
	return out
}

// On the board of this seed, a promotion takes the label of a launch that waits for a runner.
func TestPreviewOfALaunchThatLosesItsLabelWhileItWaits(t *testing.T) {
	tier.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		w := newPreviewed(t, rand.New(rand.NewPCG(7287105721540987253, 0)), make(map[ops.Answer]int))
		for range 25 {
			w.change(t)
		}
		require.NotZero(t, w.seen[ops.AnswerOneShotSpent])
	})
}

// previewPause is long enough for the engine to come to rest. It takes no time.
const previewPause = 2 * time.Second

var previewLabels = []string{"ship-it", "bug", "plan"}

func newPreviewed(t *testing.T, r *rand.Rand, seen map[ops.Answer]int) *previewed {
	t.Helper()
	w := startPreviewed(t, r, seen, func(w *previewed) {
		for i := range 1 + r.IntN(8) {
			w.subscribe(t, i)
		}
	})
	bots, err := w.store.Bots().List(t.Context(), "acme")
	require.NoError(t, err)
	for i := range bots {
		for n := range r.IntN(3) {
			if bots[i].Kind == trigger.BotPull {
				w.work(t, &bots[i], fmt.Sprint("w", n), 1+r.IntN(2))
			}
		}
	}
	time.Sleep(previewPause)
	return w
}

// startPreviewed starts an engine for the bots and triggers that configure saves, and creates three cards.
func startPreviewed(t *testing.T, r *rand.Rand, seen map[ops.Answer]int, configure func(*previewed)) *previewed {
	t.Helper()
	store := boardmem.New()
	w := &previewed{Rand: r, store: store, columns: []string{"backlog", "ready", "doing", "done"}[:2+r.IntN(3)], seen: seen}
	require.NoError(t, store.Tenants().Save(t.Context(), &trigger.Tenant{ID: "acme", Name: "acme", Revision: 1}))
	board := &tracker.Board{TenantID: "acme", ID: "work", Revision: 1}
	for _, id := range w.columns {
		board.Columns = append(board.Columns, tracker.Column{ID: id})
	}
	require.NoError(t, store.Boards().Save(t.Context(), board))
	configure(w)
	key, err := seal.ParseKey(seal.NewKey())
	require.NoError(t, err)
	sealer, err := seal.New(key)
	require.NoError(t, err)
	e := engine.New(engine.Params{Store: store, Sealer: sealer, Logger: zerolog.Nop(), Name: "r1", Timing: engine.Timing{Poll: time.Second}, Launcher: servertest.LaunchFunc(func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		return trigger.Launched{}, nil
	})})
	require.NoError(t, e.Start(t.Context()))
	t.Cleanup(e.Stop)
	w.board = e.Board
	w.engine = e
	w.api, err = client.New(client.Params{Once: true, Handler: New(Params{
		Store: store, Sealer: sealer, Logger: zerolog.Nop(), Board: e.Board, As: &trigger.Token{Name: "mona", Role: trigger.RoleEditor, TenantID: "acme"},
	})})
	require.NoError(t, err)
	for range 3 {
		var card Card
		w.call(t, client.Path("tenants", "acme", "cards"), CardBody{Board: "work", Column: pick(r, w.columns...), Title: "a card", Labels: texts[NameText](some(r, 3, previewLabels...))}, &card)
		w.cards = append(w.cards, card.ID)
	}
	time.Sleep(previewPause)
	return w
}

func (w *previewed) call(t *testing.T, path string, body, answer any) {
	t.Helper()
	_, err := w.api.Do(t.Context(), client.Request{Method: http.MethodPost, Path: path, Body: body}, answer)
	require.NoError(t, err, path)
}

// subscribe makes a subscription, and a bot of its own if that has few slots: which of several gets
// the last one is not determined.
func (w *previewed) subscribe(t *testing.T, i int) {
	t.Helper()
	r := w.Rand
	bot := &trigger.Bot{TenantID: "acme", ID: fmt.Sprint("b", i), Revision: 1, BotSpec: trigger.BotSpec{URL: "http://bot.invalid", Reports: r.IntN(3) == 0, RunningMax: 1 + r.IntN(2)}}
	if i > 0 && r.IntN(3) == 0 {
		bot.BotSpec = trigger.BotSpec{Kind: trigger.BotPull, RunningMax: 1 + r.IntN(3)}
	}
	if i == 0 { // each board has one that starts
		bot.Reports = false
		require.NoError(t, w.store.Subscriptions().Save(t.Context(), &trigger.Subscription{
			TenantID: "acme", ID: "plain", Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: bot.ID, On: trigger.EventFilter{To: pick(r, w.columns...)}},
		}))
	}
	if i == 0 || r.IntN(12) > 0 {
		require.NoError(t, w.store.Bots().Save(t.Context(), bot))
	}
	if i > 0 && r.IntN(8) == 0 {
		require.NoError(t, w.store.Pauses().Save(t.Context(), &trigger.Pause{TenantID: "acme", BotID: bot.ID, By: "mona", Revision: 1}))
	}
	s := &trigger.Subscription{TenantID: "acme", ID: fmt.Sprint("s", i), Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{
		BotID: bot.ID, Rank: r.IntN(3), Approve: r.IntN(8) == 0, Disabled: r.IntN(8) == 0,
	}}
	if r.IntN(6) == 0 {
		s.Paused, s.PausedBy = true, "mona"
	}
	if r.IntN(4) == 0 {
		s.Mode = trigger.ModePromote
	}
	if most := r.IntN(4); most > 0 {
		s.MaxPerCard = &most
	}
	if r.IntN(2) == 0 {
		s.If.Columns = []string{pick(r, w.columns...)}
	}
	switch r.IntN(4) {
	case 0:
		s.On.To = pick(r, w.columns...)
	case 1:
		s.On.Kinds = []tracker.Kind{pick(r, tracker.KindMoved, tracker.KindLabeled, tracker.KindUnlabeled, tracker.KindReordered)}
	}
	s.If.LabelsAll, s.If.LabelsNone, s.If.LabelsAny = some(r, 4, previewLabels...), some(r, 8, previewLabels...), some(r, 8, previewLabels...)
	s.When = pick(r, "", "", "", "", `card.title == "a card"`, `"bug" in card.labels`, `card.labels[1] == "bug"`)
	if r.IntN(5) == 0 {
		s.On.Actors = []string{"b0"}
	}
	if len(match.Faults(s)) > 0 { // it asks for nothing
		s.If.LabelsAll = []string{"ship-it"}
	}
	s.Consume = some(r, 2, tracker.UniqueFold(slices.Concat(s.If.LabelsAll, s.If.LabelsAny))...)
	require.NoError(t, match.Validate(s))
	require.NoError(t, w.store.Subscriptions().Save(t.Context(), s))
}

// change previews a change of a card, makes it, and compares.
func (w *previewed) change(t *testing.T) {
	t.Helper()
	id := pick(w.Rand, w.cards...)
	card, err := tracker.CardGet(t.Context(), w.store, "acme", id)
	require.NoError(t, err)
	if w.IntN(4) == 0 {
		w.changeByBot(t, card)
		return
	}
	path := client.Path("tenants", "acme", "cards", id)
	var said Page[ops.Preview]
	var changed Card
	if label := pick(w.Rand, previewLabels...); w.IntN(2) == 0 {
		names := NamesBody{Add: []NameText{NameText(label)}}
		if card.HasLabel(label) {
			names = NamesBody{Remove: names.Add}
		}
		w.call(t, path+"/preview", PreviewBody{NamesBody: names}, &said)
		require.Len(t, said.Items, 1)
		w.call(t, path+"/labels", names, &changed)
	} else {
		column := pick(w.Rand, w.columns...)
		w.call(t, path+"/preview", PreviewBody{}, &said)
		require.Len(t, said.Items, len(w.columns))
		said.Items = slices.DeleteFunc(said.Items, func(p ops.Preview) bool { return p.Column != column })
		require.Len(t, said.Items, 1)
		w.call(t, path+"/move", MoveBody{Column: column, PlaceBody: PlaceBody{At: pick(w.Rand, "top", "bottom")}}, &changed)
		if changed.Rev == card.Rev {
			return // it is there already
		}
	}
	time.Sleep(previewPause)
	w.compare(t, id, changed.Rev, &said.Items[0])
}

// changeByBot is change for a bot, whose changes reach triggerd by a hook. They can be the answer to a
// launch, and end a loop.
func (w *previewed) changeByBot(t *testing.T, card *tracker.Card) {
	t.Helper()
	column := pick(w.Rand, w.columns...)
	if column == card.ColumnID {
		return
	}
	move := func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		cause, err := rows.InheritedCause(t.Context(), w.store, "acme", card.BoardID, card.ID, now)
		e := &tracker.BoardEvent{Kind: tracker.KindMoved, FromColumn: card.ColumnID, ToColumn: column, Actor: tracker.Actor{Kind: tracker.ActorBot, ID: "b0"}, Cause: cause}
		card.ColumnID = column
		return card, e, err
	}
	event, err := w.board.Foresee(t.Context(), card, move)
	require.NoError(t, err)
	said, err := ops.NewExplainer(w.store).Preview(t.Context(), card, []*tracker.BoardEvent{event})
	require.NoError(t, err)
	changed, err := w.board.Change(t.Context(), "acme", card.ID, move)
	require.NoError(t, err)
	_, err = w.board.Relay.Card(t.Context(), "acme", card.ID)
	require.NoError(t, err)
	time.Sleep(previewPause)
	w.compare(t, card.ID, changed.Card.Rev, &said[0])
}

// becomes has what may become of the row of each answer.
func becomes(why ops.Answer, row *trigger.Effect) bool {
	launched := row.State == trigger.StateRunning || row.State == trigger.StateDone && row.Outcome.Launched()
	switch why {
	case "":
		return launched
	case ops.AnswerApproval:
		return row.Reason == trigger.ReasonApproval
	case ops.AnswerHeldByPause:
		return row.Reason == trigger.ReasonPaused
	case ops.AnswerCardLimit:
		return row.Reason == trigger.ReasonCardLimit
	case ops.AnswerLoopCut:
		return row.Outcome == trigger.OutcomeLoopCut
	case ops.AnswerNotLaunched:
		return row.Outcome == trigger.OutcomeBotGone
	case ops.AnswerLaunchesPaused, ops.AnswerWaits:
		return row.State == trigger.StatePending
	}
	return why == ops.AnswerOneShotSpent && row.Outcome == trigger.OutcomeOneShotSpent
}

// attempt frees a row's bot of its pause, limit or need for a runner, and returns the row after its attempt.
func (w *previewed) attempt(t *testing.T, row *trigger.Effect) *trigger.Effect {
	t.Helper()
	bot, err := w.store.Bots().Get(t.Context(), "acme", row.BotID)
	require.NoError(t, err)
	bot.BotSpec = trigger.BotSpec{URL: "http://bot.invalid"}
	bot.Revision++
	require.NoError(t, w.store.Bots().Save(t.Context(), bot))
	pauseID := trigger.KeyOf(&trigger.Pause{TenantID: "acme", BotID: bot.ID}).ID
	if err := w.store.Pauses().Delete(t.Context(), "", pauseID, 1); err != nil {
		require.ErrorIs(t, err, tracker.ErrNotFound)
	}
	time.Sleep(2 * time.Minute)
	rows, err := w.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", IDs: []string{row.ID}})
	require.NoError(t, err)
	return &rows[0]
}

func (w *previewed) compare(t *testing.T, cardID string, rev int64, said *ops.Preview) {
	t.Helper()
	events, err := w.store.EventListByCard(t.Context(), "acme", cardID, 1_000_000, 100)
	require.NoError(t, err)
	at := slices.IndexFunc(events, func(e trigger.Event) bool { return e.Source == trigger.SourceBoard && e.CardRev == rev })
	require.GreaterOrEqual(t, at, 0)
	rows, err := w.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", EventID: events[at].ID()})
	require.NoError(t, err)
	of := make(map[string]*trigger.Effect)
	for i := range rows {
		of[rows[i].SubscriptionID] = &rows[i]
	}
	for _, f := range slices.Concat(said.Starts, said.Waits) {
		w.seen[f.Why]++
		row := of[f.Subscription]
		if f.Why == ops.AnswerEvaluation {
			require.Nil(t, row)
			continue
		}
		require.NotNil(t, row, "%+v: %+v", f, events[at])
		if f.Why == ops.AnswerOneShotSpent && row.State == trigger.StatePending { // only an attempt ends it
			row = w.attempt(t, row)
		}
		// If another launch takes all of its labels, the row's attempt races with that one's write to the card.
		outrun := f.Why != "" && len(f.Spends) == 0 && row.Outcome == trigger.OutcomeOneShotSpent
		require.True(t, w.tally.Excepts("outrunLaunch", outrun && f.Why != ops.AnswerOneShotSpent) || becomes(f.Why, row), "%+v became %s %s %s\n%+v", f, row.State, row.Reason, row.Outcome, said)
		require.Equal(t, f.Why == "", f.Short == "")
		if f.Why == "" {
			require.Equal(t, len(f.Spends) > 0, row.ConsumeMarked, "%+v", f)
		}
		delete(of, f.Subscription)
	}
	for id, row := range of {
		require.Fail(t, "no word of it", "%s became %s %s %s after %s\n%+v", id, row.State, row.Reason, row.Outcome, events[at].Kind, said)
	}
}
