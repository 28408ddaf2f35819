package enginetest

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	enginerows "github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestLoops_ConsumeCarriesItsCause(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	// s1 is fired by its own consume again: it names its bot. s2 names none.
	b.Subscribe(t, "s1", "keep", OneShot("ship-it"), func(s *trigger.Subscription) {
		s.If.LabelsAny = []string{"ship-it", "keep"}
		s.On = trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindCreated, tracker.KindUnlabeled}, Actors: []string{Mona.ID, "bot1"}}
	})
	b.Subscribe(t, "s2", "keep", func(s *trigger.Subscription) { s.On.Kinds = []tracker.Kind{tracker.KindUnlabeled} })
	before := tracker.Cause{}.Then("s0", "c0")
	b.Change(t, "c1", func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{BoardID: "b1", ColumnID: "open", Title: "t", Labels: []string{"Ship-It", "keep"}},
			&tracker.BoardEvent{Kind: tracker.KindCreated, Actor: Mona, Cause: before}, nil
	})
	b.Relayed(t, "c1")
	b.Drain(t)
	b.Work(t, 1)
	b.Relayed(t, "c1")
	b.Drain(t)
	events := b.Events(t)
	require.Equal(t, []string{"card.created c1", "card.unlabeled c1"}, lines(events))
	e := events[len(events)-1]
	require.Equal(t, tracker.Actor{Kind: tracker.ActorBot, ID: "bot1", Name: "bot1"}, e.Actor)
	require.Equal(t, []string{"Ship-It"}, e.Removed)
	require.Equal(t, before.Then("s1", "c1"), e.Cause)
	var got []string
	for _, row := range b.Rows(t) {
		got = append(got, row.SubscriptionID+" "+string(row.Outcome))
	}
	require.Equal(t, []string{"s1 launched", "s1 loop_cut"}, got)
}

// settleAll relays, matches and runs everything by a real worker, until
// nothing is left to do.
func (b *Bundle) settleAll(t *testing.T) {
	t.Helper()
	for range 50 {
		pending, err := b.Real.CardsPending(t.Context(), b.Now().Add(time.Hour), 1000)
		require.NoError(t, err)
		for _, p := range pending {
			b.Relayed(t, p.CardID)
		}
		b.Drain(t)
		live := slices.DeleteFunc(b.Rows(t), func(r trigger.Effect) bool { return !r.State.Live() })
		if len(live)+len(pending) == 0 {
			return
		}
		if len(live) > 0 {
			b.Work(t, len(live))
		}
	}
	t.Fatal("it does not come to rest")
}

// inherited is the cause that a bot's change of the card would get now.
func (b *Bundle) inherited(t *testing.T, card string) tracker.Cause {
	t.Helper()
	cause, err := enginerows.InheritedCause(t.Context(), b.Faults, Tenant, "b1", card, b.Now())
	require.NoError(t, err)
	return cause
}

// botEdits has a bot change the card from outside.
func (b *Bundle) botEdits(t *testing.T, card, bot string) {
	t.Helper()
	cause := b.inherited(t, card)
	b.Change(t, card, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card.Title += "."
		return card, &tracker.BoardEvent{Kind: tracker.KindEdited, Actor: tracker.Actor{Kind: tracker.ActorBot, ID: bot}, Cause: cause}, nil
	})
}

func (b *Bundle) humanEdits(t *testing.T, card string) {
	t.Helper()
	b.Change(t, card, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card.Title += "!"
		return card, &tracker.BoardEvent{Kind: tracker.KindEdited, Actor: Mona}, nil
	})
}

// onEdits has a subscription fire on edits by anybody named.
func onEdits(bot string, actors ...string) func(*trigger.Subscription) {
	return func(s *trigger.Subscription) {
		s.BotID, s.On = bot, trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindEdited}, Actors: actors}
	}
}

// A promotes and moves the card; the move fires B, which spends a label; that
// fires A again, which is cut.
func TestLoops_EchoThroughPromotionAndConsumption(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.Bot(t, "bot2")
	require.NoError(t, b.Real.Boards().Save(t.Context(), &tracker.Board{
		TenantID: Tenant, ID: "b1", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "open"}, {ID: "doing"}}},
	}))
	b.Subscribe(t, "a", "keep", func(s *trigger.Subscription) {
		s.Mode, s.ToColumn = trigger.ModePromote, "doing"
		s.On = trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindCreated, tracker.KindUnlabeled}, Actors: []string{Mona.ID, "bot2"}}
	})
	b.Subscribe(t, "b", "ship-it", OneShot("ship-it"), func(s *trigger.Subscription) {
		s.BotID, s.On = "bot2", trigger.EventFilter{To: "doing", Kinds: []tracker.Kind{tracker.KindMoved}, Actors: []string{"bot1"}}
	})
	b.Create(t, "c1", "open", "keep", "ship-it")
	b.settleAll(t)
	require.Equal(t, []string{"a c1 promoted", "b c1 launched", "a c1 loop_cut"}, b.Outcomes(t))
	events := b.Events(t)
	require.Equal(t, []string{"card.created c1", "card.moved c1", "card.unlabeled c1"}, lines(events))
	require.Empty(t, events[0].Cause)
	require.Equal(t, Chain("a", "c1"), events[1].Cause)
	require.Equal(t, Chain("a", "c1", "b", "c1"), events[2].Cause)
	// What was cut can't be run again.
	_, err := b.DeadLetters().Decide(t.Context(), trigger.Decision{TenantID: Tenant, EffectID: b.Rows(t)[2].ID, Action: trigger.ActionRerun, By: "cli:mona"})
	var refused *trigger.RefusedError
	require.ErrorAs(t, err, &refused)
	// A person's change begins a chain of its own.
	b.Change(t, "c1", AddLabel("ship-it"))
	b.Change(t, "c1", func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card.RemoveLabels([]string{"ship-it"})
		return card, &tracker.BoardEvent{Kind: tracker.KindUnlabeled, Actor: Mona, Removed: []string{"ship-it"}}, nil
	})
	b.settleAll(t)
	require.Equal(t, "a c1 promoted", b.Outcomes(t)[3])
}

// A promotes the card into a2; its mirror is made in c2, where B promotes it
// into c1; the projection back moves the card to a1, which would fire A again.
func TestLoops_EchoThroughProjections(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.Bot(t, "bot2")
	b.projected(t)
	b.inverse(t)
	b.Subscribe(t, "a", "bug", func(s *trigger.Subscription) {
		s.Mode, s.ToColumn, s.On = trigger.ModePromote, "a2", trigger.EventFilter{To: "a1", BoardID: "b1"}
	})
	b.Subscribe(t, "b", "bug", func(s *trigger.Subscription) {
		s.Mode, s.ToColumn, s.BotID = trigger.ModePromote, "c1", "bot2"
		s.If, s.On = trigger.Conditions{}, trigger.EventFilter{To: "c2", BoardID: "b2"}
	})
	b.Create(t, "s", "a1", "bug")
	b.settleAll(t)
	var launches []string
	for _, line := range b.Outcomes(t) {
		if line[:2] == "a " || line[:2] == "b " {
			launches = append(launches, line)
		}
	}
	require.Equal(t, []string{"a s promoted", "b s@b2 promoted", "a s loop_cut"}, launches)
	require.Equal(t, "a1", b.column(t, "s"), "the projection's own move was made")
	for _, e := range b.Events(t) {
		if e.CardID == "s" && e.Kind == tracker.KindMoved && e.ToColumn == "a1" {
			require.True(t, e.Cause.Has("a", "s") && e.Cause.Has("b", mirror) && e.Cause.Has("there", "s") && e.Cause.Has("back", mirror))
			return
		}
	}
	t.Fatal("it was not moved back")
}

// A bot that was launched changes the card outside, after a plain launch.
func TestLoops_BotsAnswerInheritsItsCause(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.Bot(t, "bot2")
	b.Subscribe(t, "a", "bug", onEdits("bot1", Mona.ID, "one[bot]", "two[bot]"))
	b.Subscribe(t, "b", "bug", onEdits("bot2", "one[bot]"))
	b.Create(t, "c1", "open", "bug")
	b.Create(t, "c2", "open", "bug")
	require.Empty(t, b.inherited(t, "c1"))
	b.humanEdits(t, "c1")
	b.settleAll(t)
	require.Equal(t, Chain("a", "c1"), b.inherited(t, "c1"))
	require.Empty(t, b.inherited(t, "c2"), "another card's")
	b.botEdits(t, "c1", "one[bot]") // A → A, A → B
	b.settleAll(t)
	require.Equal(t, []string{"a c1 launched", "a c1 loop_cut", "b c1 launched"}, b.Outcomes(t))
	require.Equal(t, Chain("a", "c1", "b", "c1"), b.inherited(t, "c1"), "a row that was cut is none that launched")
	b.botEdits(t, "c1", "two[bot]") // A → B → A
	b.settleAll(t)
	require.Equal(t, "a c1 loop_cut", b.Outcomes(t)[3])
	// A person's change begins a chain of its own, however often.
	b.humanEdits(t, "c1")
	b.settleAll(t)
	require.Equal(t, "a c1 launched", b.Outcomes(t)[4])
	require.Equal(t, Chain("a", "c1"), b.inherited(t, "c1"))
	b.botEdits(t, "c1", "one[bot]")
	b.settleAll(t)
	require.Equal(t, []string{"a c1 loop_cut", "b c1 launched"}, b.Outcomes(t)[5:], "B is fired again: it is another chain")
	// A later row that launches nobody hides no launch.
	b.Subscribe(t, "n", "bug", onEdits("bot9", "nobody"))
	b.Change(t, "c1", func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card.Title += "?"
		return card, &tracker.BoardEvent{Kind: tracker.KindEdited, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "nobody"}}, nil
	})
	b.settleAll(t)
	require.Equal(t, "n c1 bot_gone", b.Outcomes(t)[7])
	require.Equal(t, Chain("a", "c1", "b", "c1"), b.inherited(t, "c1"))
	// What a bot does of itself much later is no answer.
	b.Pass(enginerows.CauseKept - time.Minute)
	require.NotEmpty(t, b.inherited(t, "c1"))
	b.Pass(2 * time.Minute)
	require.Empty(t, b.inherited(t, "c1"))
	// Not being able to tell is no permission.
	b.SetCut(FailOnce(t, "EffectList launches:before"))
	_, err := enginerows.InheritedCause(t.Context(), b.Faults, Tenant, "b1", "c1", b.Now())
	require.ErrorIs(t, err, ErrCut)
}

// A bot answers before its launch does, and another one dies after it heard.
func TestLoops_AnswerWithinTheLaunch(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "a", "bug", onEdits("bot1", Mona.ID, "one[bot]"))
	b.Create(t, "c1", "open", "bug")
	b.humanEdits(t, "c1")
	b.Relayed(t, "c1")
	b.Drain(t)
	var within tracker.Cause
	b.Work(t, 1, Launching(func(trigger.LaunchRequest) error {
		var err error
		within, err = enginerows.InheritedCause(t.Context(), b.Faults, Tenant, "b1", "c1", b.Now())
		return errors.Join(err, &trigger.LaunchError{Permanent: true, Message: "status 400"})
	}))
	require.Equal(t, Chain("a", "c1"), within)
	require.Equal(t, trigger.StateFailed, b.Rows(t)[0].State)
	require.Equal(t, Chain("a", "c1"), b.inherited(t, "c1"), "it was asked, whatever it said")
}

// One event launches two bots: an answer may be either's.
func TestLoops_AnswerToAnyOfSeveralLaunches(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.Bot(t, "bot2")
	b.Subscribe(t, "a", "bug", onEdits("bot1", Mona.ID, "one[bot]"))
	b.Subscribe(t, "c", "bug", onEdits("bot2", Mona.ID, "one[bot]"))
	gone := b.Subscribe(t, "d", "bug", onEdits("bot2", Mona.ID, "one[bot]"))
	b.Create(t, "c1", "open", "bug")
	b.humanEdits(t, "c1")
	b.Relayed(t, "c1")
	b.Drain(t)
	require.NoError(t, b.Disable(gone))
	b.settleAll(t)
	cause := b.inherited(t, "c1")
	require.ElementsMatch(t, Chain("a", "c1", "c", "c1").Chain, cause.Chain, "not D, which did not launch")
	require.Equal(t, 1, cause.Steps())
	require.Equal(t, 2, cause.Then("e", "c1").Steps())
	b.botEdits(t, "c1", "one[bot]")
	b.settleAll(t)
	require.ElementsMatch(t, []string{"a c1 loop_cut", "c c1 loop_cut"}, b.Outcomes(t)[3:])
}

// The bot was launched for a mirror, and changes the card that is mirrored.
func TestLoops_AnswerToALaunchForAMirror(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.projected(t)
	b.Subscribe(t, "a", "bug", func(s *trigger.Subscription) {
		s.If, s.On = trigger.Conditions{}, trigger.EventFilter{BoardID: "b2", Kinds: []tracker.Kind{tracker.KindCreated, tracker.KindMoved}}
	})
	b.Create(t, "s", "a1", "bug")
	b.settleAll(t)
	cause := b.inherited(t, "s")
	require.Equal(t, Chain("there", "s", "a", mirror), cause)
	b.Change(t, "s", func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card.ColumnID = "a2"
		return card, &tracker.BoardEvent{Kind: tracker.KindMoved, FromColumn: "a1", ToColumn: "a2", Actor: tracker.Actor{Kind: tracker.ActorBot, ID: "one[bot]"}, Cause: cause}, nil
	})
	b.settleAll(t)
	require.Equal(t, "there s loop_cut", b.Outcomes(t)[2], "it went back to that projection's mirroring")
}

// The mirror is made by the event of before the promotion, where the promotion
// has brought the card meanwhile: it goes back to that.
func TestLoops_MirrorMadeLate(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.projected(t)
	b.Subscribe(t, "a", "bug", func(s *trigger.Subscription) {
		s.Mode, s.ToColumn, s.On = trigger.ModePromote, "a2", trigger.EventFilter{To: "a1", BoardID: "b1"}
	})
	b.Create(t, "s", "a1", "bug")
	b.Relayed(t, "s")
	b.Drain(t)
	event := b.Rows(t)[0].Event.ID()
	b.RunToEnd(t, trigger.EffectID(event, "a"))
	b.RunToEnd(t, trigger.ProjectionEffectID(event, "there"))
	require.Equal(t, "c2", b.column(t, mirror))
	b.Relayed(t, mirror)
	events := b.Events(t)
	require.Equal(t, Chain("a", "s", "there", "s"), events[len(events)-1].Cause)
}

// The latest launch is found behind rows of the card that launched nobody, of whatever event.
func TestLoops_ALaunchBehindOtherRows(t *testing.T) {
	b := Embedded(t)
	now := b.Now()
	row := func(seq int64, with func(*trigger.Effect)) {
		r := trigger.Effect{
			ID: trigger.EffectID(trigger.EventID(Tenant, seq), "a"), TenantID: Tenant, Kind: trigger.KindLaunch, State: trigger.StateDone, SubscriptionID: "a",
			EventSeq: seq, CardID: "c1", ClaimedAt: now, Outcome: trigger.OutcomeLaunched,
		}
		with(&r)
		_, err := b.Real.EffectMaterialize(t.Context(), Tenant, []trigger.Effect{r})
		require.NoError(t, err)
	}
	for seq := range int64(200) {
		row(seq+10, func(r *trigger.Effect) {
			switch seq % 4 {
			case 0:
				r.Kind = trigger.KindProjection
			case 1:
				r.ClaimedAt = now.Add(-enginerows.CauseKept - time.Millisecond)
			case 2:
				r.State, r.ClaimedAt = trigger.StatePending, time.Time{}
			case 3:
				r.CardID = "c2"
			}
		})
	}
	require.Empty(t, b.inherited(t, "c1"))
	row(5, func(r *trigger.Effect) { r.Kind = "" }) // of an older version
	require.Equal(t, Chain("a", "c1"), b.inherited(t, "c1"))
}

func TestLoops_DepthEight(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	for i := range 10 {
		b.Subscribe(t, fmt.Sprint("s", i), "bug", onEdits("bot1", fmt.Sprintf("bot%d[bot]", i)))
	}
	b.Create(t, "c1", "open", "bug")
	for i := range 10 {
		b.botEdits(t, "c1", fmt.Sprintf("bot%d[bot]", i))
		b.settleAll(t)
	}
	var want []string
	for i := range 10 {
		outcome := "launched"
		if i >= enginerows.ChainDepthMax {
			outcome = "loop_cut"
		}
		want = append(want, fmt.Sprintf("s%d c1 %s", i, outcome))
	}
	require.Equal(t, want, b.Outcomes(t))
	require.Equal(t, enginerows.ChainDepthMax, b.inherited(t, "c1").Steps())
}

// Two projections are changed so that they disagree: a card is not sent round
// for ever.
func TestLoops_EchoOfAProjectionIsCut(t *testing.T) {
	b := Embedded(t)
	there := b.projected(t)
	back := b.inverse(t)
	b.made(t, "s", "a1")
	b.rest(t)
	require.Equal(t, []string{"card.created s", "card.created s@b2"}, lines(b.Events(t)), "the echo changes nothing")

	move := b.person(t, "s", "a2")
	b.RunToEnd(t, move.ID)
	b.saveProjection(t, back, func() { back.Columns = pairs("c2 a3") })
	b.saveProjection(t, there, func() { there.Columns = pairs("a3 c1", "a2 c2") })
	b.rest(t)
	events := b.Events(t)
	last := events[len(events)-1]
	require.Equal(t, []string{"s", "a3"}, []string{last.CardID, last.ToColumn})
	require.Equal(t, tracker.Cause{}.Then("there", "s").Then("back", mirror), last.Cause)
	row := b.owes(t, last.Seq)
	require.Equal(t, trigger.StateDone, row.State)
	require.Equal(t, trigger.OutcomeLoopCut, row.Outcome)

	// Nor does a long chain of others' go on.
	var cause tracker.Cause
	for i := range enginerows.ChainDepthMax {
		cause = cause.Then(fmt.Sprint("sub", i), "s")
	}
	b.Change(t, "s", func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card, event, err := MoveTo("a2")(card, now)
		event.Cause = cause
		return card, event, err
	})
	b.Relayed(t, "s")
	b.Drain(t)
	rows := b.Rows(t)
	require.Equal(t, trigger.OutcomeLoopCut, rows[len(rows)-1].Outcome)
}
