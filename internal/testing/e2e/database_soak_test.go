//go:build soak

package e2e_test

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/testing/certtest"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/seal"
)

// documentedTLS creates the manual's user, and returns the manual's URI for a server and a directory of certificates.
func documentedTLS(t *testing.T, server *testdb.Server, dir string) (uri string) {
	t.Helper()
	connect := func(opts *options.ClientOptions) *mongo.Client {
		client, err := mongo.Connect(opts)
		require.NoError(t, err)
		return client
	}
	root := bson.D{{Key: "createUser", Value: "root"}, {Key: "pwd", Value: "s3cret"}, {Key: "roles", Value: bson.A{"root"}}}
	anonymous := connect(options.Client().ApplyURI(server.URI))
	defer func() { _ = anonymous.Disconnect(context.Background()) }()
	require.NoError(t, anonymous.Database("admin").RunCommand(t.Context(), root).Err())
	client := connect(options.Client().ApplyURI(server.URI).SetAuth(options.Credential{Username: "root", Password: "s3cret"}))
	defer func() { _ = client.Disconnect(context.Background()) }()
	for _, block := range manual.Read(t, "docs/ops/security.md").Blocks {
		text := strings.TrimSpace(block.Text)
		if argument, ok := strings.CutPrefix(text, `db.getSiblingDB("$external").runCommand(`); ok {
			var command bson.D
			require.NoError(t, bson.UnmarshalExtJSON([]byte(strings.TrimSuffix(argument, ")")), false, &command))
			require.NoError(t, client.Database("$external").RunCommand(t.Context(), command).Err())
		}
		if quoted, ok := strings.CutPrefix(text, "export TRIGGERD_MONGO_URI="); ok {
			uri = strings.NewReplacer("'", "", "db.example.com", server.Host(), "/etc/triggerd", dir).Replace(quoted)
		}
	}
	require.NotEmpty(t, uri)
	return uri
}

func TestSoakARenewedCertificate(t *testing.T) {
	dir := t.TempDir()
	file := func(name string) string { return filepath.Join(dir, name) }
	ca := certtest.NewAuthority(t, file("ca.pem"))
	ca.Issue(t, file("server.pem"), "mongod", ca.Cert.NotAfter)
	server := testdb.WithTLS(t, file("ca.pem"), file("server.pem"))
	uri := documentedTLS(t, server, dir)
	bot := chaos.NewBot(t, func(*http.Request, string, int) int { return http.StatusOK })
	env := []string{"TRIGGERD_MONGO_URI=" + uri, "TRIGGERD_SEAL_KEY=" + seal.NewKey(), "SECRET=" + chaos.Secret}
	failure := func(uri string) string {
		_, stderr, _ := chaos.Run(t, nil, "tenants", "ls", "--mongo-uri", uri, "--store-timeout", "3s")
		return stderr
	}
	require.Contains(t, failure("mongodb://"+server.Host()), "add tls=true")
	ca.Issue(t, file("client.pem"), "stranger", ca.Cert.NotAfter)
	require.Contains(t, failure(uri), "rejects the client certificate")
	ca.Issue(t, file("client.pem"), "triggerd", time.Now().Add(-time.Hour))
	require.Contains(t, failure(uri), "certificate expired")

	ca.Issue(t, file("client.pem"), "triggerd", ca.Cert.NotAfter)
	require.NoError(t, os.WriteFile(file("triggers.yaml"), []byte(`
boards: [{name: work, columns: [{id: todo}]}]
bots: [{name: coder, url: "`+bot.URL+`", secret: {env: SECRET}}]
triggers: [{name: ship, on: {board: work, to: todo}, bot: coder}]`), 0o600))
	succeed(t, chaos.Binary, env, "apply", file("triggers.yaml"))
	expires := time.Now().Add(30 * time.Second)
	ca.Issue(t, file("client.pem"), "triggerd", expires)
	replica := chaos.Serve(t, env, "one")
	recovers := func(launches int) {
		require.NoError(t, server.End())
		require.NoError(t, server.Start(t.Context()))
		restarted := time.Now()
		succeed(t, chaos.Binary, env, "cards", "create", "After the restart")
		wait.Until(t, "the replica launches and is ready", func() bool { return len(bot.Accepted()) == launches && isReady(t, replica) })
		t.Logf("recovered %s after the restart", time.Since(restarted))
	}
	ca.Issue(t, file("client.pem"), "triggerd", ca.Cert.NotAfter)
	wait.Until(t, "the first certificate has expired", func() bool { return time.Since(expires) > time.Second })
	recovers(1)

	ca = certtest.NewAuthority(t, file("ca.pem"))
	ca.Issue(t, file("server.pem"), "mongod", ca.Cert.NotAfter)
	ca.Issue(t, file("client.pem"), "triggerd", ca.Cert.NotAfter)
	recovers(2)
}

func isReady(t *testing.T, replica *chaos.Replica) bool {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+replica.Addr+"/readyz", http.NoBody)
	require.NoError(t, err)
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	return response.StatusCode == http.StatusOK
}

func succeed(t *testing.T, binary string, env []string, args ...string) string {
	t.Helper()
	stdout, stderr, code := chaos.RunBinary(t, binary, env, args...)
	require.Zero(t, code, stderr)
	return stdout
}

// releases are the commits of the releases with data format 2, the previous one first.
var releases = []string{chaos.PreviousRelease, "eeafbd33", "c73e7325", "a062bd36", "9661c3f9", "1b0bd069", "86d41fb7", "a9df64bb", "ca4acbf0", "9640295", "d13e297"}

// Each version creates an installation in the database triggerd. Then this version gets a URI that names staging.
func TestSoakTheDatabaseOfEachRelease(t *testing.T) {
	const current, first = "current", "ced786f"
	upTo050 := []string{first, "d13e297", "9640295", "ca4acbf0", "a9df64bb"}
	for _, commit := range append([]string{current, first}, releases...) {
		t.Run(commit, func(t *testing.T) {
			creator := chaos.Binary
			if commit != current {
				creator = chaos.BuildRelease(t, commit)
			}
			server, err := testdb.StartServer(t.Context(), "")
			require.NoError(t, err)
			t.Cleanup(func() { _ = server.Close() })
			production := []string{"TRIGGERD_MONGO_URI=mongodb://" + server.Host() + "/triggerd"}
			staging := []string{"TRIGGERD_MONGO_URI=mongodb://" + server.Host() + "/staging"}
			succeed(t, creator, production, "tenants", "create", "live")
			if commit == first {
				succeed(t, chaos.Binary, staging, "migrate")
			}
			succeed(t, chaos.Binary, production, "schema", "apply")
			succeed(t, chaos.Binary, staging, "tenants", "create", "trial")
			isFallback := slices.Contains(upTo050, commit)
			require.Equal(t, isFallback, strings.Contains(succeed(t, chaos.Binary, staging, "tenants", "ls"), "live"))
			require.Equal(t, isFallback, strings.Contains(succeed(t, chaos.Binary, production, "tenants", "ls"), "trial"))
		})
	}
}
