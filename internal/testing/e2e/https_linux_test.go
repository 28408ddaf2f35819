package e2e_test

import (
	"encoding/json"
	"encoding/pem"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	apiclient "github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// A member's webhook gets nothing while its certificate is unknown, and gets the launch once SSL_CERT_FILE has it.
func TestAWebhookOverHTTPS(t *testing.T) {
	t.Parallel()
	type request struct{ signature, body string }
	received := make(chan request, 10)
	webhook := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		received <- request{r.Header.Get("Webhook-Signature"), string(body)}
	}))
	webhook.Config.ErrorLog = log.New(io.Discard, "", 0) // the first handshakes fail
	webhook.StartTLS()
	defer webhook.Close()

	dir := t.TempDir()
	flags := []string{"--data", filepath.Join(dir, "triggerd.db"), "--member-networks", "127.0.0.0/8"}
	distrusting := chaos.Serve(t, nil, "first", flags...)
	token := distrusting.Printed(t, `(trg_\S+)`)
	connect := func(r *chaos.Replica, token string) *apiclient.Client {
		c, err := apiclient.New(apiclient.Params{URL: "http://" + r.Addr, Token: token})
		require.NoError(t, err)
		return c
	}
	create := func(c *apiclient.Client, list, body string) {
		require.NoError(t, c.Create(t.Context(), apiclient.Path("tenants", "acme", list), json.RawMessage(body), nil))
	}
	admin := connect(distrusting, token)
	require.NoError(t, admin.Create(t.Context(), apiclient.Path("tenants"), api.NewTenantBody{ID: "acme", Name: "Acme"}, nil))
	var made api.MadeToken
	require.NoError(t, admin.Create(t.Context(), apiclient.Path("tokens"), api.NewTokenBody{Name: "mona", Role: "member", Tenant: "acme"}, &made))
	member := connect(distrusting, made.Text)
	create(admin, "boards", `{"name": "work", "columns": [{"id": "todo"}]}`)
	create(member, "bots", `{"name": "m-crm", "url": "`+webhook.URL+`/cards"}`)
	create(member, "subscriptions", `{"name": "m-tell", "on": {"board": "work", "to": "todo"}, "bot": "m-crm"}`)
	create(member, "cards", `{"board": "work", "column": "todo", "title": "Renew the certificate"}`)

	var launches api.Page[api.Effect]
	wait.Until(t, "a failed attempt", func() bool {
		_, err := admin.Get(t.Context(), apiclient.Path("tenants", "acme", "effects"), nil, &launches)
		return err == nil && len(launches.Items) == 1 && len(launches.Items[0].Errors) > 0
	})
	require.Contains(t, launches.Items[0].Errors[0].Text(), "certificate")
	distrusting.Stop(t)
	require.Empty(t, received)

	authority := filepath.Join(dir, "ca.pem")
	require.NoError(t, os.WriteFile(authority, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: webhook.Certificate().Raw}), 0o600))
	trusting := chaos.Serve(t, []string{"SSL_CERT_FILE=" + authority}, "second", flags...)
	got := wait.Receive(t, "the launch", received)
	require.Contains(t, got.body, "Renew the certificate")
	require.NotEmpty(t, got.signature)
	wait.Until(t, "the launch's end", func() bool {
		_, err := connect(trusting, token).Get(t.Context(), apiclient.Path("tenants", "acme", "effects"), nil, &launches)
		return err == nil && launches.Items[0].Outcome.Launched()
	})
	require.Empty(t, received, "it is sent once")
}
