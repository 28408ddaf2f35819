//go:build soak

package e2e_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/story"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TestSoakGiteaOutsiders has the real binary on MongoDB poll a real Gitea, with the triggers and the script of
// docs/bots.md.
func TestSoakGiteaOutsiders(t *testing.T) {
	t.Parallel()
	gitea := giteatest.StartGitea(t)
	g := startOnGitea(t, gitea, false, gitea.Token(t, giteatest.Robot, "write:issue", "read:repository", "read:organization"))
	s := g.story
	g.pollEvery(t, "1s")
	s.Run(t, "triggers", "create", "fix-ci", "--kind", "ci.failed", "--bot", "agent", "--outsiders", "hold")
	held := func(c *story.Card, launches int, reason trigger.Reason) {
		t.Helper()
		var all []api.Effect
		s.Await(t, c.Name+" to be held", func() bool {
			all = s.Launches(t, c)
			return len(all) == launches && all[0].State == trigger.StateHeld
		})
		require.Equal(t, reason, all[0].Reason)
	}

	t.Log("an outsider's form chooses the column")
	form := &story.Card{Name: g.repo.SubmitForm(t, giteatest.Outsider, "From the form", "status/"+story.Ready).Name()}
	s.AwaitColumn(t, form, story.Ready)
	held(form, 1, trigger.ReasonOutsider)
	s.Run(t, "events", "send", "ci.failed", "--card", form.Name)
	held(form, 2, trigger.ReasonOutsider)

	t.Log("a maintainer's label starts the script once")
	c, issue := g.Open(t, giteatest.Outsider, "Of an outsider")
	s.AwaitColumn(t, c, story.Todo)
	g.Move(t, c, story.Ready)
	s.AwaitQuestion(t, g.OnGitea, c)
	require.Len(t, s.Launches(t, c), 1)

	t.Log("a person moves the issue, and the run ends before the next poll")
	g.pollEvery(t, "1h")
	issue.Label(t, giteatest.Writer, "status/On hold")
	s.Run(t, "cards", "comment", c.Name, c.Reply())
	s.AwaitComment(t, c, "Ready for review: ")
	s.AwaitIdle(t, c)
	require.Equal(t, []string{"status/On hold"}, issue.State(t).Labels)
	g.pollEvery(t, "1s")
	s.AwaitColumn(t, c, "On hold")
	require.True(t, slices.ContainsFunc(s.Events(t, c), func(e trigger.Event) bool { return e.Moved() && e.Actor.ID == giteatest.Writer }))
	require.Len(t, s.Launches(t, c), 1)

	t.Log("the outsider edits the issue, and a check fails")
	issue.Edit(t, giteatest.Outsider, giteatest.Object{"body": "Another text"})
	s.Await(t, "the edit", func() bool { return s.Read(t, c).Body == "Another text" })
	s.Run(t, "events", "send", "ci.failed", "--card", c.Name)
	held(c, 2, trigger.ReasonOutsiderEdit)
	require.Equal(t, []string{"status/On hold"}, issue.State(t).Labels)
}
