//go:build soak

package e2e_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	apiclient "github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/internal/service/seal"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

func TestSoakMembersBesideThePreviousRelease(t *testing.T) {
	t.Parallel()
	const release = "a062bd36" // 0.9.0, the last release without members
	t.Run(release, func(t *testing.T) {
		t.Parallel()
		membersBeside(t, chaos.BuildRelease(t, release))
	})
}

func membersBeside(t *testing.T, previous string) {
	t.Helper()
	env := []string{"TRIGGERD_SEAL_KEY=" + seal.NewKey(), "TRIGGERD_MONGO_URI=" + testdb.URI(t), "TRIGGERD_DATABASE=" + testdb.Name(t)}
	run := func(env []string, command string) string {
		out, errOut, code := chaos.Run(t, env, strings.Fields(command)...)
		require.Zero(t, code, "%s: %s", command, errOut)
		return strings.TrimSpace(out)
	}
	at := func(r *chaos.Replica, token string) []string {
		return []string{"TRIGGERD_SERVER=http://" + r.Addr, "TRIGGERD_TOKEN=" + token}
	}
	post := func(r *chaos.Replica, token, path string) (response json.RawMessage, _ error) {
		c, err := apiclient.New(apiclient.Params{URL: "http://" + r.Addr, Token: token})
		require.NoError(t, err)
		err = c.Post(t.Context(), path, nil, &response)
		return response, err
	}
	var received atomic.Int32
	bot := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { received.Add(1) }))
	t.Cleanup(bot.Close)
	run(env, "boards create work --column todo,done")
	editor := run(env, "tokens create app --role editor")
	current := chaos.Serve(t, env, "new")
	customer := run(at(current, editor), "tokens create ada --role member")
	_, invitation, _ := strings.Cut(run(at(current, editor), "tokens invite bo --role member --session-ttl 1h"), "code=")
	run(at(current, editor), "pause --tenant home")
	kinds := []string{"http", "slack"}
	for _, kind := range kinds {
		run(at(current, customer), "bots create "+kind+" --kind "+kind+" --url "+bot.URL)
		run(at(current, customer), "triggers create "+kind+" --board work --to todo --bot "+kind)
	}
	run(at(current, customer), "cards create One")
	launches := func() string { return run(env, "launches ls -o json") }
	wait.Until(t, "both rows", func() bool { return strings.Count(launches(), `"by_member"`) == len(kinds) })
	current.Stop(t)

	old := chaos.ServeBinary(t, previous, env, "old")
	_, err := post(old, customer, "/v1/tenants/home/subscriptions/http/dry-run")
	require.ErrorContains(t, err, "the token is unknown")
	_, err = post(old, invitation, "/v1/invitation/accept")
	require.ErrorContains(t, err, "the invitation is unknown")
	for _, kind := range kinds {
		tested, err := post(old, editor, "/v1/tenants/home/bots/"+kind+"/test")
		require.NoError(t, err)
		require.Contains(t, string(tested), "this version can't launch")
	}
	run(at(old, editor), "resume --tenant home")
	wait.Until(t, "both attempts", func() bool { return strings.Count(launches(), `"errors"`) == len(kinds) })
	old.Stop(t)
	require.Zero(t, received.Load())

	current = chaos.Serve(t, env, "new", "--member-networks", "127.0.0.0/8")
	wait.Until(t, "both launches", func() bool { return int(received.Load()) == len(kinds) })
	_, err = post(current, invitation, "/v1/invitation/accept")
	require.NoError(t, err)
}
