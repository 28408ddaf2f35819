package rules

import (
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/web/gallery"
	"github.com/triggerd/triggerd/pkg/tracker"
)

const pullGuide = "docs/pull-request-rules.md"

// exampleRules take their files from the manual and the gallery.
var exampleRules = []rule{
	{67, "the guide's label follows the changed paths", pulls, "", func(w *world) {
		w.save(manual.Example(w.t, pullGuide, "name: label-docs"))
		labelFollowsPaths(w)
	}},

	{68, "the template's label follows the changed paths", pulls, "", func(w *world) {
		w.saveTemplate("label-paths")
		labelFollowsPaths(w)
	}},

	{69, "an approval adds a label, and so does the size once a draft is ready", pulls, "", func(w *world) {
		w.save(manual.Example(w.t, pullGuide, "name: large"))
		w.propose(eve, "At the limit", manyPaths(500)...).is("todo")
		c := w.draft("Rewrite")
		c.issue.ForcePush(eve, manyPaths(501)...)
		c.onGitHub(tracker.KindApproved, func() { c.issue.Review(ann, "approved", "") })
		c.is("todo +approved")
		c.issue.SetDraft(eve, false)
		c.reaches("todo +approved +large")
	}},

	{70, "the guide warns and closes a quiet pull request", pulls, "", func(w *world) {
		w.addDropped()
		w.save(manual.Example(w.t, pullGuide, "name: warn-quiet"))
		quietPullIsClosed(w, "No activity for 30 days.")
	}},

	{71, "the template warns and closes a quiet pull request", pulls, "", func(w *world) {
		w.addDropped()
		w.saveTemplate("stale-pulls")
		pinned := w.propose(eve, "Pinned").label(mona, "pinned")
		quietPullIsClosed(w, "Inactive for 30 days. Push or reply within a week to keep it open.")
		pinned.is("todo +pinned")
	}},

	{72, "the guide locks finished issues and pull requests with a comment", pulls, "", func(w *world) {
		w.save(manual.Example(w.t, pullGuide, "name: lock-old"))
		open := w.open("Open")
		closed := w.open("Closed").close(eve)
		merged := w.propose(eve, "Merged")
		merged.onGitHub(tracker.KindMoved, func() { merged.issue.Merge(mona) })
		closed.isUnlocked()
		w.shorten(time.Second)
		closed.lockedAs("resolved").wasTold("Please open a new issue.")
		merged.lockedAs("resolved").wasTold("Please open a new issue.")
		open.isUnlocked()
	}},

	{73, "the template locks only closed issues", pulls, "", func(w *world) {
		w.saveTemplate("lock")
		open := w.open("Open")
		pull := w.propose(eve, "Withdrawn").close(eve)
		w.shorten(time.Second)
		w.open("Closed").close(eve).lockedAs("resolved").wasTold()
		open.isUnlocked()
		pull.isUnlocked()
	}},

	{74, "two labels ask one question", onlyIssues, "", func(w *world) {
		w.save(manual.Example(w.t, "docs/actions.md", "name: ask-version"))
		c := w.open("Crash")
		c.issue.Label(mona, "windows", "macos")
		c.reaches("todo +asked +macos +windows").wasTold("Which version?")
	}},

	{92, "the guide labels Dependabot's pull request", pulls, "", func(w *world) {
		w.save(manual.Example(w.t, pullGuide, "name: dependencies"))
		w.propose("dependabot[bot]", "Bump yaml").is("todo +dependencies")
		w.propose(ann, "Feature").is("todo")
	}},

	{93, "a rule for pushes skips Dependabot by the author", pulls, `
triggers:
  - name: review
    on: {board: work, cards: pull_requests, kinds: [pull_request.pushed]}
    when: card.author != "dependabot[bot]"
    do: {add_labels: [review]}`, func(w *world) {
		w.propose("dependabot[bot]", "Bump yaml").awaitPush().is("todo")
		w.propose("renovate[bot]", "Update yaml").awaitPush().is("todo +review")
	}},

	{94, "the guide closes a duplicate", onlyIssues, "", func(w *world) {
		w.addDropped()
		w.save(manual.Example(w.t, "docs/tracker-rules.md", "name: reject"))
		c := w.open("Crash").label(mona, "duplicate").is("dropped +duplicate")
		c.wasTold("@eve, we are closing this issue.")
		require.Equal(w.t, "not_planned", c.issue.StateReason())
	}},

	{95, "the guide closes an issue without a response", onlyIssues, "", func(w *world) {
		w.addDropped()
		w.saveTemplate("needs-info")
		other := w.open("Hang")
		c := w.open("Crash").label(mona, "needs info").is("todo +needs info")
		w.shorten(time.Second)
		c.reaches("dropped +needs info")
		require.Equal(w.t, "not_planned", c.issue.StateReason())
		other.is("todo")
	}},

	{96, "the guide removes the stale label after an outsider's reply", onlyIssues, "", func(w *world) {
		w.save(manual.Example(w.t, "docs/time.md", "name: clear"))
		w.open("Crash", "stale").is("todo +stale").comment(eve, "Still a problem").is("todo")
	}},
}

// saveTemplate saves a template of the gallery for the board work.
func (w *world) saveTemplate(name string) {
	w.t.Helper()
	w.save(strings.ReplaceAll(gallery.Named(name).File, "board: team", "board: work"))
}

// addDropped gives the board work and its connection the column for abandoned work, as `connect` does.
func (w *world) addDropped() {
	w.t.Helper()
	w.apply(strings.Replace(boards, "terminal: true}", "terminal: true}, {id: dropped, terminal: true}", 1))
	w.apply(strings.Replace(w.connectionFile, "closed: done", "closed: done, not_planned: dropped", 1))
}

func labelFollowsPaths(w *world) {
	c := w.propose(eve, "Guide", "docs/api/guide.txt", "main.go").awaitPush().is("todo +docs")
	c.push("main.go", "web/docs/page.md").is("todo")
	c.push("docs/.pages").is("todo +docs")
}

func quietPullIsClosed(w *world, warning string) {
	issue := w.open("Crash")
	draft := w.draft("Draft")
	c := w.propose(eve, "Quiet").label(mona, "stale").is("todo +stale")
	c.issue.Push(eve)
	c.reaches("todo")
	w.shorten(time.Second)
	c.reaches("dropped +stale").wasTold(warning)
	issue.is("todo")
	draft.is("todo")
}
