package writeback_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// GitHub notifies subscribers of a new comment, and not of an edit.
func TestEachQuestionIsANewComment(t *testing.T) {
	w := newWorld(t, func(w *world) { w.hook.Comments = new(true) })
	require.NoError(t, w.store.Bots().Save(t.Context(), &trigger.Bot{TenantID: tenant, ID: "hubot~1", Revision: 1, BotSpec: trigger.BotSpec{Kind: trigger.BotPull}}))
	issue := w.repo.Open("mona", githubtest.IssueSpec{})
	l := w.launch(t, issue)
	l.State = trigger.StateRunning
	var heard []error
	w.gh.OnDelivery(func(d *githubtest.Delivery) {
		_, _, err := githubsync.ParseComment(w.hook.ID, d.Body)
		heard = append(heard, err)
	})
	step := func(n int, state trigger.RunState, text string) error {
		w.store.pass(time.Minute)
		ran(state, text)(l.Effect)
		l.Run.Steps = []trigger.RunStep{{N: n, State: state}}
		_, _, err := l.post(t)
		return err
	}
	require.NoError(t, step(1, trigger.RunGoing, ""))
	w.gh.LoseAnswer("issues/create-comment")
	require.Error(t, step(2, trigger.RunNeedsInput, "Which branch?"))
	require.NoError(t, step(2, trigger.RunNeedsInput, "Which branch?"))
	require.NoError(t, step(2, trigger.RunNeedsInput, "Main or dev?"))
	require.Len(t, issue.Comments(), 2, "a lost response and a reworded question add none")
	require.Contains(t, issue.Comments()[1].Text, "**hubot** needs input:\n\nMain or dev?\n\nTo answer, write a comment here.")
	require.NoError(t, step(4, trigger.RunNeedsInput, "Main or dev?"))
	require.NoError(t, step(5, trigger.RunGoing, ""))

	comments := issue.Comments()
	require.Len(t, comments, 3)
	require.Contains(t, comments[0].Text, "**hubot** is working on this.")
	for _, c := range comments[1:] {
		require.Contains(t, c.Text, "**hubot** asked:\n\nMain or dev?\n\nThis question is no longer open.")
	}
	w.gh.Wait()
	require.NotEmpty(t, heard)
	for _, err := range heard {
		require.ErrorIs(t, err, githubsync.ErrUnused, "a question does not answer itself")
	}
}
