package writeback_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// The webhook is lost, and the next poll is minutes away.
func TestAnOldUnseenMoveWins(t *testing.T) {
	var p *githubtest.Project
	w := newWorld(t, onProject(&p))
	w.learn(t)
	issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	p.Move("mona", issue, "Todo")
	w.gh.Wait()
	w.gh.Hold()
	w.store.pass(5 * time.Second)
	p.Move("mona", issue, "Done")
	w.store.pass(3 * time.Minute)
	w.here(t, issue, tracker.KindMoved, func(card *tracker.Card) { card.ColumnID = "ready" })
	w.writeAll(t)
	require.Equal(t, "Done", p.Status(issue))
}

func TestAWorkflowAfterAnUnseenClosingWins(t *testing.T) {
	var p *githubtest.Project
	w := newWorld(t, onProject(&p))
	w.learn(t)
	issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	p.Move("mona", issue, "Todo")
	w.gh.Wait()
	w.gh.Hold()
	w.store.pass(10 * time.Second)
	issue.Close("mona")
	w.store.pass(2 * time.Second)
	p.Move("github-project-automation[bot]", issue, "Done")
	w.move(t, issue, "ready")
	w.writeAll(t)
	require.Equal(t, "Done", p.Status(issue))
	w.gh.Release()
	require.Equal(t, "done", w.card(t, issue).ColumnID)
}

func TestOurOwnClosingIsNoPersons(t *testing.T) {
	w := newWorld(t)
	issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	w.move(t, issue, "done")
	w.gh.LoseAnswer("issues/update")
	w.gh.Hold()
	_, err := w.write(t, &w.claim(t)[0])
	require.Error(t, err)
	require.True(t, issue.Closed())
	w.move(t, issue, "todo")
	w.store.pass(window.Request)
	w.writeAll(t)
	require.False(t, issue.Closed())
}

func TestAnUnseenReopeningWins(t *testing.T) {
	w := newWorld(t)
	issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	w.gh.Wait()
	w.gh.Hold()
	w.store.pass(5 * time.Second)
	issue.Close("mona")
	w.store.pass(5 * time.Second)
	issue.Reopen("mona")
	w.move(t, issue, "done")
	w.writeAll(t)
	require.False(t, issue.Closed())
	w.gh.Release()
	require.Equal(t, "todo", w.card(t, issue).ColumnID)

	w.move(t, issue, "done")
	w.writeAll(t)
	require.True(t, issue.Closed(), "the reopening has been seen")
}
