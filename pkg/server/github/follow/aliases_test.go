package follow_test

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/seal"
	"github.com/triggerd/triggerd/pkg/server/github/connect"
	"github.com/triggerd/triggerd/pkg/server/github/follow"
	"github.com/triggerd/triggerd/pkg/server/github/webhook"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// The test wires the parts as a program written for 0.3.0 does.
func TestReleasedNamesServeGitea(t *testing.T) {
	t.Parallel()
	repo, store := giteatest.StandIn(t, time.Now).Repo(t), boardmem.New()
	repo.Open(t, giteatest.Writer, "imported")
	sealer, err := seal.New(seal.NewKey())
	require.NoError(t, err)
	columns := tracker.BoardSpec{Columns: []tracker.Column{{ID: "open"}, {ID: "done"}}}
	require.NoError(t, store.Boards().Save(t.Context(), &tracker.Board{TenantID: "acme", ID: "work", Revision: 1, BoardSpec: columns}))
	hook := &trigger.Hook{TenantID: "acme", ID: "work", Revision: 1, UpdatedAt: store.Now(), HookSpec: trigger.HookSpec{
		Provider: "gitea", Server: repo.URL, Repositories: []string{repo.Name}, BoardID: "work", Columns: trigger.HookColumns{Open: "open", Closed: "done"},
	}}
	hook.Secret, err = sealer.Seal(hook.Owner(), []byte("secret"))
	require.NoError(t, err)
	hook.Credential, err = sealer.Seal(hook.Owner(), []byte(repo.Token(t, giteatest.Owner, giteatest.Scopes...)))
	require.NoError(t, err)
	require.NoError(t, store.Hooks().Save(t.Context(), hook))
	transport := launch.NewHTTP(launch.HTTPParams{Networks: launch.Loopback})
	t.Cleanup(transport.Close)

	board := engine.NewBoard(store, zerolog.Nop())
	follower := follow.New(follow.Params{Store: store, Board: board, Name: "replica"})
	handler := webhook.New(webhook.Params{Cards: webhook.Cards{Store: store, Board: board}, Sealer: sealer, Transport: transport, Columns: follower.Columns})
	follower.Others = handler.Poll
	mux := http.NewServeMux()
	mux.Handle("POST "+webhook.Route, handler)
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	connector := &connect.Connector{Store: store, Sealer: sealer, Transport: transport, PublicURL: server.URL}
	_, err = connector.Connect(t.Context(), hook, "")
	require.NoError(t, err)
	works := func(name string) bool {
		steps, err := connector.Lately(t.Context(), hook)
		return err == nil && slices.ContainsFunc(steps, func(s connect.Step) bool { return s.Name == name && s.State == connect.OK })
	}

	require.NoError(t, follower.Start(t.Context()))
	t.Cleanup(follower.Stop)
	require.Eventually(t, func() bool { return works("import") }, wait.Deadline, 5*time.Millisecond)
	require.EqualValues(t, 1, follower.Cards()+follower.Changes()) // an issue from the second of the connection is a change

	repo.Open(t, giteatest.Writer, "delivered")
	handler.Flush(t.Context())
	require.True(t, works("deliveries"))
	page, err := store.CardList(t.Context(), tracker.CardListParams{TenantID: "acme", BoardID: "work", Limit: 10})
	require.NoError(t, err)
	require.Len(t, page.Cards, 2)
}
