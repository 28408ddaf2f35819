package pages_test

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// GitHub's pace makes this sweep last for many minutes.
func TestAnOpenBoardShowsASweepAndPausesIt(t *testing.T) {
	t.Parallel()
	const issues = 100
	gh := githubtest.New(t)
	gh.Repo("octo/hello").Fill(issues, func(int) githubtest.IssueSpec { return githubtest.IssueSpec{Title: "The bell is silent"} })
	s := &support{site: startAt(t, freeport.Address(t), "--in-memory", "--bot-networks", "127.0.0.0/8")}
	admin := s.api(t)
	get := func(into any, path ...string) {
		_, err := admin.Get(t.Context(), client.Path(append([]string{"tenants", "home"}, path...)...), nil, into)
		require.NoError(t, err)
	}
	require.NoError(t, admin.Create(t.Context(), client.Path("tenants"), json.RawMessage(`{"id": "home", "name": "Home"}`), nil))
	s.create(t, "boards", `{"name": "work", "columns": [{"id": "todo", "name": "Backlog"}, {"id": "done", "name": "Done", "terminal": true}]}`)
	s.create(t, "hooks", `{"name": "github", "provider": "github", "board": "work", "columns": {"open": "todo", "closed": "done"},
		"repositories": ["octo/hello"], "server": "`+gh.URL+`", "token": "`+githubtest.Token+`"}`)
	s.create(t, "subscriptions", `{"name": "sweep", "title": "Close old issues", "on": {"board": "work", "schedule": "0 0 29 2 *"},
		"outsiders": "allow", "do": {"move": "done", "comment": "Closing."}}`)
	wait.Until(t, "the import", func() bool {
		var matching struct{ Total int }
		get(&matching, "subscriptions", "sweep", "cards")
		return matching.Total == issues
	})
	p := s.open(t, "/w/home/boards/work")
	p.See(".live", "Live")
	p.Count(0, ".sweep")

	require.NoError(t, admin.Create(t.Context(), client.Path("tenants", "home", "subscriptions", "sweep", "run"), api.RunBody{All: true}, nil))
	p.See(".sweep", "Close old issues is running")
	p.See(".sweep", "of 100 cards")
	p.CheckAccessibleInEachLook()
	p.Click(".sweep button", "Pause")
	p.See("#say", "Paused Close old issues")
	p.At("/w/home/boards/work")
	p.Count(0, ".sweep")
	var sweep api.Subscription
	get(&sweep, "subscriptions", "sweep")
	require.True(t, sweep.Paused)

	p.Go(s.URL + "/w/home/overview")
	p.Click("button", "Resume")
	p.See(".sweep", "Close old issues is running")
	p.See("#day td", "to Done")
	p.Gone("#processed", "All changes are processed")
	p.CheckAccessibleInEachLook()
}
