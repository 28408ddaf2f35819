package customevents

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/seal"
	"github.com/triggerd/triggerd/pkg/server"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	tenant = "home"
	home   = "/v1/tenants/" + tenant
	// secret is the value of every secret that a file names.
	secret = "whsec_dGhlIHNlY3JldCBvZiB0aGUgdGVzdHMu"
)

// replica is a server whose launches arrive in a channel.
type replica struct {
	*testing.T
	store      trigger.Store
	sealer     trigger.Sealer
	url, admin string
	launched   chan trigger.LaunchRequest
	stop       func()
}

// dependsOnTheStore matches the tests of unique keys, of the size of documents, and of two replicas.
var dependsOnTheStore = regexp.MustCompile(`^Test(E3_|E7_|E9_|E8_TwoAlertmanagers)`)

func onBothStores(t *testing.T, test func(t *testing.T, store trigger.Store)) {
	t.Helper()
	t.Run("embedded", func(t *testing.T) {
		t.Parallel()
		store, err := boardmem.Open(filepath.Join(t.TempDir(), "triggerd.db"))
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, store.Close()) })
		test(t, store)
	})
	t.Run("MongoDB", func(t *testing.T) {
		tier.SoakUnless(t, dependsOnTheStore.MatchString(t.Name()))
		t.Parallel()
		test(t, testdb.Store(t))
	})
}

// start starts a replica and applies a triggers.yaml, whose secrets are in the named variables.
func start(t *testing.T, store trigger.Store, file string, variables ...string) *replica {
	t.Helper()
	sealer, err := seal.New(seal.NewKey())
	require.NoError(t, err)
	r := (&replica{T: t, store: store, sealer: sealer, launched: make(chan trigger.LaunchRequest, 100)}).another("one")
	r.admin = r.token(api.TokenParams{Role: trigger.RoleAdmin})
	body := api.ApplyBody{File: file}
	for _, name := range variables {
		body.Secrets = append(body.Secrets, api.ApplySecret{Env: name, Text: secret})
	}
	text, err := json.Marshal(body)
	require.NoError(t, err)
	r.call(http.StatusOK, "POST /v1/apply", string(text))
	return r
}

// another starts one more replica on the same store.
func (r *replica) another(name string) *replica {
	r.Helper()
	s, err := server.New(server.Params{
		Store: r.store, Sealer: r.sealer, Logger: zerolog.Nop(), Listen: "127.0.0.1:0", Name: name, Timing: server.TimingDefault(),
		Launcher: servertest.LaunchFunc(func(_ context.Context, request trigger.LaunchRequest) (trigger.Launched, error) {
			r.launched <- request
			return trigger.Launched{}, nil
		}),
	})
	require.NoError(r, err)
	require.NoError(r, s.Start(r.Context()))
	r.Cleanup(s.Stop)
	other := *r
	other.stop = s.Stop
	other.url = "http://" + s.Addr()
	return &other
}

func (r *replica) token(p api.TokenParams) string {
	r.Helper()
	p.Name = string(p.Role)
	_, token, err := api.TokenCreate(r.Context(), r.store, p)
	require.NoError(r, err)
	return token
}

// request sends a request, such as "GET /v1/me". The headers are names and values.
func (r *replica) request(line, body string, headers ...string) (int, string) {
	r.Helper()
	method, path, _ := strings.Cut(line, " ")
	req, err := http.NewRequestWithContext(r.Context(), method, r.url+path, strings.NewReader(body))
	require.NoError(r, err)
	req.Close = true
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	resp, err := http.DefaultClient.Do(req)
	require.NoError(r, err)
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(resp.Body)
	require.NoError(r, err)
	return resp.StatusCode, string(text)
}

// call sends an admin's request, and requires a status.
func (r *replica) call(want int, line, body string) string {
	r.Helper()
	if line == send && want == http.StatusUnprocessableEntity { // while the tail is behind, an unknown card gets 503
		wait.Until(r.T, "the earlier events are matched", func() bool {
			head, err := r.store.HeadGet(r.Context(), tenant)
			return err != nil || head.Cursor >= head.Seq // a tenant without events has no head
		})
	}
	status, text := r.request(line, body, "Authorization", "Bearer "+r.admin)
	require.Equal(r, want, status, text)
	return text
}

func decode[T any](r *replica, text string) (out T) {
	r.Helper()
	require.NoError(r, json.Unmarshal([]byte(text), &out), text)
	return out
}

func list[T any](r *replica, path string) []T {
	r.Helper()
	return decode[api.Page[T]](r, r.call(http.StatusOK, "GET "+home+path, "")).Items
}

// idle waits until every event is matched, and every row has been attempted or waits for a held one.
func (r *replica) idle() {
	r.Helper()
	// A look copies all rows while the store is locked, so the pauses grow.
	for began := time.Now(); ; time.Sleep(min(servertest.Tick+time.Since(began)/4, time.Second)) {
		require.Less(r, time.Since(began), servertest.Wait, "the replica does not become idle")
		before, err := r.store.HeadGet(r.Context(), tenant)
		require.NoError(r, err)
		all := trigger.EffectQuery{TenantID: tenant, Limit: 5000}
		rows, err := r.store.EffectList(r.Context(), all)
		require.NoError(r, err)
		after, err := r.store.HeadGet(r.Context(), tenant)
		require.NoError(r, err)
		again, err := r.store.EffectList(r.Context(), all)
		require.NoError(r, err)
		if before.Cursor == after.Seq && len(again) == len(rows) && !busy(rows) {
			return
		}
	}
}

func busy(rows []trigger.Effect) bool {
	held := make(map[string]bool) // by order key
	for i := range rows {
		row := &rows[i]
		held[row.OrderKey] = held[row.OrderKey] || row.State == trigger.StateHeld
		if row.State.Live() || row.AwaitsTurn() && !held[row.OrderKey] {
			return true
		}
	}
	return false
}

// cards returns the tenant's cards, once the replica is idle.
func (r *replica) cards() (cards []api.CardDetail) {
	r.Helper()
	r.idle()
	for _, c := range list[api.Card](r, "/cards?board=work") {
		cards = append(cards, decode[api.CardDetail](r, r.call(http.StatusOK, "GET "+home+"/cards/"+c.ID, "")))
	}
	return cards
}
