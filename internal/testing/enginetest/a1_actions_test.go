package enginetest

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// does gives a subscription an action instead of its bot, and optionally other events.
func does(a trigger.CardAction, on ...trigger.EventFilter) func(*trigger.Subscription) {
	return func(s *trigger.Subscription) {
		s.BotID = ""
		s.Do = &a
		if len(on) > 0 {
			s.If = trigger.Conditions{}
			s.On = on[0]
		}
	}
}

// flowing starts a replica with the subscription "flow", and moves the card c1 to its column.
func (r *Replica) flowing(t *testing.T, with ...func(*trigger.Subscription)) *trigger.Effect {
	t.Helper()
	require.NoError(t, r.Store.Boards().Save(t.Context(), WorkBoard()))
	if _, err := r.Store.Bots().Get(t.Context(), Tenant, "bot"); err != nil {
		r.ReportingBot(t, "bot")
	}
	r.Subscribe(t, Tenant, "flow", "bot", "", append([]func(*trigger.Subscription){WithAllActions}, with...)...)
	r.StartAll(t)
	r.CreateCard(t, Tenant, "c1")
	r.drags(t, Mona, "ready")
	return &r.Rows(t, Tenant)[0]
}

func (r *Replica) drags(t *testing.T, who tracker.Actor, column string) {
	t.Helper()
	r.Change(t, Tenant, "c1", EditBy(who, tracker.Edit{Column: column}))
	Pass(time.Second)
}

// action returns the latest row whose id contains a text.
func (r *Replica) action(t *testing.T, part string) (found *trigger.Effect) {
	t.Helper()
	for _, row := range r.Rows(t, Tenant) {
		if strings.Contains(row.ID, part) {
			found = &row
		}
	}
	require.NotNil(t, found, "no row has %q in its id", part)
	return found
}

func TestA1_ARunsLife(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		launch := r.flowing(t, func(s *trigger.Subscription) { s.MaxPerCard = new(1) })
		require.Equal(t, "doing, started", r.ColumnAndComments(t))
		r.PauseSub(t, "flow") // a run that has started is followed to its end
		r.Report(t, launch, trigger.RunNeedsInput, "${card.title}?")
		r.Report(t, launch, trigger.RunGoing, "")
		Pass(time.Hour)
		require.Equal(t, "open, started, asks ${card.title}?, lost", r.ColumnAndComments(t))
		r.Report(t, launch, trigger.RunSucceeded, "")
		require.Equal(t, "review, started, asks ${card.title}?, lost, succeeded", r.ColumnAndComments(t))

		r.ResumeSub(t, "flow")
		r.drags(t, Mona, "done")
		r.Decide(t, launch.ID, trigger.ActionRerun)
		launch.Generation++
		r.Report(t, launch, trigger.RunStopped, "")
		require.Equal(t, "doing, started, asks ${card.title}?, lost, succeeded, started, stopped", r.ColumnAndComments(t))

		events, err := r.Store.EventListByCard(t.Context(), Tenant, "c1", 1000, 1)
		require.NoError(t, err)
		require.Equal(t, tracker.Actor{Kind: tracker.ActorSystem, ID: "flow", Name: "flow"}, events[0].Actor)
		require.Equal(t, &tracker.ActionRef{Effect: launch.ID + ">stopped-1-7", Launch: launch.ID, Then: "stopped"}, events[0].Action)
		require.Equal(t, 1, events[0].Cause.Steps())
	})
}

func TestA1_LaunchesWithoutReports(t *testing.T) {
	rejects := true
	Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		if rejects {
			return trigger.Launched{}, &trigger.LaunchError{Permanent: true, Definite: true, Message: "status 400"}
		}
		return trigger.Launched{}, nil
	}, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		launch := r.flowing(t)
		require.Equal(t, "open, failed", r.ColumnAndComments(t))
		r.Decide(t, launch.ID, trigger.ActionReplay)
		require.Equal(t, "open, failed, failed", r.ColumnAndComments(t))
		rejects = false
		r.Decide(t, launch.ID, trigger.ActionReplay)
		require.Equal(t, "doing, failed, failed, started", r.ColumnAndComments(t))
	})
}

// A replica that is not the preferred announcer queues the actions itself.
func TestA1_ThenDoesNotWaitForTheAnnouncer(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		r.Announcer.Prefers = func(string) bool { return false }
		launch := r.flowing(t)
		require.Equal(t, "doing, started", r.ColumnAndComments(t))
		r.Report(t, launch, trigger.RunSucceeded, "")
		require.Equal(t, "review, started, succeeded", r.ColumnAndComments(t))
	})
}

// An action that changes nothing is recorded too, so that a retry does not undo what a person did.
func TestA1_AnActionWithoutEffectIsNotRepeated(t *testing.T) {
	b := Embedded(t)
	b.Subscribe(t, "s1", "bug", does(trigger.CardAction{AddLabels: []string{"bug"}}))
	b.fresh(t, "c1", "bug")
	b.Drain(t)
	b.SetCut(FailOnce(t, "EffectSettleMany:before"))
	require.Error(t, b.applyActions(t.Context()))
	b.Change(t, "c1", DropLabel("bug"))
	b.Subscribe(t, "s2", "idea", does(trigger.CardAction{Comment: "keeps the other mark"}))
	b.Change(t, "c1", AddLabel("idea"))
	b.Relayed(t, "c1")
	b.Drain(t)
	require.NoError(t, b.applyActions(t.Context()))
	b.Pass(2 * time.Hour) // the conditions are checked again, and no longer hold
	require.NoError(t, b.applyActions(t.Context()))
	require.Equal(t, []string{"idea"}, b.Card(t, "c1").Labels)
	require.Equal(t, trigger.OutcomeUnchanged, b.Rows(t)[0].Outcome)
}

func TestA2_ALaterActionWaitsForAnEarlierOne(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		launch := r.flowing(t, func(s *trigger.Subscription) { s.Then.Started.Move = "gone" })
		r.Edit(t, "flow", WithAllActions)
		_, err := r.Dead.Decide(t.Context(), trigger.Decision{
			TenantID: Tenant, EffectID: r.action(t, ">started").ID, Action: trigger.ActionReplay, By: "mona", NotBefore: time.Now().Add(time.Minute),
		})
		require.NoError(t, err)
		r.Report(t, launch, trigger.RunSucceeded, "")
		Pass(30 * time.Second)
		require.Equal(t, "ready", r.ColumnAndComments(t))
		Pass(time.Minute)
		require.Equal(t, "review, started, succeeded", r.ColumnAndComments(t))
	})
}

func TestA2_AReplayedActionNeverFollowsALaterOne(t *testing.T) {
	for name, wait := range map[string]time.Duration{"soon": time.Second, "after the later one was removed": 8 * 24 * time.Hour} {
		t.Run(name, func(t *testing.T) {
			Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
				launch := r.flowing(t, func(s *trigger.Subscription) { s.Then.Started.Move = "gone" })
				started := r.action(t, ">started")
				require.Equal(t, trigger.ReasonPermanent, started.Reason)
				require.Contains(t, started.Errors[0].Message, "move: ")
				r.Report(t, launch, trigger.RunSucceeded, "")
				require.Equal(t, "review, succeeded", r.ColumnAndComments(t))
				Pass(5 * time.Second)
				r.Janitor.Clock = ahead{r.Store, wait}
				for range 2 {
					require.NoError(t, r.Janitor.Clean(t.Context()))
				}
				r.Edit(t, "flow", WithAllActions)
				r.Decide(t, started.ID, trigger.ActionReplay)
				require.Equal(t, "review, succeeded", r.ColumnAndComments(t))
				require.Equal(t, trigger.OutcomeSuperseded, r.action(t, ">started").Outcome)
			})
		})
	}
}

// ahead is a clock that runs ahead.
type ahead struct {
	trigger.Clock
	by time.Duration
}

func (c ahead) Now() time.Time { return c.Clock.Now().Add(c.by) }

func TestA2_AFailedActionCanBeReplayed(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		r.flowing(t, func(s *trigger.Subscription) { s.Then.Started.Move = "gone" })
		require.Equal(t, "ready", r.ColumnAndComments(t))
		r.Edit(t, "flow", WithAllActions)
		r.Decide(t, r.action(t, ">started").ID, trigger.ActionReplay)
		require.Equal(t, "doing, started", r.ColumnAndComments(t))
	})
}

func TestA3_PeopleWin(t *testing.T) {
	robot := tracker.Actor{Kind: tracker.ActorBot, ID: "robot"}
	for name, c := range map[string]struct {
		who     tracker.Actor
		columns []string
		want    string
		skipped *trigger.SkippedMove
	}{
		"a person moves it away":           {Mona, []string{"open"}, "open", &trigger.SkippedMove{To: "review", Reason: trigger.SkipPersonMoved, By: Mona, Column: "open"}},
		"and back to the started column":   {Mona, []string{"open", "doing"}, "doing", &trigger.SkippedMove{To: "review", Reason: trigger.SkipPersonMoved, By: Mona, Column: "open"}},
		"to the trigger's, a later run":    {Mona, []string{"ready"}, "doing", &trigger.SkippedMove{To: "review", Reason: trigger.SkipLaterRun}},
		"a bot finishes it":                {robot, []string{"done"}, "done", &trigger.SkippedMove{To: "review", Reason: trigger.SkipFinished, By: robot, Column: "done"}},
		"a bot moves it elsewhere":         {robot, []string{"open"}, "review", nil},
		"a person makes the action's move": {Mona, []string{"review"}, "review", nil},
	} {
		t.Run(name, func(t *testing.T) {
			Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
				launch := r.flowing(t)
				for _, column := range c.columns {
					r.drags(t, c.who, column)
				}
				r.Report(t, launch, trigger.RunSucceeded, "")
				require.Regexp(t, "^"+c.want+", .*succeeded$", r.ColumnAndComments(t), "the rest of the action applies")
				row := r.action(t, ">succeeded")
				require.Equal(t, c.skipped, row.Skipped)
				require.Equal(t, c.skipped != nil, row.Outcome == trigger.OutcomeMoveSkipped)
			})
		})
	}
}

func TestA3_AMoveToTheStartedColumnOverridesNothing(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		launch := r.flowing(t, func(s *trigger.Subscription) { s.Approve = true }, func(s *trigger.Subscription) { s.OnLeave = trigger.LeaveKeep })
		r.drags(t, Mona, "doing")
		r.Decide(t, launch.ID, trigger.ActionRelease)
		r.Report(t, launch, trigger.RunSucceeded, "")
		require.Equal(t, "review, started, succeeded", r.ColumnAndComments(t))
	})
}

func TestA3_AMoveDuringTheWaitOverridesNothing(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		require.NoError(t, r.Store.Boards().Save(t.Context(), WorkBoard()))
		r.Subscribe(t, Tenant, "expire", "", "stale", does(trigger.CardAction{Move: "done"}), func(s *trigger.Subscription) {
			s.For = "1h"
			s.Revision = 0
			s.Edited(time.Now())
		})
		r.StartAll(t)
		r.CreateCard(t, Tenant, "c1", "stale")
		r.drags(t, Mona, "review")
		Pass(2 * time.Hour)
		require.Equal(t, "done", r.ColumnAndComments(t))
	})
}

func TestR4_AThenRowStaysWithItsLaunch(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		launch := r.flowing(t)
		Pass(5 * time.Second)
		r.Janitor.Clock = ahead{r.Store, 8 * 24 * time.Hour}
		require.NoError(t, r.Janitor.Clean(t.Context()))
		require.Len(t, r.Rows(t, Tenant), 2)
		r.Report(t, launch, trigger.RunSucceeded, "")
		Pass(5 * time.Second)
		for range 2 {
			require.NoError(t, r.Janitor.Clean(t.Context()))
		}
		require.Empty(t, r.Rows(t, Tenant))
	})
}

// One write that moves, labels, assigns and comments fires the triggers of each of these kinds, once.
func TestActions_FireOtherTriggers(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		require.NoError(t, r.Store.Boards().Save(t.Context(), WorkBoard()))
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "all", "", "go", OneShot("go"), does(trigger.CardAction{Move: "review", AddLabels: []string{"x"}, Assign: []string{"${actor.id}", "${run.url}"}, Comment: "c"}))
		for id, c := range map[string]struct {
			when  string
			kinds []tracker.Kind
		}{
			"moved":      {`event.to == "review"`, []tracker.Kind{tracker.KindMoved}},
			"labeled":    {`event.kind == "card.labeled" && "x" in event.added`, []tracker.Kind{tracker.KindLabeled}},
			"assigned":   {`"mona" in event.added && size(card.assignees) == 1`, []tracker.Kind{tracker.KindAssigned}},
			"several":    {"", []tracker.Kind{tracker.KindCommented, tracker.KindAssigned}},
			"unassigned": {"", []tracker.Kind{tracker.KindUnassigned}},
		} {
			r.Subscribe(t, Tenant, id, "bot", "", OnAnnounced("bot", c.kinds...), func(s *trigger.Subscription) { s.When = c.when })
		}
		r.StartAll(t)
		r.CreateCard(t, Tenant, "c1", "go")
		require.Equal(t, "review, c", r.ColumnAndComments(t))
		launched := []trigger.Outcome{trigger.OutcomeLaunched}
		require.Equal(t, map[string][]trigger.Outcome{
			"all": {trigger.OutcomeApplied}, "moved": launched, "labeled": launched, "assigned": launched, "several": launched,
		}, r.outcomes(t))
		card, err := r.Board.CardGet(t.Context(), Tenant, "c1")
		require.NoError(t, err)
		require.Equal(t, []string{"x"}, card.Labels)
	})
}

func TestLoops_ActionsAreCut(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		launch := r.flowing(t, func(s *trigger.Subscription) { s.Then.Failed.Move = "ready" })
		r.Report(t, launch, trigger.RunFailed, "")
		require.Equal(t, "ready, started, failed", r.ColumnAndComments(t))
		require.Equal(t, trigger.OutcomeLoopCut, r.action(t, "|flow").Outcome)

		r.Subscribe(t, Tenant, "copy", "", "", does(trigger.CardAction{Create: &trigger.NewCard{Title: "Copy"}}, trigger.EventFilter{BoardID: "b1", To: "open"}))
		r.CreateCard(t, Tenant, "c2")
		Pass(time.Second)
		require.Equal(t, []trigger.Outcome{trigger.OutcomeApplied, trigger.OutcomeLoopCut}, r.outcomes(t)["copy"])
	})
}

func TestActions_AScheduleCreatesCards(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		require.NoError(t, r.Store.Boards().Save(t.Context(), WorkBoard()))
		r.Schedule(t, "weekly", "", "* * * * *", does(trigger.CardAction{Create: &trigger.NewCard{BoardID: "b1", Column: "ready", Title: "Chores ${card.title}", Labels: []string{"chore"}}}))
		r.StartAll(t)
		r.StartScheduler(t)
		Pass(150 * time.Second)
		page, err := r.Store.CardList(t.Context(), tracker.CardListParams{TenantID: Tenant, BoardID: "b1", ColumnID: "ready", Limit: 10})
		require.NoError(t, err)
		require.Len(t, page.Cards, 2)
		require.Equal(t, []any{"Chores", []string{"chore"}}, []any{page.Cards[0].Title, page.Cards[0].Labels})
	})
}

func TestActions_ALongCommentIsClipped(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		launch := r.flowing(t, func(s *trigger.Subscription) { s.Then.Succeeded.Comment = "${card.body} ${card.body}" })
		r.Change(t, Tenant, "c1", EditBy(Mona, tracker.Edit{Body: new(strings.Repeat("é", tracker.BodyMaxBytes/2))}))
		r.Report(t, launch, trigger.RunSucceeded, "")
		require.Regexp(t, "^review, started, é+…$", r.ColumnAndComments(t))
	})
}

func TestActions_AValueIsNoCommand(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		launch := r.flowing(t, func(s *trigger.Subscription) {
			s.Then.Started.Comment = "/review ${card.title}"
			s.Then.Succeeded.Comment = " ${run.text}"
		})
		r.Report(t, launch, trigger.RunSucceeded, "/deploy now")
		require.Equal(t, `review, /review Card c1, \/deploy now`, r.ColumnAndComments(t))
	})
}

// `do` has no limit per card, and actions use up none of a launch's limits.
func TestW13_ActionsAreNoLaunches(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		r.LimitPerDay(t, 2)
		r.Subscribe(t, Tenant, "note", "", "", does(trigger.CardAction{AddLabels: []string{"x"}}, trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindEdited}}))
		launch := r.flowing(t, func(s *trigger.Subscription) { s.MaxPerCard = new(2) })
		for i := range 7 {
			r.Change(t, Tenant, "c1", Retitle(strings.Repeat("x", i+1)))
		}
		r.Report(t, launch, trigger.RunSucceeded, "")
		Pass(time.Second)
		r.drags(t, Mona, "ready")
		require.Equal(t, "doing, started, succeeded, started", r.ColumnAndComments(t))
		require.Zero(t, r.Count(t, trigger.StateHeld))
	})
}

func TestW15_AnActionDoesNotVouchForAnOutsider(t *testing.T) {
	stranger := tracker.Account{Login: "stranger", Presumed: tracker.Outsider}
	for name, c := range map[string]struct {
		account tracker.Account
		edits   bool
		held    bool
	}{
		"a maintainer's event":             {},
		"an outsider's event":              {account: stranger, held: true},
		"an outsider edits during the run": {edits: true, held: true},
	} {
		t.Run(name, func(t *testing.T) {
			Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
				require.NoError(t, r.Store.Boards().Save(t.Context(), WorkBoard()))
				r.ReportingBot(t, "bot")
				r.Subscribe(t, Tenant, "flow", "bot", "", WithAllActions, func(s *trigger.Subscription) { s.Outsiders = trigger.OutsidersAllow })
				r.Subscribe(t, Tenant, "reviewer", "bot", "", func(s *trigger.Subscription) { s.If, s.On = trigger.Conditions{}, trigger.EventFilter{To: "review"} })
				r.StartAll(t)
				r.Change(t, Tenant, "c1", func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
					return &tracker.Card{BoardID: "b1", ColumnID: "ready", Title: "Card", Author: stranger},
						&tracker.BoardEvent{Kind: tracker.KindCreated, Actor: Mona, Account: c.account, ToColumn: "ready"}, nil
				})
				Pass(time.Second)
				if c.edits {
					r.Change(t, Tenant, "c1", func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
						card.AuthorEdit = tracker.TextEdit{Rev: card.Rev + 1, At: now}
						return Retitle("Other")(card, now)
					})
				}
				r.Report(t, &r.Rows(t, Tenant)[0], trigger.RunSucceeded, "")
				require.Equal(t, "review, started, succeeded", r.ColumnAndComments(t))
				require.Equal(t, c.held, r.action(t, "|reviewer").Reason == trigger.ReasonOutsider)
			})
		})
	}
}

func TestPromote_SaysThatItMovedNothing(t *testing.T) {
	Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		return trigger.Launched{}, errors.New("a promotion launches nothing")
	}, func(t *testing.T, r *Replica) {
		r.flowing(t, func(s *trigger.Subscription) {
			s.Then, s.Mode, s.ToColumn = trigger.Then{}, trigger.ModePromote, "review"
		})
		r.drags(t, Mona, "ready")
		require.Equal(t, "ready", r.ColumnAndComments(t))
		require.Equal(t, []trigger.Outcome{trigger.OutcomePromoted, trigger.OutcomeAlreadyPromoted}, r.outcomes(t)["flow"])
	})
}
