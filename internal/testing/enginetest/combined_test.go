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
	return editBy(mona, tracker.Edit{Comment: &tracker.Comment{ID: id, Actor: mona, Body: id}})
}

// GitHub's "Close with comment" makes both changes at once.
func TestW16_AnAnswerDoesNotReopenAFinishedCard(t *testing.T) {
	finish := editBy(mona, tracker.Edit{Column: "done"})
	for name, c := range map[string]struct {
		changes []tracker.Changer
		batch   int
	}{
		"comment, then close":       {[]tracker.Changer{writes("no"), finish}, 0},
		"close, then comment":       {[]tracker.Changer{finish, writes("no")}, 0},
		"in consecutive batches":    {[]tracker.Changer{writes("no"), finish}, 1},
		"close first, in a backlog": {[]tracker.Changer{finish, writes("no")}, 1},
	} {
		inLeaveWorld(t, name, func(t *testing.T, w *leaveWorld) {
			stop := w.begins("", flow)
			w.say(t, w.first(), trigger.RunNeedsInput, "Which?")
			_, err := w.Runs.Report(t.Context(), tenant, w.first().ID, 0, &trigger.Report{State: trigger.RunSucceeded, KeepQuestion: true})
			require.NoError(t, err)
			w.are("running")
			stop()
			for _, change := range c.changes {
				w.change(t, tenant, "c1", change)
				pass(time.Second)
			}
			next := w.another(w.store)
			next.Tail.Batch = c.batch
			next.startAll(t)
			pass(time.Minute)
			require.Equal(t, "done, started, asks Which?, no, stopped", w.shows(t))
			require.Len(t, w.remote.launched, 1)
		})
	}
}

func TestA1_AnActionOnACardFullOfComments(t *testing.T) {
	inLeaveWorld(t, "the oldest comments make room", func(t *testing.T, w *leaveWorld) {
		for n := range tracker.CommentsMax {
			_, err := w.Board.AddTrackerComment(t.Context(), tenant, "c1", board.TrackerComment{Comment: tracker.Comment{ID: fmt.Sprint("k", n), Body: "old"}, Quiet: true})
			require.NoError(t, err)
		}
		w.begins("", flow)
		w.say(t, w.first(), trigger.RunNeedsInput, "Which?")
		require.Equal(t, "doing"+strings.Repeat(", old", tracker.CommentsMax-2)+", started, asks Which?", w.shows(t))
		events, err := w.store.EventListByCard(t.Context(), tenant, "c1", 1000, 10)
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
		inLeaveWorld(t, "a lost run reports that it has "+string(end), func(t *testing.T, w *leaveWorld) {
			w.begins("", flow)
			pass(10 * time.Minute)
			w.are("run_lost")
			w.say(t, w.first(), end, "")
			w.are("run_failed")
			require.Equal(t, "open, started, lost", w.shows(t))
		}, func(s *trigger.BotSpec) { s.SilentAfter = "6m" })
	}
	inLeaveWorld(t, "the trigger was edited, so no retry follows", func(t *testing.T, w *leaveWorld) {
		w.begins("", flow)
		w.edit(t, "s", func(s *trigger.Subscription) { s.If.LabelsAll = []string{"agent"} })
		w.say(t, w.first(), trigger.RunFailed, "")
		w.are("run_failed")
		require.Equal(t, "open, started, failed", w.shows(t))
	}, retriesRuns(1))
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
		inLeaveWorld(t, name, func(t *testing.T, w *leaveWorld) {
			w.bot(t, tenant, "other")
			w.onReady("", c.was)
			w.edit(t, "s", func(s *trigger.Subscription) { s.For = "2m" })
			w.startAll(t)
			pass(time.Minute)
			w.moves("ready")
			pass(time.Minute)
			w.edit(t, "s", c.is)
			pass(90 * time.Second)
			require.Equal(t, map[string][]trigger.Outcome{"s": {c.outcome}}, w.outcomes(t))
			require.Equal(t, w.subscription(t, "s").BotID, w.action(t, "|s").BotID)
		})
	}
}

func TestA3_AnAutomaticRetryIsNoRerun(t *testing.T) {
	inLeaveWorld(t, "the person's move stays", func(t *testing.T, w *leaveWorld) {
		w.begins("", flow)
		w.moves("review")
		pass(time.Second)
		w.say(t, w.first(), trigger.RunFailed, "")
		w.are("running")
		w.say(t, w.first(), trigger.RunFailed, "")
		require.Equal(t, "review, started, started, failed", w.shows(t))
	}, retriesRuns(1))
}
