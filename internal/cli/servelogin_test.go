//go:build unix

package cli

import (
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
)

func TestLocalTokenIsNotSentAfterItsServerHasStopped(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	m := machine{t, t.TempDir()}
	setup := "export HOME=" + m.home + "; cd"
	serve, log := spawn(t, setup, "serve", "--listen", "127.0.0.1:0", "--sign-in-link")
	log.await(t, "open this link")
	addr := find(t, log.String(), `"listen":"([^"]+)"`)
	m.run("$T tenants create acme")
	_, out := spawn(t, setup, "bots", "run", "--bot", "me", "--exec", "true")
	out.await(t, "waiting for launches")
	require.NoError(t, serve.Process.Kill())
	_ = serve.Wait()

	var requests atomic.Int64
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", addr)
	require.NoError(t, err)
	other := &httptest.Server{Listener: listener, Config: &http.Server{
		ReadHeaderTimeout: wait,
		Handler:           http.HandlerFunc(func(http.ResponseWriter, *http.Request) { requests.Add(1) }),
	}}
	other.Start()
	defer other.Close()
	require.Eventually(t, func() bool { return requests.Load() > 0 || strings.Contains(out.String(), "has stopped") }, wait, 20*time.Millisecond)
	require.Zero(t, requests.Load(), "the program that took the port got the token")
	other.Close()

	_, log = spawn(t, setup, "serve", "--listen", addr, "--sign-in-link")
	log.await(t, "open this link")
	m.run("$T boards create work --column todo; $T triggers create all --bot me --board work --to todo; $T cards create Fix --board work --column todo")
	out.await(t, "work-1: done")
}

func TestServeNeedsNoHomeDirectory(t *testing.T) {
	t.Parallel()
	for _, setup := range []string{"unset HOME", "export HOME=/dev/null"} {
		_, log := spawn(t, setup, "serve", "--in-memory", "--listen", "127.0.0.1:0", "--sign-in-link")
		log.await(t, "open this link")
	}
}
