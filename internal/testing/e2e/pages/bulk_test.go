package pages_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// repairedBot has rejected some launches of the tenant acme, and now counts those that it accepts.
type repairedBot struct {
	mu       sync.Mutex
	repaired bool
	accepted map[string]int
}

func (b *repairedBot) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.repaired {
		http.Error(w, "out of credit", http.StatusPaymentRequired)
		return
	}
	b.accepted[r.Header.Get("Idempotency-Key")]++
}

// counts returns how many launches the bot has accepted, and in how many requests.
func (b *repairedBot) counts() (launches, requests int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, n := range b.accepted {
		requests += n
	}
	return len(b.accepted), requests
}

func (s *site) failLaunches(t *testing.T, count int) *repairedBot {
	t.Helper()
	bot := &repairedBot{accepted: make(map[string]int)}
	receiver := httptest.NewServer(bot)
	t.Cleanup(receiver.Close)
	api := s.api(t)
	create := func(kind, body string) error {
		return api.Create(t.Context(), client.Path("tenants", "acme", kind), json.RawMessage(body), nil)
	}
	require.NoError(t, api.Create(t.Context(), client.Path("tenants"), json.RawMessage(`{"id":"acme","name":"Acme Corp"}`), nil))
	require.NoError(t, create("boards", `{"name":"work","columns":[{"id":"ready"}]}`))
	require.NoError(t, create("bots", `{"name":"fixer","url":"`+receiver.URL+`"}`))
	require.NoError(t, create("subscriptions", `{"name":"ship","bot":"fixer","on":{"board":"work","to":"ready"}}`))
	var writers sync.WaitGroup
	for some := range slices.Chunk(make([]struct{}, count), 100) {
		writers.Go(func() {
			for i := range some {
				assert.NoError(t, create("cards", fmt.Sprintf(`{"board":"work","column":"ready","title":"Card %d"}`, i)))
			}
		})
	}
	writers.Wait()
	wait.Until(t, "all launches have failed", func() bool {
		var list ops.CauseList
		_, err := api.Get(t.Context(), client.Path("tenants", "acme", "effects", "causes"), url.Values{"bot": {"fixer"}}, &list)
		return err == nil && len(list.Causes) == 1 && list.Causes[0].Count == count
	})
	bot.mu.Lock()
	defer bot.mu.Unlock()
	bot.repaired = true
	return bot
}

func TestABulkRetryOutlivesItsPageAndShowsThatItsReplicaDied(t *testing.T) {
	t.Parallel()
	const count = 600
	address, data := freeport.Address(t), filepath.Join(t.TempDir(), "triggerd.db")
	s := startAt(t, address, "--data", data)
	bot := s.failLaunches(t, count)
	// No launch is in flight at the kill, where a safe bot may get it twice.
	pause := client.Request{Method: http.MethodPut, Path: client.Path("tenants", "acme", "pause")}
	_, err := s.api(t).Do(t.Context(), pause, nil)
	require.NoError(t, err)
	p := s.open(t, "/w/acme/attention?replay=chosen")
	p.Allow("ERR_") // its stream breaks
	p.Click(".ask label", "All at once")
	p.Click(".ask button", "Retry")
	p.See(".task", "Retrying 600 launches")
	token := s.token(t)
	s.Kill()

	again := startAt(t, address, "--data", data)
	again.Token = token
	pause.Method = http.MethodDelete
	_, err = again.api(t).Do(t.Context(), pause, nil)
	require.NoError(t, err)
	p.Go(again.URL + "/w/acme/attention")
	p.See(".task", "Unfinished: Retrying 600 launches")
	p.CheckAccessibleInEachLook()
	p.Click(".task button", "Continue")
	p.Gone(".task", "Unfinished")
	p.Go(again.URL + "/w/acme/settings")
	wait.Until(t, "the bot has all launches", func() bool {
		launches, _ := bot.counts()
		return launches == count
	})
	p.Go(again.URL + "/w/acme/attention")
	p.See("h2", "Nothing needs attention")
	_, requests := bot.counts()
	require.Equal(t, count, requests)
}

func TestUntickingOneLaunchOfACause(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.failLaunches(t, 8)
	p := s.open(t, "/w/acme/attention")
	p.Click("[name=cause]", "")
	p.See("#chosen", "Selected: 8 launches")
	p.Click("[name=launch]", "")
	p.See("#chosen", "Selected: 7 launches")
	p.CheckAccessibleInEachLook()
	p.CheckWidth()
	p.Click(".all button", "Discard")
	p.See(".ask h2", "Discard 7 launches")
	p.See("#chosen", "Selected: 7 launches")
	p.Click(".ask button", "Discard")
	p.See(".cause button", "Retry 1")
}

func TestPausingAllTenants(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.failLaunches(t, 1)
	p := s.open(t, "/workspaces")
	p.Click("button", "Pause all tenants")
	p.Fill("Reason", "moving the database")
	p.CheckAccessibleInEachLook()
	p.Click("#pause button", "Pause")
	p.See("td", "paused with all tenants")
	p.CheckAccessibleInEachLook()
	_, err := s.api(t).Do(t.Context(), client.Request{Method: http.MethodPut, Path: client.Path("tenants", "acme", "bots", "fixer", "pause")}, nil)
	require.NoError(t, err)
	p.Go(s.URL + "/w/acme/attention")
	p.See("h2", "All launches are paused")
	p.See("a", "Discard queued")
	p.CheckAccessibleInEachLook()
	p.Click("a", "Open the overview")
	p.See("button", "Pause the launches of Acme Corp")
	p.CheckAccessibleInEachLook()
	p.Click("button", "Resume all tenants")
	p.Gone(".notice", "All tenants")
	p.Go(s.URL + "/w/acme/triggers/ship/run-all")
	p.See(".notice", "The run will wait, because fixer is paused")
	p.CheckAccessibleInEachLook()

	long := `{"id":"long","name":"` + strings.Repeat("Northwind", 12) + `"}`
	require.NoError(t, s.api(t).Create(t.Context(), client.Path("tenants"), json.RawMessage(long), nil))
	p.Go(s.URL + "/w/long/overview")
	p.See("button", "Pause the launches of Northwind")
	p.CheckWidth()
}
