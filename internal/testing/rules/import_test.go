package rules

import (
	"testing"
	"time"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestAPullRequestFromBeforeTheConnectionFiresNothing(t *testing.T) {
	t.Parallel()
	w := newSite(t, boardmem.New(), polling).newWorld(t, "home", local)
	w.apply(`
triggers:
  - {name: linked, on: {board: work, kinds: [pull_request.linked]}, do: {add_labels: [linked]}}
  - {name: counted, on: {board: work}, when: card.open_pull_requests > 0, do: {add_labels: [counted]}}`)
	gh := w.newGitHub()
	w.repo.Open(eve, githubtest.IssueSpec{Title: "Old"})
	w.repo.OpenPull(ann, githubtest.IssueSpec{Body: "Fixes #1"})
	w.pass(time.Second) // GitHub's times are in seconds
	w.connect(gh, polling)
	defer w.disconnect()

	c := w.open("New")
	c.fix(ann, tracker.KindPullLinked)
	c.is("todo +counted +linked")
	w.find("work", "Old").is("todo")
}
