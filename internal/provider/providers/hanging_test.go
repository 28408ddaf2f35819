package providers_test

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/providertest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/server"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// BenchmarkHangingAPI measures how long a webhook that needs a look-up waits for its response, in turns
// while the tracker's API responds and while it hangs. It reports the medians and their ratio.
func BenchmarkHangingAPI(b *testing.B) {
	repo := giteatest.StandIn(b, time.Now).Repo(b)
	webhook := openedWebhook(b, repo)
	store := boardmem.New()
	api := &providertest.Gate{Next: http.DefaultTransport}
	url := serveGitea(b, store, repo, api)

	turn := func() (times []time.Duration) {
		for range 50 {
			request, err := http.NewRequestWithContext(b.Context(), http.MethodPost, url, bytes.NewReader(webhook.Body))
			require.NoError(b, err)
			request.Header = webhook.Header.Clone()
			request.Header.Set("X-Gitea-Delivery", uuid.NewString())
			began := time.Now()
			response, err := http.DefaultClient.Do(request)
			require.NoError(b, err)
			_, _ = io.Copy(io.Discard, response.Body)
			times = append(times, time.Since(began))
			require.NoError(b, response.Body.Close())
			require.Equal(b, http.StatusAccepted, response.StatusCode)
		}
		return times
	}
	lookedUp := func() bool {
		return !slices.ContainsFunc([]trigger.State{trigger.StatePending, trigger.StateClaimed, trigger.StateFailed}, func(state trigger.State) bool {
			rows, err := store.EffectList(b.Context(), trigger.EffectQuery{TenantID: "acme", EffectFilter: trigger.EffectFilter{State: state}, Limit: 1})
			return err != nil || len(rows) > 0
		})
	}
	var responding, hanging []time.Duration
	for b.Loop() {
		responding = append(responding, turn()...)
		require.Eventually(b, lookedUp, time.Minute, time.Millisecond)

		release := api.Hold()
		b.Cleanup(release)
		hanging = append(hanging, turn()...)
		require.Eventually(b, api.Holds, time.Minute, time.Millisecond)
		release()
		require.Eventually(b, lookedUp, time.Minute, time.Millisecond)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(medianMicroseconds(responding), "responding-µs")
	b.ReportMetric(medianMicroseconds(hanging), "hanging-µs")
	b.ReportMetric(medianMicroseconds(hanging)/medianMicroseconds(responding), "hanging/responding")
}

func medianMicroseconds(times []time.Duration) float64 {
	slices.Sort(times)
	return float64(times[len(times)/2]) / float64(time.Microsecond)
}

// openedWebhook opens an issue, and returns its webhook.
func openedWebhook(b *testing.B, repo *giteatest.Repo) providertest.Webhook {
	b.Helper()
	received := make(chan providertest.Webhook, 1)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // an incomplete one fails its signature
		received <- providertest.Webhook{Header: r.Header, Body: body}
	}))
	defer receiver.Close()
	repo.Hook(b, receiver.URL, providertest.Secret)
	repo.Open(b, giteatest.Writer, "One")
	return <-received
}

// serveGitea starts a replica whose hook follows a repository, and returns the hook's URL.
func serveGitea(b *testing.B, store trigger.Store, repo *giteatest.Repo, api http.RoundTripper) string {
	b.Helper()
	ctx := b.Context()
	key, err := seal.ParseKey(seal.NewKey())
	require.NoError(b, err)
	sealer, err := seal.New(key)
	require.NoError(b, err)
	hook := &trigger.Hook{TenantID: "acme", ID: "gitea", Revision: 1, UpdatedAt: store.Now(), HookSpec: trigger.HookSpec{
		Provider: "gitea", Server: repo.URL, Repositories: []string{repo.Name}, BoardID: "work", Columns: trigger.HookColumns{Open: "todo", Closed: "done"},
	}}
	hook.Secret, err = sealer.Seal(hook.Owner(), []byte(providertest.Secret))
	require.NoError(b, err)
	hook.Credential, err = sealer.Seal(hook.Owner(), []byte(repo.Token(b, giteatest.Robot, giteatest.Scopes...)))
	require.NoError(b, err)
	columns := tracker.ColumnsFor([]string{"Todo", "Done"})
	require.NoError(b, store.Tenants().Save(ctx, &trigger.Tenant{ID: "acme", Revision: 1}))
	require.NoError(b, store.Boards().Save(ctx, &tracker.Board{TenantID: "acme", ID: "work", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: columns}}))
	require.NoError(b, store.Hooks().Save(ctx, hook))

	launcher := launch.NewHTTP(launch.HTTPParams{Networks: launch.Loopback})
	b.Cleanup(launcher.Close)
	replica, err := server.New(server.Params{
		Store: store, Sealer: sealer, Launcher: launcher, GitHub: api, Logger: zerolog.Nop(), Listen: "127.0.0.1:0", Name: "replica", Timing: server.TimingDefault(),
	})
	require.NoError(b, err)
	require.NoError(b, replica.Start(ctx))
	b.Cleanup(replica.Stop)
	return "http://" + replica.Addr() + "/v1/tenants/acme/hooks/gitea"
}
