package enginetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func (b *remote) responds(respond func() error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.respond = respond
}

func asksApproval(s *trigger.Subscription) { s.Approve = true }

func TestW6_Cancel(t *testing.T) {
	InLeaveWorld(t, "one batch gives one launch, for the last entry", func(t *testing.T, w *LeaveWorld) {
		w.onReady(trigger.LeaveCancel)
		w.Move("ready", "open", "ready")
		w.StartAll(t)
		w.RequireLaunches("card_left", "running")
		require.Equal(t, []string{"4/s"}, w.Remote.Launched)
		require.Equal(t, "it was canceled because mona moved the card to open", wording.Of(w.First()).Text)
	})
	InLeaveWorld(t, "keep is the default", func(t *testing.T, w *LeaveWorld) {
		w.onReady("")
		w.Move("ready", "open", "ready", "done")
		w.StartAll(t)
		w.RequireLaunches("running", "running")
	})
	InLeaveWorld(t, "a worker is ahead of the tail and the relay", func(t *testing.T, w *LeaveWorld) {
		w.onReady(trigger.LeaveCancel)
		w.Move("ready")
		w.Drain(t, Tenant)
		for _, column := range []string{"open", "ready"} {
			_, err := w.Board.Change(t.Context(), Tenant, "c1", EditBy(Mona, tracker.Edit{Column: column}))
			require.NoError(t, err)
		}
		require.NoError(t, w.Worker.Start(t.Context()))
		defer w.Worker.Stop()
		w.RequireLaunches("card_left")
		require.Empty(t, w.Remote.Launched)
	})
	InLeaveWorld(t, "held launches", func(t *testing.T, w *LeaveWorld) {
		w.onReady(trigger.LeaveCancel, asksApproval)
		w.StartAll(t)
		w.Move("ready")
		w.RequireLaunches("approval")
		w.Move("doing", "ready")
		w.RequireLaunches("card_left", "approval")
		w.Change(t, Tenant, "c1", EditBy(Mona, tracker.Edit{AddLabels: []string{"other"}}))
		w.RequireLaunches("card_left", "approval")
		w.Change(t, Tenant, "c1", DropLabel("go"))
		w.RequireLaunches("card_left", "card_left")
		require.Equal(t, trigger.LeftByChange, w.Launches()[1].Left.How)
		w.Change(t, Tenant, "c1", AddLabel("go"))
		w.Move("open", "ready")
		_, err := w.Board.Delete(t.Context(), Tenant, "c1", Mona)
		require.NoError(t, err)
		_, err = w.Board.Relay.Card(t.Context(), Tenant, "c1")
		require.NoError(t, err)
		w.RequireLaunches("card_left", "card_left", "card_gone")
	})
	InLeaveWorld(t, "a blocked launch", func(t *testing.T, w *LeaveWorld) {
		w.onReady(trigger.LeaveCancel, AwaitingBlockers)
		w.CreateCard(t, Tenant, "c2")
		w.Change(t, Tenant, "c1", EditBy(Mona, tracker.Edit{BlockedBy: &[]string{"c2"}}))
		w.StartAll(t)
		w.Move("ready")
		w.RequireLaunches("blocked")
		w.Move("open")
		w.RequireLaunches("card_left")
	})
	for name, c := range map[string]struct {
		definite bool
		want     string
	}{"rejected attempts sent nothing": {true, "card_left"}, "a lost response may have started the bot": {false, "running"}} {
		InLeaveWorld(t, name, func(t *testing.T, w *LeaveWorld) {
			w.onReady(trigger.LeaveCancel)
			w.Remote.responds(func() error {
				w.Remote.responds(func() error { return &trigger.LaunchError{Definite: true, Message: "status 503"} })
				return &trigger.LaunchError{Definite: c.definite, Message: "the first attempt"}
			})
			w.StartAll(t)
			w.Move("ready")
			w.RequireLaunches("pending")
			w.Move("open")
			Pass(time.Second)
			w.Remote.responds(nil)
			Pass(10 * time.Minute)
			w.RequireLaunches(c.want)
		})
	}
	InLeaveWorld(t, "its consumed label is no departure, and a later move is", func(t *testing.T, w *LeaveWorld) {
		w.onReady(trigger.LeaveCancel, func(s *trigger.Subscription) { s.Consume = []string{"go"} })
		w.Remote.responds(func() error { return &trigger.LaunchError{Definite: true, Message: "status 503"} })
		w.StartAll(t)
		w.Move("ready")
		w.RequireLaunches("pending")
		require.True(t, w.First().ConsumeMarked)
		w.Move("open")
		w.RequireLaunches("card_left")
	})
	InLeaveWorld(t, "a person's later decision wins", func(t *testing.T, w *LeaveWorld) {
		w.onReady(trigger.LeaveStop, asksApproval)
		w.Move("ready")
		w.Drain(t, Tenant)
		w.Move("open")
		Pass(time.Second)
		w.Decide(t, w.First().ID, trigger.ActionRelease)
		w.StartAll(t)
		w.RequireLaunches("running")
		w.Move("done")
		w.RequireLaunches("stopping")
		w.Report(t, w.First(), trigger.RunStopped, "")
		w.Decide(t, w.First().ID, trigger.ActionRerun)
		w.Decide(t, w.First().ID, trigger.ActionRelease)
		w.RequireLaunches("running")
	})
	InLeaveWorld(t, "a run and a fetched launch continue", func(t *testing.T, w *LeaveWorld) {
		w.onReady(trigger.LeaveCancel)
		w.StartAll(t)
		w.Move("ready")
		require.Len(t, w.Fetch(t, "one", "f1"), 1)
		w.Move("open")
		w.RequireLaunches("claimed")
		require.NoError(t, w.claimed(t, 0, "f1", trigger.RunGoing))
		w.Move("done")
		w.RequireLaunches("running")
	}, Pulls)
}

func TestW6_Stop(t *testing.T) {
	robot := tracker.Actor{Kind: tracker.ActorBot, ID: "other"}
	for name, c := range map[string]struct {
		change tracker.Changer
		want   string
	}{
		"a person moves it back":        {EditBy(Mona, tracker.Edit{Column: "open"}), "stopping"},
		"a person moves it forward":     {EditBy(Mona, tracker.Edit{Column: "doing"}), "running"},
		"a person removes its label":    {DropLabel("go"), "running"},
		"another bot moves it back":     {EditBy(robot, tracker.Edit{Column: "open"}), "running"},
		"another bot finishes it":       {EditBy(robot, tracker.Edit{Column: "done"}), "stopping"},
		"its bot finishes it":           {EditBy(tracker.Actor{Kind: tracker.ActorBot, ID: "bot"}, tracker.Edit{Column: "done"}), "running"},
		"its run finishes it":           {finishes(robot, func(e *tracker.BoardEvent) { e.ByRun = trigger.EffectID(trigger.EventID(Tenant, 2), "s") }), "running"},
		"its workflow closes the issue": {finishes(robot, func(e *tracker.BoardEvent) { e.Cause = e.Cause.Then("s", "c1") }), "running"},
		"another run's then":            {finishes(robot, func(e *tracker.BoardEvent) { e.Action = &tracker.ActionRef{Effect: "x>y", Launch: "x"} }), "running"},
		"another trigger's do":          {finishes(robot, func(e *tracker.BoardEvent) { e.Action = &tracker.ActionRef{Effect: "x"} }), "stopping"},
	} {
		InLeaveWorld(t, name, func(t *testing.T, w *LeaveWorld) {
			w.onReady(trigger.LeaveStop)
			w.StartAll(t)
			w.Move("ready")
			w.RequireLaunches("running")
			w.Change(t, Tenant, "c1", c.change)
			w.RequireLaunches(c.want)
			require.Equal(t, c.want == "stopping", len(w.Remote.Stops) == 1)
		})
	}
	InLeaveWorld(t, "then stops by default, and the person's move stays", func(t *testing.T, w *LeaveWorld) {
		w.onReady("", WithAllActions, func(s *trigger.Subscription) {
			s.Then.Stopped = &trigger.CardAction{Move: "review", Comment: "stopped"}
		})
		w.StartAll(t)
		w.Move("ready")
		w.RequireLaunches("running")
		w.Report(t, w.First(), trigger.RunNeedsInput, "Which?")
		w.Move("open")
		w.RequireLaunches("stopping")
		asking, err := ops.CountCauses(t.Context(), w.Store, Tenant)
		require.NoError(t, err)
		require.Zero(t, asking.Causes, "it no longer asks")
		w.Report(t, w.First(), trigger.RunStopped, "")
		require.Equal(t, "open, started, asks Which?, stopped", w.ColumnAndComments(t))
		explained, err := ops.NewExplainer(w.Store).Explain(t.Context(), Tenant, "c1", "s")
		require.NoError(t, err)
		require.Contains(t, explained.Sentence, "the run was stopped because mona moved the card to open")
	})
	InLeaveWorld(t, "a run that is being accepted", func(t *testing.T, w *LeaveWorld) {
		w.onReady(trigger.LeaveStop)
		w.Remote.responds(func() error {
			time.Sleep(5 * time.Second)
			return nil
		})
		w.StartAll(t)
		w.Move("ready")
		Pass(time.Second)
		w.Move("open")
		w.RequireLaunches("stopping")
		require.Equal(t, []string{"2/s"}, w.Remote.Stops)
	})
	InLeaveWorld(t, "the replica dies before it has told the bot", func(t *testing.T, w *LeaveWorld) {
		w.onReady(trigger.LeaveStop)
		stop := w.StartAll(t)
		w.Move("ready")
		w.RequireLaunches("running")
		stop()
		w.Move("done")
		w.Drain(t, Tenant)
		require.Empty(t, w.Remote.Stops)
		w.Another(w.Store).StartAll(t)
		w.RequireLaunches("stopping")
		require.Equal(t, []string{"2/s"}, w.Remote.Stops)
	})
	InLeaveWorld(t, "a fetched launch does not begin", func(t *testing.T, w *LeaveWorld) {
		w.onReady(trigger.LeaveStop)
		w.StartAll(t)
		w.Move("ready")
		require.Len(t, w.Fetch(t, "one", "f1"), 1)
		w.Move("open")
		w.RequireLaunches("claimed")
		require.NoError(t, w.claimed(t, 0, "f1", trigger.RunGoing))
		w.RequireLaunches("stopped")
		require.Empty(t, w.First().Slot)
	}, Pulls)
	for _, answered := range []bool{false, true} {
		InLeaveWorld(t, "a question whose script has exited", func(t *testing.T, w *LeaveWorld) {
			w.onReady(trigger.LeaveCancel, WithAllActions)
			w.StartAll(t)
			w.Move("ready")
			require.Len(t, w.Fetch(t, "one", "f1"), 1)
			require.NoError(t, w.claimed(t, 0, "f1", trigger.RunNeedsInput))
			_, err := w.Runs.Report(t.Context(), Tenant, w.First().ID, 0, &trigger.Report{State: trigger.RunSucceeded, KeepQuestion: true, Claim: "fetch-f1"})
			require.NoError(t, err)
			w.RequireLaunches("running")
			if answered {
				_, err = w.Runs.Answer(t.Context(), Tenant, w.First().ID, trigger.Reply{ID: "a1", By: "mona", Text: "main"})
				require.NoError(t, err)
				w.RequireLaunches("pending")
			}
			w.Move("open")
			w.RequireLaunches("stopped")
			require.Equal(t, "open, started, asks, stopped", w.ColumnAndComments(t))
		}, Pulls)
	}
}

// finishes moves the card to the terminal column, with an event that edit completes.
func finishes(actor tracker.Actor, edit func(*tracker.BoardEvent)) tracker.Changer {
	return func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card, e, err := EditBy(actor, tracker.Edit{Column: "done"})(card, now)
		edit(e)
		return card, e, err
	}
}
