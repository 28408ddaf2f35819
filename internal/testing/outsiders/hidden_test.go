package outsiders

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/tracker"
)

func (i *gitHubIssue) OpenOtherPull(by string, _ int) {
	i.do(func() { i.repo.OpenPull(by, githubtest.IssueSpec{Title: "Another fix", Body: "Fixes #1"}) })
}

func (i *giteaIssue) OpenOtherPull(by string, number int) {
	pull := i.pull(false)
	pull["id"] = number
	pull["number"] = number
	pull["user"] = giteaUser(by)
	i.send("pull_request", by, object{"action": "opened", "pull_request": pull})
}

func TestW15_AnOutsidersPullRequestStartsNoAgent(t *testing.T) {
	t.Parallel()
	for _, provider := range forges {
		t.Run(provider, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, providers[provider])
			const linked = `"on":{"board":"work","kinds":["pull_request.linked"]},`
			w.trigger("linked", linked+`"bot":"agent"`)
			w.trigger("counted", `"when":"card.open_pull_requests > 0","bot":"agent"`)
			w.trigger("move", linked+`"outsiders":"allow","do":{"move":"review"}`)
			w.trigger("moved", `"on":{"board":"work","to":"review"},"bot":"agent"`)
			w.Open(mona, "todo")

			w.issue.(forge).OpenOtherPull(eve, 2)
			require.Equal(t, unapproved, w.result("linked"))
			require.Equal(t, unapproved, w.result("moved"), "the action does not vouch for the outsider")
			require.Empty(t, w.rows("counted"))

			w.issue.(forge).OpenOtherPull(mona, 3)
			require.Equal(t, launched, w.result("linked"))
			require.Equal(t, launched, w.result("counted"))
		})
	}
}

// The maintainer's webhook overtakes the outsider's, and so reveals the outsider's changes.
func TestW15_ARevealedChangeIsNotTheSenders(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newGitHub)
	w.trigger("changed", `"on":{"kinds":["card.edited","card.moved"]},"outsiders":"hold","bot":"agent"`)
	w.Open(eve, "todo")
	w.delay(func() {
		w.Edit(eve, "Title", "Another body")
		w.Move(eve, "done")
	})
	w.Label(mona, "spam")
	require.Equal(t, "Another body", w.card().Body)
	require.Len(t, w.rows("changed"), 1, "the move has an event of its own, and the edit fires nothing")
	move := w.latest("changed").Event
	require.Equal(t, tracker.KindMoved, move.Kind)
	require.Empty(t, move.Actor.ID)
	require.Equal(t, unapproved, w.result("changed"))
}

func TestAReplacedLabelFiresBothKindsOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newGitHub)
	w.Open(eve, "todo", "urgent")
	w.trigger("removed", `"on":{"kinds":["card.unlabeled"]},"bot":"agent"`)
	w.trigger("either", `"on":{"kinds":["card.labeled","card.unlabeled"]},"bot":"agent"`)
	i := w.issue.(*gitHubIssue)
	late := w.delay(func() { i.do(func() { i.issue.Unlabel(mona, "urgent") }) })
	w.Label(mona, "later")
	late()
	require.Len(t, w.rows("either"), 1)
	require.Len(t, w.rows("removed"), 1)
	require.Equal(t, launched, w.result("removed"))
	require.Equal(t, tracker.KindUnlabeled, w.latest("removed").Event.Kind, "the bot gets the change that its trigger names")
}
