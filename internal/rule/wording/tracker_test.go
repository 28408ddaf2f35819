package wording

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestEveryWaitHasAPublicReason(t *testing.T) {
	t.Parallel()
	const private = "private"
	sub := &trigger.Subscription{Paused: true, PausedBy: private, PausedWhy: private}
	check := func(code any, row trigger.Effect, wait WaitCode) {
		t.Helper()
		row.Worker = private
		row.Errors = []trigger.AttemptError{{Message: private, Said: private}}
		row.History = []trigger.HistoryEntry{{Action: trigger.ActionReplay, Note: private}}
		row.Run = &trigger.Run{Deferral: &trigger.Deferral{}}
		row.Event.Card = "octo/hello#1"
		row.Blockers = []string{"octo/" + private + "#2"}
		p := PostOf(&row, Situation{Trigger: sub, Wait: wait})
		if row.State != trigger.StateFailed {
			require.NotEmpty(t, p.Why, code)
		}
		require.NotRegexp(t, `\{|`+private+`|\dT\d`, p.Says+p.Why+p.Quote+p.Next, code)
	}
	for reason := range failures {
		check(reason, trigger.Effect{State: trigger.StateFailed, Reason: reason}, "")
	}
	for _, cause := range waitcause.All() {
		if cause.State == waitcause.Held || cause.State == waitcause.Waiting {
			check(cause.Code, trigger.Effect{State: trigger.State(cause.State), Reason: trigger.Reason(cause.Code)}, "")
		}
		check(cause.Code, trigger.Effect{State: trigger.StatePending}, WaitCode(cause.Code))
	}
	check("retrying", trigger.Effect{State: trigger.StatePending, Attempts: 2}, "")
}

func TestPosts(t *testing.T) {
	t.Parallel()
	at := time.Date(2027, time.March, 4, 3, 0, 0, 0, time.UTC)
	stopped := func(run trigger.Run, left *trigger.Departure) trigger.Effect {
		run.Text = "the run was stopped"
		return trigger.Effect{State: trigger.StateDone, Outcome: trigger.OutcomeStopped, Run: &run, Left: left}
	}
	for want, c := range map[string]struct {
		row  trigger.Effect
		wait WaitCode
	}{
		"blocked by octo/hello#2, an issue elsewhere": {row: trigger.Effect{
			State: trigger.StateWaiting, Reason: trigger.ReasonBlocked, Blockers: []string{"octo/hello#2", "octo/hello-secret#3"},
			Event: trigger.Event{BoardEvent: tracker.BoardEvent{Card: "octo/hello#1"}},
		}},
		"the repository octo/hello": {trigger.Effect{State: trigger.StatePending, Repository: "octo/hello"}, WaitNoWorker},
		"03:00 UTC on March 4: usage limit": {
			trigger.Effect{State: trigger.StatePending, NotBefore: at, Run: &trigger.Run{Text: "usage limit", Deferral: &trigger.Deferral{}}}, WaitDeferred,
		},
		"The limit is 3 rounds in a row.":       {row: trigger.Effect{State: trigger.StateHeld, Reason: trigger.ReasonRounds}},
		"`/triggerd approve`":                   {row: trigger.Effect{State: trigger.StateHeld, Reason: trigger.ReasonOutsider}},
		"was stopped because mona asked for it": {row: stopped(trigger.Run{StopBy: "token:mona@example.com", StopAt: at}, nil)},
		"was stopped because mona moved the card to Todo": {
			row: stopped(trigger.Run{}, &trigger.Departure{How: trigger.LeftByMove, By: tracker.Actor{ID: "mona"}, Column: "Todo", Stops: true}),
		},
	} {
		p := PostOf(&c.row, Situation{Trigger: &trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{Rounds: 3}}, Wait: c.wait, Commands: true})
		require.Contains(t, p.Says+p.Why+p.Next, want)
		require.Empty(t, p.Quote)
	}
}
