// Package providertest is the conformance suite for trackers. It runs a replica against a stand-in, and
// checks that lost, repeated and reordered webhooks fire each trigger once, for issues and for pull requests (Run).
// Publishing checks what the runner needs of a forge. The package's own tests play blockers, faults, comments and
// order on Gitea, GitHub and Linear, in virtual time (onEachTracker).
package providertest

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Secret signs the stand-in's webhooks.
const Secret = "conformance-secret-0123456789abcdef" //nolint:gosec // for stand-ins only

// The statuses that a stand-in has, in this order. A new issue is in Backlog, or has no status.
const (
	Backlog = "Backlog"
	Ready   = "Ready"
	Review  = "Review"
)

// Subject is a stand-in for a tracker, with one repository that has no issues.
type Subject struct {
	// Spec needs the provider, the server, and what the hook follows. The suite sets the rest.
	Spec trigger.HookSpec
	// Token is empty if the provider only receives webhooks.
	Token string
	// CommentsNeedCard is set if a comment is lost when it arrives before any other webhook of its issue.
	CommentsNeedCard bool
	// Person is the login that makes the changes, if the history of a new issue names it.
	Person string
	// Open opens an issue. One trusted person makes all changes. The stand-in's clock must not be behind.
	Open func(title string) Issue
	// Webhooks returns the webhooks since its previous call, in order, without sending them.
	Webhooks func() []Webhook
}

// Issue is an issue of a stand-in. It needs the labels "agent" and "seen" to exist.
type Issue interface {
	Label(name string)
	Move(status string)
	Comment(text string)
	// State is only called if there is a token.
	State() State
}

// State is what an issue has, without a label that stands for its status.
type State struct {
	Status           string
	Labels, Comments []string
}

// Webhook is a signed request.
type Webhook struct {
	Header http.Header
	Body   []byte
}

// Run runs the suite. Each of its tests gets a new Subject.
func Run(t *testing.T, newSubject func(*testing.T) Subject) {
	t.Helper()
	tier.Slow(t)
	const writing = "changes are written back once"
	for name, test := range map[string]func(*world){
		"each trigger fires once":        (*world).firesOnce,
		"the API hangs":                  (*world).hangs,
		writing:                          (*world).writesBack,
		"bad deliveries are rejected":    (*world).rejects,
		"blockers, merges and deletions": (*world).relates,
		"a person's unseen move wins":    (*world).yields,
		"a due date follows the issue":   (*world).followsDue,
		"planning follows the issue":     (*world).followsPlanning,
		"an older card is completed":     (*world).completesPlanning,
		"giving up is not finishing":     (*world).givesUp,
		"variables have values":          (*world).suppliesVariables,
		"events have their payloads":     (*world).carriesPayloads,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(newWorld(t, newSubject(t), name == writing))
		})
	}
	for name, lost := range map[string]bool{"pull requests by webhooks": false, "pull requests by polling": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			followsPulls(t, newSubject(t), lost)
		})
	}
	t.Run("create.issue opens one issue", func(t *testing.T) {
		t.Parallel()
		OpensIssuesOnce(t, newSubject(t))
	})
	t.Run("an import counts each issue once", func(t *testing.T) {
		t.Parallel()
		imports(t, newSubject(t))
	})
}

// imports connects right after an issue has changed, so that the first poll may list it, too.
func imports(t *testing.T, s Subject) {
	t.Helper()
	if s.Token == "" {
		return
	}
	if related, ok := s.Open("earlier").(Related); ok {
		related.Merge("https://github.com/octo/hello/pull/1")
	}
	w := newWorld(t, s, false)
	w.await(func() bool { return !w.state(trigger.HookFollowID(hookID)).Follow.Import.EndedAt.IsZero() })
	require.Equal(t, 1, w.state(trigger.HookFollowID(hookID)).Follow.Import.Done)
}

// The steps of an issue's story. Each but the first fires the trigger with its name.
var steps = []string{"opened", "labeled", "moved", "commented"}

// play opens an issue, changes it, and returns the webhooks of each step.
func (w *world) play(title string) (issue Issue, webhooks [][]Webhook) {
	for _, step := range []func(){
		func() { issue = w.Open(title) }, func() { issue.Label("agent") }, func() { issue.Move(Ready) }, func() { issue.Comment("/fix it") },
	} {
		step()
		webhooks = append(webhooks, w.Webhooks())
	}
	return issue, webhooks
}

// once adds what the story of an issue fires to want.
func once(want map[string]int, title string) map[string]int {
	for _, step := range steps[1:] {
		want[title+": "+step]++
	}
	return want
}

func (w *world) firesOnce() {
	orders := [][]int{
		{0, 1, 2, 3},
		// repeated
		{0, 0, 1, 1, 2, 2, 3, 3},
		{0, 1, 2, 3, 0, 1, 2, 3},
		// reordered
		{3, 2, 1, 0},
		{3, 1, 2},
		{1, 0, 3, 2},
		{2, 0, 1, 3},
		{0, 3, 1, 2},
		{0, 2, 1, 3, 2, 1},
		// lost
		{1, 2, 3},
		{0, 2, 3},
		{0, 1, 3},
		{0, 1, 2},
		{0},
		{},
	}
	all, delivered := make(map[string]int), make(map[string]int)
	for _, order := range orders {
		title := fmt.Sprint(order)
		_, webhooks := w.play(title)
		for i, step := range order {
			w.send(webhooks[step]...)
			if step > 0 && (i > 0 || steps[step] != "commented" || !w.CommentsNeedCard) {
				delivered[title+": "+steps[step]] = 1
			}
		}
		once(all, title)
	}
	fired := w.fired()
	require.Subset(w.t, fired, delivered, "by webhooks alone")
	require.Subset(w.t, all, fired, "nothing fires twice")
	if w.Token != "" {
		w.poll(all)
	}
	for _, e := range w.Events(w.t) {
		if e.Kind == tracker.KindLabeled || e.Kind == tracker.KindMoved || e.Kind == tracker.KindCommented {
			require.NotZero(w.t, e.OccurredAt, "the storm guard needs the time of %s on the tracker", e.Kind)
		}
	}
}

// hangs holds every request to the tracker. A handler that waited for one would never respond.
func (w *world) hangs() {
	release := w.api.Hold()
	defer release()
	_, webhooks := w.play("hanging")
	w.send(slices.Concat(webhooks...)...)
	release()
	require.Equal(w.t, once(map[string]int{}, "hanging"), w.fired())
}

func (w *world) writesBack() {
	if w.Token == "" {
		return
	}
	w.subscribe("act", trigger.SubscriptionSpec{
		On: trigger.EventFilter{Command: "fix"},
		Do: &trigger.CardAction{Move: "review", AddLabels: []string{"seen"}, RemoveLabels: []string{"agent"}, Comment: "Done, @someone"},
	})
	issue, webhooks := w.play("echo")
	for _, step := range webhooks {
		w.send(step...)
		w.fired()
	}
	want := once(map[string]int{"echo: act": 1}, "echo")
	require.Equal(w.t, want, w.fired())
	state := issue.State()
	require.Equal(w.t, Review, state.Status)
	require.Equal(w.t, []string{"seen"}, state.Labels)
	posted := func(text string) int {
		return len(slices.DeleteFunc(issue.State().Comments, func(c string) bool { return !strings.Contains(c, text) }))
	}
	require.Equal(w.t, 1, posted("commented:\n\nDone, @someone"), "the action's comment, as it was written")
	require.Equal(w.t, 1, posted("Trigger: `moved`"), "the progress of a launch")

	kinds, echoes := w.Kinds(w.t), w.Webhooks()
	slices.Reverse(echoes)
	w.send(slices.Concat(echoes, slices.Concat(webhooks...))...)
	require.Equal(w.t, want, w.fired(), "echoes fire nothing")
	w.poll(want)
	require.Equal(w.t, kinds, w.Kinds(w.t), "echoes change nothing")
	require.Equal(w.t, state, issue.State())
}

func (w *world) rejects() {
	w.Open("rejected")
	good := w.Webhooks()[0]
	require.Equal(w.t, http.StatusUnauthorized, w.post(Webhook{good.Header, append(slices.Clone(good.Body), ' ')}))
	require.Equal(w.t, http.StatusRequestEntityTooLarge, w.announce(good.Header, 1<<30))
	require.Empty(w.t, w.Events(w.t))
	w.await(func() bool {
		listed := w.state(trigger.HookDeliveriesID(hookID)).Deliveries
		return len(listed) == 2 && listed[0].Status == trigger.DeliveryRefused && listed[1].BadSignature
	})
}
