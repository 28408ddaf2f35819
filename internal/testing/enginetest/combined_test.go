package enginetest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// These tests use two features at once.

func writes(id string) tracker.Changer {
	return EditBy(Mona, tracker.Edit{Comment: &tracker.Comment{ID: id, Actor: Mona, Body: id}})
}

// GitHub's "Close with comment" makes both changes at once.
func TestW16_AnAnswerDoesNotReopenAFinishedCard(t *testing.T) {
	finish := EditBy(Mona, tracker.Edit{Column: "done"})
	for name, c := range map[string]struct {
		changes []tracker.Changer
		batch   int
	}{
		"comment, then close":       {[]tracker.Changer{writes("no"), finish}, 0},
		"close, then comment":       {[]tracker.Changer{finish, writes("no")}, 0},
		"in consecutive batches":    {[]tracker.Changer{writes("no"), finish}, 1},
		"close first, in a backlog": {[]tracker.Changer{finish, writes("no")}, 1},
	} {
		InLeaveWorld(t, name, func(t *testing.T, w *LeaveWorld) {
			stop := w.Begin("", WithAllActions)
			w.Report(t, w.First(), trigger.RunNeedsInput, "Which?")
			_, err := w.Runs.Report(t.Context(), Tenant, w.First().ID, 0, &trigger.Report{State: trigger.RunSucceeded, KeepQuestion: true})
			require.NoError(t, err)
			w.RequireLaunches("running")
			stop()
			for _, change := range c.changes {
				w.Change(t, Tenant, "c1", change)
				Pass(time.Second)
			}
			next := w.Another(w.Store)
			next.Tail.Batch = c.batch
			next.StartAll(t)
			Pass(time.Minute)
			require.Equal(t, "done, started, asks Which?, no, stopped", w.ColumnAndComments(t))
			require.Len(t, w.Remote.Launched, 1)
		})
	}
}

func TestA1_AnActionOnACardFullOfComments(t *testing.T) {
	InLeaveWorld(t, "the oldest comments make room", func(t *testing.T, w *LeaveWorld) {
		for n := range tracker.CommentsMax {
			_, err := w.Board.AddTrackerComment(t.Context(), Tenant, "c1", board.TrackerComment{Comment: tracker.Comment{ID: fmt.Sprint("k", n), Body: "old"}, Quiet: true})
			require.NoError(t, err)
		}
		w.Begin("", WithAllActions)
		w.Report(t, w.First(), trigger.RunNeedsInput, "Which?")
		require.Equal(t, "doing"+strings.Repeat(", old", tracker.CommentsMax-2)+", started, asks Which?", w.ColumnAndComments(t))
		events, err := w.Store.EventListByCard(t.Context(), Tenant, "c1", 1000, 10)
		require.NoError(t, err)
		var said []string
		for _, e := range events {
			if e.Comment != nil {
				said = append(said, string(e.Kind)+" "+e.Comment.Text)
			}
		}
		require.Equal(t, []string{"card.commented asks Which?", "card.moved started"}, said)
	})
}

func TestA1_AFailureActsOnce(t *testing.T) {
	for _, end := range []trigger.RunState{trigger.RunFailed, trigger.RunStopped} {
		InLeaveWorld(t, "a lost run reports that it has "+string(end), func(t *testing.T, w *LeaveWorld) {
			w.Begin("", WithAllActions)
			Pass(10 * time.Minute)
			w.RequireLaunches("run_lost")
			w.Report(t, w.First(), end, "")
			w.RequireLaunches("run_failed")
			require.Equal(t, "open, started, lost", w.ColumnAndComments(t))
		}, func(s *trigger.BotSpec) { s.SilentAfter = "6m" })
	}
	InLeaveWorld(t, "the trigger was edited, so no retry follows", func(t *testing.T, w *LeaveWorld) {
		w.Begin("", WithAllActions)
		w.Edit(t, "s", func(s *trigger.Subscription) { s.If.LabelsAll = []string{"agent"} })
		w.Report(t, w.First(), trigger.RunFailed, "")
		w.RequireLaunches("run_failed")
		require.Equal(t, "open, started, failed", w.ColumnAndComments(t))
	}, RetriesRuns(1))
}

func TestW17_AWaitingLaunchFollowsItsTrigger(t *testing.T) {
	comments := does(trigger.CardAction{Comment: "acted"})
	launches := func(bot string) func(*trigger.Subscription) {
		return func(s *trigger.Subscription) {
			s.BotID = bot
			s.Do = nil
		}
	}
	for name, c := range map[string]struct {
		was, is func(*trigger.Subscription)
		outcome trigger.Outcome
	}{
		"another bot":          {launches("bot"), launches("other"), trigger.OutcomeLaunched},
		"an action, not a bot": {launches("bot"), comments, trigger.OutcomeApplied},
		"a bot, not an action": {comments, launches("other"), trigger.OutcomeLaunched},
	} {
		InLeaveWorld(t, name, func(t *testing.T, w *LeaveWorld) {
			w.Bot(t, Tenant, "other")
			w.onReady("", c.was)
			w.Edit(t, "s", func(s *trigger.Subscription) { s.For = "2m" })
			w.StartAll(t)
			Pass(time.Minute)
			w.Move("ready")
			Pass(time.Minute)
			w.Edit(t, "s", c.is)
			Pass(90 * time.Second)
			require.Equal(t, map[string][]trigger.Outcome{"s": {c.outcome}}, w.outcomes(t))
			require.Equal(t, w.Subscription(t, "s").BotID, w.action(t, "|s").BotID)
		})
	}
}

func TestA3_AnAutomaticRetryIsNoRerun(t *testing.T) {
	InLeaveWorld(t, "the person's move stays", func(t *testing.T, w *LeaveWorld) {
		w.Begin("", WithAllActions)
		w.Move("review")
		Pass(time.Second)
		w.Report(t, w.First(), trigger.RunFailed, "")
		w.RequireLaunches("running")
		w.Report(t, w.First(), trigger.RunFailed, "")
		require.Equal(t, "review, started, started, failed", w.ColumnAndComments(t))
	}, RetriesRuns(1))
}
