package api

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func requireMinimal(t *testing.T, spec *trigger.HookSpec) {
	t.Helper()
	require.Equal(t, &trigger.HookSpec{
		Provider: spec.Provider, Server: spec.Server, Repositories: spec.Repositories, BoardID: spec.BoardID, Columns: spec.Columns,
		Comments: new(true), Commands: new(false), Blockers: new(false), PullRequests: true,
	}, spec)
}

func TestMinimalConnections(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	gh := githubtest.New(t)
	gh.Repo("octo/hello")
	repo := giteatest.StandIn(t, time.Now).Repo(t)
	labels := repo.Labels(t)
	token := repo.Token(t, giteatest.Owner, giteatest.Scopes...)
	gitea, err := json.Marshal(TrackerBody{Provider: "gitea", Follow: []string{repo.Page()}, Token: token, Board: "work", PullRequests: true, Minimal: true})
	require.NoError(t, err)
	for range 2 {
		made := b.connectTo(t, editor, ConnectBody{Follow: []string{gh.URL + "/octo/hello"}, Token: githubtest.Token, PullRequests: true, Minimal: true})
		requireMinimal(t, &made.Hook.HookSpec)
		made = body[Connected](t, b.ask(t, editor, "POST", "acme/connect", string(gitea), ""), 200)
		requireMinimal(t, &made.Hook.HookSpec)
	}
	require.Equal(t, labels, repo.Labels(t))
}
