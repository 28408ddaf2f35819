package pages_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

const upcomingPolicy = `
boards:
  - {name: work, columns: [{id: todo}, {id: done, name: Done, terminal: true}]}
connections:
  - {name: gitea, provider: gitea, server: %q, repositories: [%s], board: work, columns: {open: todo, closed: done}, comments: true, secret: {env: SECRET}, token: {env: TOKEN}}
triggers:
  - {name: warn-questions, on: {board: work}, if: {labels_all: [question], labels_none: [Stale]}, idle: 2d, do: {add_labels: [Stale], comment: Quiet}}
  - {name: warn, on: {board: work}, if: {labels_none: [Stale, question]}, idle: 16d, do: {add_labels: [Stale], comment: Quiet}}
  - {name: close, on: {board: work}, if: {labels_all: [Stale]}, idle: 5d, do: {move: done}}
  - {name: lock, on: {board: work, to: done}, for: 9d, do: {lock: true}}
`

func TestNextWeeksClosingsAreThreeClicksAway(t *testing.T) {
	t.Parallel()
	const markup = "<img src=x> breaks the preview"
	s := startAt(t, freeport.Address(t), "--in-memory", "--bot-networks", "127.0.0.0/8")
	repo := giteatest.StandIn(t, time.Now).Repo(t)
	for _, title := range []string{"Crash on start", markup} { // these close in seven days
		repo.Open(t, giteatest.Owner, title).Label(t, giteatest.Owner, "question")
	}
	for n := range 9 {
		repo.Open(t, giteatest.Owner, fmt.Sprintf("Dark mode, part %d", n+1))
	}
	token := api.ApplySecret{Env: "TOKEN", Text: repo.Token(t, giteatest.Owner, giteatest.Scopes...)}
	file := api.ApplyBody{File: fmt.Sprintf(upcomingPolicy, repo.URL, repo.Name), Secrets: []api.ApplySecret{token, {Env: "SECRET", Text: "the-secret-of-a-test-0123456789"}}}
	require.NoError(t, s.api(t).Post(t.Context(), client.Path("apply"), file, nil))
	wait.Until(t, "the import", func() bool {
		var got plan.Plan
		require.NoError(t, s.api(t).Post(t.Context(), client.Path("tenants", "home", "plan"), plan.Request{}, &got))
		return len(got.Incomplete) == 0 && len(got.Cards) == 11
	})

	p := s.open(t, "/w/home/boards/work")
	p.Click(".top nav a", "Upcoming")
	p.See("#summary", "11 cards change, 11 issues close")
	p.CheckAccessibleInEachLook()
	p.CheckWidth()
	for _, look := range []browser.Look{browser.Dark, browser.Phone, browser.Light} {
		p.Look(look)
		keepPicture(t, p, "upcoming-"+look.Name)
	}
	p.Click(".filter a", "Closes")
	p.See(".filter [aria-current]", "Closes")
	p.Click(".filter a", "Next week")
	p.Count(2, "tbody tr")
	p.See("tbody a", markup)
	p.CheckAccessible()

	p.Click("tbody a", "Crash on start")
	p.See(".next-steps li", "Closes by close")
	p.CheckAccessibleInEachLook()
	keepPicture(t, p, "upcoming-card")

	p.Go(s.URL + "/w/home/triggers/warn")
	p.Click("#cards button", "And 1 more card")
	p.Count(9, "#cards li")
	p.Go(s.URL + "/w/home/templates/stale")
	p.See("form p", "In 90 days: 11 cards change")
}
