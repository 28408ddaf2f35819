package outsiders

import (
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
)

var providers = map[string]func(*world) issue{"github": newGitHub, "gitea": newGitea, "linear": newLinear, "jira": newJira}

// deed is something that an outsider does.
type deed struct {
	// on lists the providers that allow it; all if it is empty.
	on   []string
	play func(*world)
	// direct is what becomes of the triggers that it fires, which leave outsiders unset.
	direct map[string]string
	// later is what becomes of later launches, with outsiders unset or hold.
	later string
}

// approve opens the outsider's issue, which a maintainer then labels.
func approve(w *world) {
	w.Open(eve, "todo")
	w.Label(mona, "agent")
}

var (
	withStatus  = []string{"gitea", "linear", "jira"}
	forges      = []string{"github", "gitea"}
	openToAll   = []string{"linear", "jira"}
	approvedRun = map[string]string{"labeled": launched}
)

var deeds = map[string]deed{
	"opens an issue":           {nil, func(w *world) { w.Open(eve, "todo") }, nil, unapproved},
	"sets a label in the form": {nil, func(w *world) { w.Open(eve, "todo", "agent") }, map[string]string{"labeled": unapproved}, unapproved},
	"sets a column in the form": {
		withStatus, func(w *world) { w.Open(eve, "ready") }, map[string]string{"moved": unapproved}, unapproved,
	},
	"does nothing after the approval": {nil, approve, approvedRun, launched},
	"edits before the approval": {nil, func(w *world) {
		w.Open(eve, "todo")
		w.Edit(eve, "Title", "Another body")
		w.Label(mona, "agent")
	}, approvedRun, launched},
	"edits the body after the approval": {nil, func(w *world) {
		approve(w)
		w.Edit(eve, "Title", "Another body")
	}, approvedRun, edited},
	"edits the title after the approval": {nil, func(w *world) {
		approve(w)
		w.Edit(eve, "Another title", "Body")
	}, approvedRun, edited},
	"writes a command": {nil, func(w *world) {
		w.Open(eve, "todo")
		w.Comment(eve, "/fix it")
	}, map[string]string{"commanded": "outsider_ignored"}, unapproved},
	"closes after the approval": {nil, func(w *world) {
		approve(w)
		w.Move(eve, "done")
	}, approvedRun, launched},
	"labels a member's issue": {openToAll, func(w *world) {
		w.Open(mona, "todo")
		w.Label(eve, "agent")
	}, map[string]string{"labeled": unapproved}, launched},
	"moves a member's issue": {openToAll, func(w *world) {
		w.Open(mona, "todo")
		w.Move(eve, "ready")
	}, map[string]string{"moved": unapproved}, launched},
	"edits a member's issue": {openToAll, func(w *world) {
		w.Open(mona, "todo")
		w.Edit(eve, "Title", "Another body")
	}, nil, edited},
}

// follower is an event that approves nothing.
type follower struct {
	name string
	// on lists the providers that have it; all if it is empty.
	on []string
	// fires has the fields of a trigger that it fires.
	fires string
	cause func(*world)
}

// acting returns the cause that applies an action to the card, by a custom event.
func acting(name, action string) func(*world) {
	return func(w *world) {
		w.trigger(name, `"on":{"board":"work","kinds":["ci.`+name+`"]},"outsiders":"hold","do":`+action)
		w.send("ci." + name)
		require.Equal(w.t, "applied", w.result(name), "an action is not held for the card's text")
	}
}

var followers = []follower{
	{"custom", nil, `"on":{"kinds":["ci.failed"]}`, func(w *world) { w.send("ci.failed") }},
	{"action-comment", nil, `"on":{"kinds":["card.commented"]},"when":"actor.kind == 'system'"`, acting("remark", `{"comment":"Failed"}`)},
	{"action-move", nil, `"on":{"board":"work","to":"review"}`, acting("push", `{"move":"review"}`)},
	// It follows the move, because a finished card has no timer.
	{"timer", nil, `"for":"1s","on":{"board":"work"},"when":"card.title != ''"`, func(*world) {}},
	{"mirror", nil, `"on":{"board":"mirror","to":"todo"}`, func(w *world) {
		w.post("projections", `{"name":"copy","from":"work","to":"mirror","columns":{"todo":"todo"}}`)
		acting("back", `{"move":"todo"}`)(w)
	}},
	{"new-card", nil, `"on":{"board":"mirror","to":"review"}`, acting("copy", `{"create":{"board":"mirror","column":"review","title":"${card.title}"}}`)},
	{"run", nil, `"on":{"kinds":["run.succeeded"]},"when":"event.effect.subscription == 'triage'"`, func(w *world) {
		w.trigger("triage", `"on":{"kinds":["ci.triage"]},"outsiders":"allow","bot":"agent","then":{"succeeded":{"add_labels":["triaged"]}}`)
		w.send("ci.triage")
	}},
	{"bot", nil, `"on":{"kinds":["card.labeled"],"actors":["planner[bot]"]}`, func(w *world) { w.Label(planner, "planned") }},
	{"spam", nil, `"on":{"kinds":["ci.spam"]}`, func(w *world) {
		w.Label(mona, "spam")
		w.Comment(mona, "This is spam.")
		w.send("ci.spam")
	}},
	{"why", nil, `"on":{"command":"triggerd"}`, func(w *world) { w.Comment(mona, "/triggerd why") }},
	{"pull-command", []string{"github", "gitea"}, `"on":{"command":"revise"}`, func(w *world) { w.issue.(forge).CommentOnPull(mona, "/revise") }},
	{"check", []string{"github"}, `"on":{"kinds":["github.check_run"]}`, func(w *world) {
		i := w.issue.(*gitHubIssue)
		i.do(func() { i.pull.Check(i.gh.App("ci", "", ""), "lint", "failure") })
	}},
	{"review", []string{"github"}, `"on":{"kinds":["github.review"]}`, func(w *world) {
		i := w.issue.(*gitHubIssue)
		i.do(func() { i.pull.Review("lisa", "changes_requested", "") })
	}},
	{"linked", forges, `"on":{"kinds":["pull_request.linked"]}`, func(w *world) { w.issue.(forge).OpenOtherPull(mona, 3) }},
	{"open-pulls", forges, `"when":"card.open_pull_requests > 2"`, func(w *world) { w.issue.(forge).OpenOtherPull(mona, 4) }},
	{"merge", []string{"github", "gitea", "linear"}, `"on":{"kinds":["pull_request.merged"]}`, func(w *world) { w.issue.(pulls).Merge() }},
}

func allows(on []string, provider string) bool { return len(on) == 0 || slices.Contains(on, provider) }

// Each provider, each thing that an outsider can do there, and each kind of event that can follow.
func TestW15_OutsidersOnEveryTracker(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for provider, newIssue := range providers {
		t.Run(provider, func(t *testing.T) {
			t.Parallel()
			var all sync.WaitGroup // beyond the limit of parallel tests, because each mostly waits for its timer
			for name, d := range deeds {
				if allows(d.on, provider) {
					all.Go(func() { t.Run("an outsider "+name, func(t *testing.T) { d.check(newWorld(t, newIssue), provider) }) })
				}
			}
			all.Wait()
		})
	}
}

func (d deed) check(w *world, provider string) {
	direct := map[string]string{"labeled": `"if":{"labels_all":["agent"]}`, "moved": `"on":{"board":"work","to":"ready"}`, "commanded": `"on":{"command":"fix"}`}
	for name, fires := range direct {
		w.trigger(name, `"bot":"agent",`+fires)
	}
	d.play(w)
	for name := range direct {
		if want, fired := d.direct[name]; fired {
			assert.Equal(w.t, want, w.result(name), name)
		} else {
			assert.Empty(w.t, w.rows(name), name)
		}
	}

	checkUndo(w)
	d.checkSweeps(w)

	if p, ok := w.issue.(pulls); ok {
		p.OpenPull()
	}
	possible := slices.DeleteFunc(slices.Clone(followers), func(f follower) bool { return !allows(f.on, provider) })
	for _, f := range possible {
		if f.name == "merge" { // it finishes the card, which ends a timer that has yet to fire
			for _, policy := range []string{"hold", "unset", "allow"} {
				w.result("timer-" + policy)
			}
		}
		w.trigger(f.name+"-hold", `"bot":"agent","outsiders":"hold",`+f.fires)
		w.trigger(f.name+"-unset", `"bot":"agent",`+f.fires)
		w.trigger(f.name+"-allow", `"bot":"agent","outsiders":"allow",`+f.fires)
		f.cause(w)
	}
	for _, f := range possible {
		assert.Equal(w.t, d.later, w.result(f.name+"-hold"), "%s, with hold", f.name)
		assert.Equal(w.t, d.later, w.result(f.name+"-unset"), "%s, unset", f.name)
		assert.Equal(w.t, launched, w.result(f.name+"-allow"), "%s, with allow", f.name)
	}

	w.Comment(mona, "/fix it")
	assert.Equal(w.t, launched, w.result("commanded"), "a maintainer's command")
	w.send("ci.failed")
	assert.Equal(w.t, launched, w.result("custom-hold"), "after a maintainer's command")
}
