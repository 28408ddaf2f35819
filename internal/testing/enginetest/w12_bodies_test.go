package enginetest

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW12_ReplayKeepsTheKeyRerunMakesAnother(t *testing.T) {
	b := Embedded(t)
	b.ConfigureRows(t)
	failed := b.RowIn(t, 1, trigger.StateFailed)
	got := b.Decide(t, failed, trigger.ActionReplay)
	require.Equal(t, failed.ID, got.IdempotencyKey())
	require.Equal(t, failed.Rendered, got.Rendered, "another attempt sends the same bytes")
	done := b.RowIn(t, 2, trigger.StateDone)
	got = b.Decide(t, done, trigger.ActionRerun)
	require.Equal(t, done.ID+"#1", got.IdempotencyKey())
	require.Empty(t, got.Rendered, "another request, rendered anew")
	// A replay of the second generation is of the second generation.
	var second trigger.Effect
	for second.ID != done.ID {
		second = b.ClaimOne(t, Lane, time.Minute)
	}
	require.True(t, b.Settle(t, trigger.Settle{Fence: second.Fence(), At: b.Real.Now(), To: trigger.StateFailed, Reason: trigger.ReasonPermanent}))
	got = b.Decide(t, done, trigger.ActionReplay)
	require.Equal(t, done.ID+"#1", got.IdempotencyKey())
	// What failed can be run again too, such as after its body was corrected.
	got = b.Decide(t, b.RowIn(t, 3, trigger.StateFailed), trigger.ActionRerun)
	require.Equal(t, got.ID+"#1", got.IdempotencyKey())
	require.Empty(t, got.Rendered)
}

// body is the last launch's.
func (b *Bundle) body(t *testing.T) trigger.LaunchBody {
	t.Helper()
	all := b.Launches.All()
	require.NotEmpty(t, all)
	var body trigger.LaunchBody
	require.NoError(t, json.Unmarshal([]byte(all[len(all)-1].Body), &body))
	return body
}

func TestW12_ArgsAreRenderedFromTheEvent(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug", func(s *trigger.Subscription) {
		s.Args = map[string]string{
			"title": "Fix ${card.title} now", "plain": "$x {y}", "escaped": "$${card.title}",
			"who": `${actor.kind}:${actor.id}`, "n": "${size(card.labels)}", "kind": `${event.kind + "}"}`,
		}
	})
	b.fresh(t, "c1", "bug")
	b.Drain(t)
	// The text of later edits is the card's in the body, not the event's.
	b.Change(t, "c1", Retitle("another"))
	require.Equal(t, trigger.OutcomeLaunched, b.RunToEnd(t, trigger.EffectID(trigger.EventID(Tenant, 1), "s1")).Outcome)
	body := b.body(t)
	require.Equal(t, map[string]string{
		"title": "Fix Card c1 now", "plain": "$x {y}", "escaped": "${card.title}",
		"who": "human:mona", "n": "1", "kind": "card.created}",
	}, body.Args)
	require.Equal(t, "another", body.Card.Title)
}

func TestW12_PlanKeepsWhatWasRendered(t *testing.T) {
	b := Embedded(t)
	require.NoError(t, b.Real.Bots().Save(t.Context(), &trigger.Bot{
		TenantID: Tenant, ID: "bot1", BotSpec: trigger.BotSpec{URL: "http://bot.invalid/bot1", Replay: trigger.ReplayUnsafe}, Secret: "s", Revision: 1,
	}))
	b.Subscribe(t, "s1", "ship-it", OneShot("ship-it"), func(s *trigger.Subscription) { s.Args = map[string]string{"title": "${card.title}"} })
	id := b.Fired(t, "c1").ID
	b.Launches.down = 1
	_, err := b.Attempt(t, id)
	require.Error(t, err)
	require.Contains(t, b.Row(t, id).Plan.Body, `"args":{"title":"Card c1"}`)
	b.Edit(t, "s1", func(s *trigger.Subscription) { s.Args = map[string]string{"title": "edited"} })
	_, err = b.Attempt(t, id)
	require.NoError(t, err)
	_, bodies := b.launchesOf(id)
	require.Len(t, bodies, 1, "what was rendered is kept")
	require.Empty(t, b.Row(t, id).Rendered, "the row has the body once")
}

// Args get the card's name and body when the launch is rendered. The event does not hold the body.
func TestW12_ArgsHaveTheBodyOfTheCard(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug", func(s *trigger.Subscription) { s.Args = map[string]string{"prompt": "${card.name}: ${card.body}"} })
	id := b.Fired(t, "c1").ID
	name := ""
	b.Change(t, "c1", func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		name = card.Name()
		card.Body = "the steps"
		return card, &tracker.BoardEvent{Kind: tracker.KindEdited, Actor: Mona}, nil
	})
	row := b.take(t, id)
	require.NoError(t, b.evaluator().Evaluate(t.Context(), &row).Err)
	_, bodies := b.launchesOf(id)
	require.Len(t, bodies, 1)
	require.Contains(t, bodies[0], `"prompt":"`+name+`: the steps"`)
}

// A bot's own body is rendered once. A new template is for new launches.
func TestW12_OwnBodyStaysTheSame(t *testing.T) {
	b := Embedded(t)
	save := func(revision int64, template trigger.Template) {
		require.NoError(t, b.Real.Bots().Save(t.Context(), &trigger.Bot{
			TenantID: Tenant, ID: "bot1", Revision: revision,
			BotSpec: trigger.BotSpec{URL: "http://bot.invalid/bot1", Body: template, Answer: trigger.BotAnswer{Accepted: "status == 201"}},
		}))
	}
	save(1, `{"n":1,"text":"${args.task}: ${card.title}, ${key}"}`)
	b.Subscribe(t, "s1", "bug", func(s *trigger.Subscription) { s.Args = map[string]string{"task": "Fix"} })
	id := b.Fired(t, "c1").ID
	b.Launches.down = 1
	row := b.take(t, id)
	ev := b.evaluator().Evaluate(t.Context(), &row)
	require.Error(t, ev.Err)
	want := `{"n":1,"text":"Fix: Card c1, ` + row.Key + `"}`
	require.Equal(t, want, ev.Rendered)
	require.True(t, b.Settle(t, trigger.Settle{
		Fence: row.Fence(), At: b.Now(), To: trigger.StatePending, NotBefore: row.CreatedAt, Rendered: ev.Rendered,
		Error: &trigger.AttemptError{At: b.Now(), Attempt: row.Attempts, Message: ev.Err.Error()},
	}))
	save(2, `{"n":2}`)
	b.Change(t, "c1", Retitle("another"))
	row = b.take(t, id)
	require.NoError(t, b.evaluator().Evaluate(t.Context(), &row).Err)
	_, bodies := b.launchesOf(id)
	require.Equal(t, []string{want}, bodies)
	all := b.Launches.All()
	accepted, _, err := all[len(all)-1].Judge(200, nil)
	require.NoError(t, err)
	require.False(t, accepted, "the launcher gets the bot's rule")

	save(3, `{"text":"${args.other}"}`)
	id = b.Fired(t, "c2").ID
	row = b.take(t, id)
	var le *trigger.LaunchError
	require.ErrorAs(t, b.evaluator().Evaluate(t.Context(), &row).Err, &le)
	require.True(t, le.Permanent)
	require.Equal(t, "bot bot1: body.text: no such key: other", le.Message)
}

// A row that wrote a bot onto a card is run again by a person, after its subscription was changed
// to launch the bot. Its plan has no body.
func TestW12_DirectAfterPromote(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug", func(s *trigger.Subscription) { s.Mode = trigger.ModePromote })
	id := b.Fired(t, "c1").ID
	b.RunToEnd(t, id)
	require.Equal(t, trigger.OutcomePromoted, b.Row(t, id).Outcome)
	b.Edit(t, "s1", func(s *trigger.Subscription) { s.Mode = trigger.ModeDirect })
	b.Launches.down = 1
	row := b.take(t, id)
	require.Positive(t, b.evaluator().Evaluate(t.Context(), &row).Wait, "it goes to the lane of its bot")
	require.True(t, b.Settle(t, trigger.Settle{Fence: row.Fence(), At: b.Now(), To: trigger.StatePending, NotBefore: row.CreatedAt, HandBack: true}))
	row = b.take(t, id)
	require.Equal(t, trigger.LaneBot("bot1"), row.Lane)
	ev := b.evaluator().Evaluate(t.Context(), &row)
	require.Error(t, ev.Err)
	require.True(t, b.Settle(t, trigger.Settle{
		Fence: row.Fence(), At: b.Now(), To: trigger.StatePending, NotBefore: row.CreatedAt, Rendered: ev.Rendered,
		Error: &trigger.AttemptError{At: b.Now(), Attempt: row.Attempts, Message: ev.Err.Error()},
	}))
	b.Change(t, "c1", Retitle("another"))
	row = b.take(t, id)
	require.NoError(t, b.evaluator().Evaluate(t.Context(), &row).Err)
	n, bodies := b.launchesOf(id + "#1")
	require.Equal(t, 2, n)
	require.Len(t, bodies, 1)
}
