package enginetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestPromote_SameBotAndLaterEventsStay(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	require.NoError(t, b.Real.Boards().Save(ctx, &tracker.Board{TenantID: Tenant, ID: "b1", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "open"}, {ID: "doing"}}}}))
	b.Bot(t, "bot1")
	b.Bot(t, "bot2")
	args := map[string]string{"depth": "2"}
	promotes := func(bot, to string) func(*trigger.Subscription) {
		return func(s *trigger.Subscription) {
			s.Mode, s.BotID, s.ToColumn, s.Args = trigger.ModePromote, bot, to, args
		}
	}
	b.Subscribe(t, "s1", "one", promotes("bot1", "doing"))
	b.Subscribe(t, "s2", "two", promotes("bot2", ""))
	b.Subscribe(t, "s3", "again", promotes("bot1", "doing"))
	b.Subscribe(t, "s4", "nowhere", promotes("bot1", "gone"))
	label := func(l string) string {
		b.Change(t, "c1", AddLabel(l))
		b.Relayed(t, "c1")
		b.Drain(t)
		rows := b.Rows(t)
		return rows[len(rows)-1].ID
	}
	b.Create(t, "c1", "open")
	first := label("one")
	b.spawn(t, 0).run(t, 1)
	require.Equal(t, trigger.OutcomePromoted, b.Row(t, first).Outcome)
	card := b.Card(t, "c1")
	require.Equal(t, []any{"bot1", args, "doing"}, []any{card.BotID, card.BotArgs, card.ColumnID})
	b.Relayed(t, "c1")
	events := b.Events(t)
	e := events[len(events)-1]
	require.Equal(t, tracker.KindMoved, e.Kind, "one write, one event")
	require.Equal(t, []string{"open", "doing"}, []string{e.FromColumn, e.ToColumn})
	require.True(t, e.Cause.Has("s1", "c1"))

	label("again") // the card carries the bot: nothing is written
	rev := b.Card(t, "c1").Rev
	b.spawn(t, 0).run(t, 1)
	require.Equal(t, rev, b.Card(t, "c1").Rev)

	second := label("two")
	b.spawn(t, 0).run(t, 1)
	require.Equal(t, "bot2", b.Card(t, "c1").BotID)
	byBot, err := b.Real.CardList(ctx, tracker.CardListParams{TenantID: Tenant, BotID: "bot2", Limit: 10})
	require.NoError(t, err)
	require.Len(t, byBot.Cards, 1)
	// The first row once more: a later event's promotion stays.
	stale := *b.Row(t, first)
	rev = b.Card(t, "c1").Rev
	require.Equal(t, trigger.OutcomePromoted, b.evaluator().Evaluate(ctx, &stale).Outcome)
	require.Equal(t, rev, b.Card(t, "c1").Rev)
	require.Equal(t, "bot2", b.Card(t, "c1").BotID)
	// Unless a person asks for it.
	_, err = trigger.Decide(ctx, b.Real, trigger.Decision{TenantID: Tenant, EffectID: first, ID: "d", Action: trigger.ActionRerun, By: "mona", At: b.Real.Now()})
	require.NoError(t, err)
	p := b.spawn(t, 0)
	p.sweep(t)
	p.run(t, 1)
	require.Equal(t, "bot1", b.Card(t, "c1").BotID)
	require.NotEqual(t, first, second)

	b.Change(t, "c1", func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card.BotID = ""
		return card, nil, nil
	})
	lost := label("nowhere")
	b.spawn(t, 0).run(t, 1)
	require.Equal(t, trigger.ReasonPermanent, b.Row(t, lost).Reason)
	require.Contains(t, b.Row(t, lost).Errors[0].Message, "no column gone")
}

func TestPromote_ArgsAreRendered(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug", func(s *trigger.Subscription) {
		s.Mode, s.Args = trigger.ModePromote, map[string]string{"title": "${card.title}"}
	})
	b.fresh(t, "c1", "bug")
	b.Drain(t)
	id := trigger.EffectID(trigger.EventID(Tenant, 1), "s1")
	require.Equal(t, trigger.OutcomePromoted, b.RunToEnd(t, id).Outcome)
	card, err := tracker.CardGet(t.Context(), b.Real, Tenant, "c1")
	require.NoError(t, err)
	require.Equal(t, map[string]string{"title": "Card c1"}, card.BotArgs)

	b.Subscribe(t, "s2", "other", func(s *trigger.Subscription) {
		s.Mode, s.Args = trigger.ModePromote, map[string]string{"n": "${1 / (size(card.labels) - 1)}"}
	})
	b.fresh(t, "c2", "other")
	b.Drain(t)
	row := b.take(t, trigger.EffectID(trigger.EventID(Tenant, b.Head(t).Seq), "s2"))
	ev := b.evaluator().Evaluate(t.Context(), &row)
	require.ErrorContains(t, ev.Err, "args.n: division by zero")
}

// A promotion launches nothing. So it does not wait for a bot that is full, or that fetches its launches.
func TestPromote_WaitsForNoBot(t *testing.T) {
	for name, spec := range map[string]func(*trigger.BotSpec){
		"full":    func(s *trigger.BotSpec) { s.RunningMax, s.SilentAfter = 1, "9h" },
		"fetches": Pulls,
	} {
		t.Run(name, func(t *testing.T) {
			Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
				r.ReportingBot(t, "bot", spec)
				r.Subscribe(t, Tenant, "s1", "bot", "bug")
				r.Subscribe(t, Tenant, "s2", "bot", "idea", func(s *trigger.Subscription) { s.Mode = trigger.ModePromote })
				r.StartAll(t)
				r.CreateCard(t, Tenant, "c1", "bug")
				Pass(time.Minute)
				r.CreateCard(t, Tenant, "c2", "idea")
				Pass(time.Second)
				require.Equal(t, trigger.OutcomePromoted, r.Rows(t, Tenant)[1].Outcome)
			})
		})
	}
}
