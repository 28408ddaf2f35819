package api

import (
	"context"
	"encoding/json"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/connection"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestConnectTracker(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	gitea := giteatest.StandIn(t, time.Now)
	repo, other := gitea.Repo(t), gitea.Repo(t)
	token := gitea.Token(t, giteatest.Owner, giteatest.Scopes...)
	b.Hidden = append(b.Hidden, token)
	text := func(in TrackerBody) string {
		text, err := json.Marshal(in)
		require.NoError(t, err)
		return string(text)
	}
	connect := func(in TrackerBody) Connected {
		return body[Connected](t, b.ask(t, editor, "POST", "acme/connect", text(in), ""), 200)
	}

	for _, c := range []struct {
		field string
		in    TrackerBody
	}{
		{"body.provider", TrackerBody{Provider: "github", Follow: []string{"octo/hello"}}},
		{"body.follow", TrackerBody{Provider: "gitea", Token: token}},
		{"body.follow[0]", TrackerBody{Provider: "gitea", Follow: []string{gitea.URL + "/octo"}}},
		{"body.server", TrackerBody{Provider: "gitea", Follow: []string{repo.Name}}},
		{"body.token", TrackerBody{Provider: "gitea", Follow: []string{repo.Page()}, Token: "mistyped"}},
		{"body.follow", TrackerBody{Provider: "gitea", Follow: []string{repo.Page() + "x"}, Token: token}},
		{"body.columns", TrackerBody{Provider: "gitea", Follow: []string{repo.Page()}, Columns: []string{"Only"}}},
	} {
		c.in.Board = "work"
		requireRefused(t, b.ask(t, editor, "POST", "acme/connect", text(c.in), ""), 422, c.field)
		_, err := b.Mem.Boards().Get(t.Context(), "acme", "work")
		require.Error(t, err, "nothing is created")
	}

	made := connect(TrackerBody{Provider: "Gitea", Follow: []string{repo.Page()}, Token: token + "\n", Board: "work"})
	require.Equal(t, trigger.HookSpec{
		Provider: "gitea", BoardID: "work", Columns: trigger.HookColumns{Open: "backlog", Closed: "done", NotPlanned: "dropped"}, Server: gitea.URL, Repositories: []string{repo.Name},
		Comments: new(true), Commands: new(true), Blockers: new(true), LinkPullRequests: true, StatusLabels: "status",
	}, made.Hook.HookSpec)
	require.Equal(t, []string{"repositories ok", "permissions ok", "webhook ok", "project ok", "deliveries waits", "import waits"}, states(made.Steps))
	require.Len(t, repo.Labels(t), 4)
	stored, err := b.Mem.Hooks().Get(t.Context(), "acme", "gitea")
	require.NoError(t, err)
	require.Empty(t, stored.Token, "an older replica would send it to GitHub's API")
	require.NotEmpty(t, stored.Credential)

	again := connect(TrackerBody{Provider: "gitea", Follow: []string{repo.Page()}})
	require.Equal(t, made.Hook.Revision, again.Hook.Revision)
	require.Equal(t, states(made.Steps), states(again.Steps))
	adds := TrackerBody{Provider: "gitea", Follow: []string{other.Name}, Board: "work"}
	requireRefused(t, b.ask(t, editor, "POST", "acme/connect", text(adds), ""), 422, "body.token")
	require.Empty(t, other.Labels(t), "the stored token is not used for it")
	adds.Token = token
	more := connect(adds)
	require.Equal(t, []string{repo.Name, other.Name}, more.Hook.Repositories)
	require.Len(t, other.Labels(t), 4)

	for _, board := range []string{"work", ""} {
		other.Rename(t)
		renamed := connect(TrackerBody{Provider: "gitea", Follow: []string{other.Page()}, Board: board, Token: token})
		require.Equal(t, made.Hook.Name, renamed.Hook.Name)
		require.Equal(t, []string{repo.Name, other.Name}, renamed.Hook.Repositories)
		require.NotContains(t, states(renamed.Steps), "repositories failed")
	}

	// The stored token goes to no other server, and GitHub gets a hook of its own.
	elsewhere := giteatest.StandIn(t, time.Now).Repo(t)
	requireRefused(t, b.ask(t, editor, "POST", "acme/connect", text(TrackerBody{Provider: "gitea", Server: elsewhere.URL, Board: "work"}), ""), 422, "body.server")
	requireRefused(t, b.ask(t, editor, "POST", "acme/connect", text(TrackerBody{Provider: "gitea", Follow: []string{elsewhere.Page()}, Board: "work"}), ""), 422, "body.follow[0]")
	require.Equal(t, "github", b.connectTo(t, editor, ConnectBody{Board: "work"}).Hook.Provider)

	listening := connect(TrackerBody{Provider: "forgejo", Follow: []string{elsewhere.Page()}})
	require.True(t, listening.NeedsWebhook())
	require.Equal(t, []string{"token ok", "deliveries waits"}, states(listening.Steps))
}

// hangingTracker never responds, and counts its requests.
type hangingTracker struct{ requests int }

func (h *hangingTracker) RoundTrip(r *http.Request) (*http.Response, error) {
	h.requests++
	<-r.Context().Done()
	return nil, r.Context().Err()
}

func TestTheSearchForRenamesLeavesTimeToConnect(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		transport := &hangingTracker{}
		a := &API{}
		a.Connections = &connection.Checker{Transport: transport}
		gitea, _ := providers.ConnectableNamed("gitea")
		spec := trigger.HookSpec{Provider: "gitea", Server: "https://git.example.com", Repositories: []string{"octo/hello"}}
		ctx, cancel := context.WithTimeout(t.Context(), gitHubTimeout)
		defer cancel()
		in := &TrackerBody{Follow: []string{"octo/other"}, Token: "token"}
		require.False(t, a.followRenames(ctx, gitea, []trigger.Hook{{HookSpec: spec}}, &spec, in))
		require.Positive(t, transport.requests)
		require.NoError(t, ctx.Err())
	})
}
