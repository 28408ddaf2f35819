package providertest

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/lineartest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// newLinearWorld returns a giteaWorld without a repository, for its control of polls.
func newLinearWorld(t *testing.T) (*lineartest.Server, giteaWorld) {
	t.Helper()
	s := lineartest.New(t)
	s.Age = time.Hour
	spec := trigger.HookSpec{Provider: "linear", Server: s.URL, Repositories: []string{"ENG"}, Blockers: new(true), LinkPullRequests: true}
	return s, giteaWorld{world: newWorld(t, Subject{Spec: spec, Token: lineartest.Token}, false)}
}

func TestLinearLosesNothingToAFailingPart(t *testing.T) {
	t.Parallel()
	for _, field := range []string{"history", "comments", "inverseRelations", "attachments"} {
		t.Run(field, func(t *testing.T) {
			t.Parallel()
			s, w := newLinearWorld(t)
			bad, good := s.Open("ENG", "bad"), s.Open("ENG", "good")
			bad.Label("seen")
			w.pollOnce()
			bad.Break(field)
			bad.Label("agent")
			bad.Move(Ready)
			bad.Comment("/fix it")
			bad.Attach("https://github.com/octo/hello/pull/1", "closes", "merged")
			good.Label("agent")
			w.pollOnce()
			require.Contains(t, w.pollOnce(), "ENG-1")
			require.Subset(t, w.fired(), map[string]int{"good: labeled": 1, "bad: labeled": 1, "bad: moved": 1})

			w.forget()
			bad.Break("")
			require.Empty(t, w.pollOnce())
			require.Equal(t, once(map[string]int{"good: labeled": 1}, "bad"), w.fired())
			require.Contains(t, w.Kinds(t), tracker.KindMerged)
		})
	}
}

func TestLinearsEchoOfAReplacedLabelChangesNothing(t *testing.T) {
	t.Parallel()
	s, w := newLinearWorld(t)
	deliver := func() {
		s.Flush(Secret, func(header http.Header, body []byte) { w.send(Webhook{header, body}) })
		w.fired()
	}
	issue := s.Open("ENG", "one")
	issue.Label("working")
	deliver()
	w.edit("one", tracker.Edit{AddLabels: []string{"agent-failed"}})
	w.fired()
	_, _, labels, _ := issue.Fields()
	require.Equal(t, []string{"agent-failed"}, labels)
	deliver()
	w.pollOnce()
	w.edit("one", tracker.Edit{Title: new("one, relayed")})
	events := w.Events(t)
	require.Equal(t, labels, events[len(events)-1].After.Labels)
	require.Equal(t, []tracker.Kind{tracker.KindLabeled, tracker.KindUnlabeled, tracker.KindEdited}, w.Kinds(t)[len(events)-3:])
	require.Equal(t, tracker.ActorBot, events[len(events)-2].Actor.Kind)
}

func TestAnAssigneeThatLinearReplacesIsNoActivity(t *testing.T) {
	t.Parallel()
	s, w := newLinearWorld(t)
	deliver := func() {
		s.Flush(Secret, func(header http.Header, body []byte) { w.send(Webhook{header, body}) })
		w.fired()
	}
	s.Open("ENG", "one").Assign("alice")
	deliver()
	w.subscribe("hand-over", trigger.SubscriptionSpec{If: trigger.Conditions{LabelsAll: []string{"seen"}}, Do: &trigger.CardAction{Assign: []string{"bob"}}})
	w.edit("one", tracker.Edit{AddLabels: []string{"seen"}})
	w.fired()
	deliver()
	w.pollOnce()
	w.edit("one", tracker.Edit{Title: new("one, relayed")})
	events := w.Events(t)
	require.Equal(t, []string{"bob"}, events[len(events)-1].After.Assignees)
	require.Equal(t, []tracker.Kind{tracker.KindAssigned, tracker.KindUnassigned, tracker.KindEdited}, w.Kinds(t)[len(events)-3:])
	require.False(t, events[len(events)-2].IsActivity())
}
