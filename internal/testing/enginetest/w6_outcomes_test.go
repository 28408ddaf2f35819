package enginetest

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TestW6_CardGoneBetweenTwoAttempts: the body of the first attempt is kept, and yet the card is
// looked for.
func TestW6_CardGoneBetweenTwoAttempts(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	Offer(t, b.Real, Tenant, "bot1")
	b.Subscribe(t, "s1", "bug")
	id := b.Fired(t, "c1").ID
	row := b.ClaimOne(t, Lane, time.Minute)
	require.True(t, b.Settle(t, trigger.Settle{
		Fence: row.Fence(), At: b.Real.Now(), To: trigger.StatePending, NotBefore: b.Real.Now(), Rendered: `{"type":"launch"}`,
	}))
	_, err := b.Board.Delete(t.Context(), Tenant, "c1", Mona)
	require.NoError(t, err)
	p := b.spawn(t, 0)
	p.sweep(t)
	p.run(t, 1)
	require.Equal(t, trigger.OutcomeCardGone, b.Row(t, id).Outcome)
	require.Empty(t, b.Launches.All())
}

// TestW6_ADeletionLaunches: a launch about a card's deletion has the card as it was.
func TestW6_ADeletionLaunches(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug", func(s *trigger.Subscription) { s.On.Kinds = []tracker.Kind{tracker.KindDeleted} })
	b.Subscribe(t, "from", "", func(s *trigger.Subscription) { s.If, s.On.From = trigger.Conditions{}, "open" }) // a deletion is no move
	b.Create(t, "c1", "open", "bug")
	_, err := b.Board.Delete(t.Context(), Tenant, "c1", Mona)
	require.NoError(t, err)
	b.Relayed(t, "c1")
	b.Drain(t)
	rows := b.Rows(t)
	require.Len(t, rows, 1)
	require.Equal(t, trigger.OutcomeLaunched, b.RunToEnd(t, rows[0].ID).Outcome)
	launches := b.Launches.All()
	require.Len(t, launches, 1)
	require.Contains(t, launches[0].Body, `"title":"Card c1"`)
}

// A card that was deleted and made again is another one: a promotion of the first ends with it, and
// a message tells of the first.
func TestW6_CardMadeAgainMeanwhile(t *testing.T) {
	var mu sync.Mutex
	var bodies []string
	Virtual(t, func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
		mu.Lock()
		defer mu.Unlock()
		bodies = append(bodies, r.Body)
		return trigger.Launched{}, nil
	}, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.Subscribe(t, Tenant, "s2", "bot", "bug", func(s *trigger.Subscription) { s.Mode = trigger.ModePromote })
		r.Subscribe(t, Tenant, "s3", "bot", "bug", func(s *trigger.Subscription) { s.On.Kinds = []tracker.Kind{tracker.KindDeleted} })
		r.CreateCard(t, Tenant, "c1", "bug")
		_, err := r.Board.Delete(t.Context(), Tenant, "c1", Mona)
		require.NoError(t, err)
		r.Change(t, Tenant, "c1", func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			return &tracker.Card{BoardID: "b1", ColumnID: "open", Title: "another one"}, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: Mona, ToColumn: "open"}, nil
		})
		r.StartCore(t)
		Pass(time.Minute)
		require.Equal(t, map[string][]trigger.Outcome{
			"s1": {trigger.OutcomeLaunched}, "s2": {trigger.OutcomeCardGone}, "s3": {trigger.OutcomeLaunched},
		}, r.outcomes(t))
		require.Len(t, bodies, 2)
		require.NotContains(t, strings.Join(bodies, ""), "another one")
	})
}

// TestW6_RowOfAnotherTenantIsRefused: a row that carries another tenant's event launches nothing.
func TestW6_RowOfAnotherTenantIsRefused(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug")
	b.Fired(t, "c1")
	row := b.ClaimOne(t, Lane, time.Minute)
	row.Event.TenantID = "other"
	var le *trigger.LaunchError
	require.ErrorAs(t, b.evaluator().Evaluate(t.Context(), &row).Err, &le)
	require.True(t, le.Permanent)
	require.Empty(t, b.Launches.All())
}

// TestW6_UnknownFeatureIsLeftToOthers: a subscription that was edited by a later version means what
// this one can't know.
func TestW6_UnknownFeatureIsLeftToOthers(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	sub := b.Subscribe(t, "s1", "bug")
	b.Fired(t, "c1")
	sub.Requires = []string{"telepathy"}
	sub.Revision++
	require.NoError(t, b.Real.Subscriptions().Save(t.Context(), sub))
	row := b.ClaimOne(t, Lane, time.Minute)
	ev := b.evaluator().Evaluate(t.Context(), &row)
	require.ErrorContains(t, ev.Err, "telepathy")
	require.True(t, ev.Uncounted, "others know it")
	require.Empty(t, b.Launches.All())

	sub.Requires = nil
	sub.Revision++
	require.NoError(t, b.Real.Subscriptions().Save(t.Context(), sub))
	row.Event.Requires = []string{"telepathy"}
	require.True(t, b.evaluator().Evaluate(t.Context(), &row).Uncounted)
	require.Empty(t, b.Launches.All())
	row.Kind, row.ProjectionID = trigger.KindProjection, "p1"
	require.True(t, b.evaluator().Evaluate(t.Context(), &row).Uncounted)
	row.ProjectionID, row.HookID, b.outside = "", "issues", newOutside(b.Real)
	require.ErrorContains(t, b.evaluator().Evaluate(t.Context(), &row).Err, "telepathy")
}

// owed makes a subscription with a bot of its own, and a card that fires it.
func (b *Bundle) owed(t *testing.T, name string, with ...func(*trigger.Subscription)) (row trigger.Effect, sub *trigger.Subscription) {
	t.Helper()
	b.Bot(t, "bot-"+name)
	sub = b.Subscribe(t, "s-"+name, "l-"+name, append(with, func(s *trigger.Subscription) { s.BotID = "bot-" + name })...)
	b.Create(t, "c-"+name, "open", "l-"+name)
	b.Relayed(t, "c-"+name)
	b.Drain(t)
	for _, row := range b.Rows(t) {
		if row.SubscriptionID == sub.ID {
			return row, sub
		}
	}
	t.Fatal("no row")
	return row, sub
}

func TestW6_OutcomesOfRowsThatDoNotLaunch(t *testing.T) {
	b := Embedded(t)
	gone := make(map[string]bool)
	missing := func(id string) error {
		if gone[id] {
			return tracker.ErrNotFound
		}
		return nil
	}
	cases := map[trigger.Outcome]func(row trigger.Effect, sub *trigger.Subscription){
		trigger.OutcomeSubscriptionGone: func(_ trigger.Effect, sub *trigger.Subscription) { gone[sub.ID] = true },
		trigger.OutcomeSubscriptionDisabled: func(_ trigger.Effect, sub *trigger.Subscription) {
			require.NoError(t, b.Disable(sub))
		},
		trigger.OutcomeNoLongerMatches: func(_ trigger.Effect, sub *trigger.Subscription) {
			sub.If.LabelsAll = append(sub.If.LabelsAll, "and-another")
			sub.Revision++
			require.NoError(t, b.Real.Subscriptions().Save(t.Context(), sub))
		},
		trigger.OutcomeBotGone: func(row trigger.Effect, _ *trigger.Subscription) { gone[row.BotID] = true },
		trigger.OutcomeCardGone: func(row trigger.Effect, _ *trigger.Subscription) {
			Offer(t, b.Real, Tenant, row.BotID)
			_, err := b.Board.Delete(t.Context(), Tenant, row.CardID, Mona)
			require.NoError(t, err)
			b.Relayed(t, row.CardID)
		},
		trigger.OutcomeLaunched: func(trigger.Effect, *trigger.Subscription) {},
	}
	want := make(map[string]trigger.Outcome)
	for outcome, meanwhile := range cases {
		for _, once := range []bool{false, true} {
			name := strings.ReplaceAll(fmt.Sprint(outcome, "-", once), "_", "-")
			var with []func(*trigger.Subscription)
			if once {
				with = append(with, OneShot("l-"+name))
			}
			row, sub := b.owed(t, name, with...)
			meanwhile(row, sub)
			want[row.ID] = outcome
		}
	}
	b.Work(t, len(want), looking(missing, missing))
	for id, outcome := range want {
		row := b.Row(t, id)
		require.Equal(t, trigger.StateDone, row.State, id)
		require.Equal(t, outcome, row.Outcome, id)
		require.Equal(t, 1, row.Attempts, id)
		n, _ := b.launchesOf(id)
		if outcome == trigger.OutcomeLaunched {
			require.Equal(t, 1, n)
			continue
		}
		require.Zero(t, n, id)
		require.False(t, row.ConsumeMarked, id)
		if outcome != trigger.OutcomeCardGone {
			require.Len(t, b.Card(t, row.CardID).Labels, 1, "%s: not spent", id)
		}
	}
}

func TestW6_SpentRowWhoseWorldIsGone(t *testing.T) {
	b := Embedded(t)
	ctx := context.WithoutCancel(t.Context())
	var mu sync.Mutex
	gone := make(map[string]bool)
	missing := func(id string) error {
		mu.Lock()
		defer mu.Unlock()
		if gone[id] {
			return tracker.ErrNotFound
		}
		return nil
	}
	rows := make(map[string]trigger.Effect)
	byKey := make(map[string]string)
	for _, what := range []string{"sub", "bot", "card"} {
		row, _ := b.owed(t, what, OneShot("l-"+what))
		rows[what], byKey[row.Key] = row, what
	}
	// The first request of each meets a bot that is down, and what it takes
	// for granted goes meanwhile.
	tries := make(map[string]int)
	b.Work(t, 3, looking(missing, missing), Launching(func(r trigger.LaunchRequest) error {
		mu.Lock()
		defer mu.Unlock()
		if tries[r.Key]++; tries[r.Key] > 1 {
			return nil
		}
		row := rows[byKey[r.Key]]
		switch byKey[r.Key] {
		case "sub":
			gone[row.SubscriptionID] = true
		case "bot":
			gone[row.BotID] = true
		case "card":
			if _, err := b.Board.Delete(ctx, Tenant, row.CardID, Mona); err != nil {
				t.Error(err)
			}
			if _, err := b.Relay.Card(ctx, Tenant, row.CardID); err != nil {
				t.Error(err)
			}
		}
		return &trigger.LaunchError{Message: "status 503"}
	}))
	held := b.Row(t, rows["sub"].ID)
	require.Equal(t, []any{trigger.StateHeld, trigger.ReasonDeleted}, []any{held.State, held.Reason})
	b.Decide(t, *held, trigger.ActionRelease)
	b.Work(t, 1, looking(missing, missing), Launching(func(trigger.LaunchRequest) error { return nil }))
	_, err := tracker.CardGet(ctx, b.Real, Tenant, "c-card")
	require.ErrorIs(t, err, tracker.ErrNotFound, "nothing keeps the tombstone")
	for what, outcome := range map[string]trigger.Outcome{
		"sub": trigger.OutcomeLaunched, "bot": trigger.OutcomeBotGone, "card": trigger.OutcomeCardGone,
	} {
		row := b.Row(t, rows[what].ID)
		require.Equal(t, trigger.StateDone, row.State, what)
		require.Equal(t, outcome, row.Outcome, what)
		require.True(t, row.ConsumeMarked, what)
		require.Equal(t, 1, b.spends(t, row.CardID), what)
		n, bodies := b.launchesOf(row.ID)
		require.Equal(t, map[bool]int{true: 2, false: 1}[outcome == trigger.OutcomeLaunched], n, what)
		require.Equal(t, []string{row.Plan.Body}, bodies, what)
	}
}

func TestW6_FailingLookupIsNoOutcome(t *testing.T) {
	b := Embedded(t)
	row, _ := b.owed(t, "x")
	// A look-up fails until the row has come to it, however often it is tried.
	until := func(n int) error {
		now, err := b.Real.EffectGet(context.WithoutCancel(t.Context()), Tenant, row.ID)
		if err == nil && len(now.Errors) >= n {
			return nil
		}
		return ErrCut
	}
	b.SetCut(func(point string) error {
		if point != "CardsGet:before" { // the cards of a claim are read at once, then singly
			return nil
		}
		return until(3)
	})
	b.Work(t, 1, looking(func(string) error { return until(1) }, func(string) error { return until(2) }))
	got := b.Row(t, row.ID)
	require.Equal(t, trigger.OutcomeLaunched, got.Outcome)
	require.Len(t, got.Errors, 3, "the subscription, the bot and the card could not be read once each")
	require.Equal(t, 1, got.Attempts, "they use up no attempt")
}

func TestHeld_PausedSubscriptionHoldsWhatItOwes(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	sub := b.Subscribe(t, "s1", "ship-it", OneShot("ship-it"))
	id := b.Fired(t, "c1").ID // pending at the pause
	b.Pause(t, sub, true)
	p := b.spawn(t, 0)
	p.run(t, 1)
	require.Equal(t, trigger.StateHeld, b.Row(t, id).State, "held, not dropped")
	require.True(t, b.Card(t, "c1").HasLabel("ship-it"))
	require.Empty(t, b.Launches.All())
	// Disabled meanwhile: it ends so once it is looked at.
	b.Pause(t, sub, false)
	b.spawn(t, 0).sweep(t)
	require.NoError(t, b.Disable(sub))
	b.spawn(t, 0).run(t, 1)
	require.Equal(t, trigger.OutcomeSubscriptionDisabled, b.Row(t, id).Outcome)
}

func TestW6_EvaluationThatFailsIsAFailedAttempt(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug")
	b.fresh(t, "c1", "bug")
	b.Drain(t)
	id := trigger.EffectID(trigger.EventID(Tenant, 1), "s1")
	b.Edit(t, "s1", When(`card.labels[7] == "x"`))
	row := b.take(t, id)
	ev := b.evaluator().Evaluate(t.Context(), &row)
	require.ErrorContains(t, ev.Err, "evaluate trigger s1: when: index out of bounds: 7")
	require.Empty(t, ev.Outcome, "neither matches nor does not")
	require.False(t, ev.Uncounted)
	require.Empty(t, b.Launches.All())
}

func TestW6_WhenIsOfTheCurrentSubscription(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug", When(`card.title == "Card c1"`))
	b.fresh(t, "c1", "bug")
	b.Drain(t)
	id := trigger.EffectID(trigger.EventID(Tenant, 1), "s1")
	b.Edit(t, "s1", When(`card.title == "another"`))
	require.Equal(t, trigger.OutcomeNoLongerMatches, b.RunToEnd(t, id).Outcome)
	require.Empty(t, b.Launches.All())
}
