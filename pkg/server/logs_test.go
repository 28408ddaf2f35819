package server

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
)

// At level info, a healthy replica logs only its start and its stop.
func TestQuietAtInfo(t *testing.T) {
	t.Parallel()
	b := build(t, func(_ *bundle, p *Params) { p.Logger = p.Logger.Level(zerolog.InfoLevel) })
	b.Subscribe(t)
	require.NoError(t, b.server.Start(t.Context()))
	t.Cleanup(b.server.Stop)
	b.URL = "http://" + b.server.Addr()
	token := b.token(t, "")
	const effects = 60
	for i := range effects {
		a := b.send(t, token, http.MethodPost, "/v1/tenants/acme/cards", "", fmt.Sprintf(`{"board":"issues","column":"todo","title":"card %d"}`, i))
		require.Equal(t, http.StatusCreated, a.Status, a.Body)
	}
	require.Equal(t, "accepted", b.deliver(t, delivery{body: servertest.Payload(t, "issues.opened")}).hook(t).Status)
	for range effects + 1 {
		servertest.Recv(t, b.Launched)
		servertest.Recv(t, b.Settled)
	}
	for _, path := range []string{"/readyz", "/healthz", "/metrics", "/v1/tenants/acme/cards", "/v1/tenants/acme/effects"} {
		require.Equal(t, http.StatusOK, b.get(t, token, path).Status, path)
	}
	b.server.Stop()
	var said []string
	for line := range strings.Lines(b.Logs.String()) {
		var l struct{ Level, Message string }
		require.NoError(t, json.Unmarshal([]byte(line), &l), line)
		said = append(said, l.Level+" "+l.Message)
	}
	require.Equal(t, []string{"info ready", "info stopped"}, said)
}
