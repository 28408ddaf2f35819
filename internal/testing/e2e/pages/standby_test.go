//go:build soak

package pages_test

import (
	"crypto/rand"
	"encoding/base64"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// With the files in deploy/, one replica gets all requests, and the standby serves them while that one is down.
func TestSoakStandbyBehindProxy(t *testing.T) {
	t.Parallel()
	env := []string{
		"TRIGGERD_MONGO_URI=" + testdb.URI(t), "TRIGGERD_DATABASE=" + testdb.Name(t),
		"TRIGGERD_SEAL_KEY=" + base64.StdEncoding.EncodeToString(make([]byte, 32)),
	}
	active := chaos.Serve(t, env, "active", "--listen", freeport.Address(t))
	standby := chaos.Serve(t, env, "standby")
	stdout, stderr, code := chaos.Run(t, env, "tokens", "create", "me", "--role", "admin")
	require.Zero(t, code, stderr)
	token := regexp.MustCompile(`trg_[\w-]{20,}`).FindString(stdout)

	edits := strings.NewReplacer("127.0.0.1:8080", "triggerd", "127.0.0.1:8081", active.Addr, "127.0.0.1:8082", standby.Addr)
	example := func(name string) string {
		text, err := os.ReadFile("../../../../deploy/" + name)
		require.NoError(t, err)
		return edits.Replace(string(text))
	}
	address := freeport.Address(t)
	serve(t, address, nginxWith(t, t.TempDir(), address, example("nginx-standby.conf"), "add_header Tried $upstream_addr;\n"+example("nginx.conf")))

	// post sends a write without any retry, and returns the address of the replica that has served it.
	post := func() string {
		body := strings.NewReader(`{"role":"admin","name":"t` + strings.ToLower(rand.Text()) + `"}`)
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+address+"/v1/tokens", body)
		require.NoError(t, err)
		req.Header.Set("Authorization", "Bearer "+token)
		req.Header.Set("Content-Type", "application/json")
		res, err := http.DefaultClient.Do(req)
		require.NoError(t, err)
		require.NoError(t, res.Body.Close())
		require.Equal(t, http.StatusCreated, res.StatusCode)
		tried := strings.Fields(res.Header.Get("Tried"))
		return tried[len(tried)-1]
	}
	servesAll := func(r *chaos.Replica) {
		for range 6 {
			require.Equal(t, r.Addr, post(), r.Name)
		}
	}
	servesAll(active)
	active.Kill()
	servesAll(standby)

	active = chaos.Serve(t, env, "restarted", "--listen", active.Addr)
	require.Eventually(t, func() bool { return post() == active.Addr }, wait.Deadline, 500*time.Millisecond)
	servesAll(active)
	active.Stop(t)
	servesAll(standby)
}
