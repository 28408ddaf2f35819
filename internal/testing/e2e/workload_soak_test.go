//go:build soak

package e2e_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// workloadTriggers uses only what the first release with this data format knows. Both triggers named
// label want the same label, so one launch is owed for it.
const workloadTriggers = `tenants:
  - id: %[2]s
    boards:
      - {name: work, columns: [{id: todo}, {id: ready}]}
      - {name: issues, columns: [{id: open}, {id: done, terminal: true}]}
    bots:
      - {name: safe, url: "%[1]s", secret: {env: E2E_SECRET}}
      - {name: unsafe, url: "%[1]s", secret: {env: E2E_SECRET}, replay: unsafe}
    hooks:
      - {name: github, provider: github, board: issues, columns: {open: open, closed: done}, secret: {env: E2E_SECRET}}
    subscriptions:
      - {name: create, on: {board: work, kinds: [card.created]}, bot: safe, max_per_minute: 0}
      - {name: label-1, on: {board: work}, if: {labels_all: [go]}, consume: [go], rank: 1, bot: safe, max_per_minute: 0}
      - {name: label-2, on: {board: work}, if: {labels_all: [go]}, consume: [go], rank: 2, bot: safe, max_per_minute: 0}
      - {name: move, on: {board: work, to: ready}, bot: unsafe, max_per_minute: 0}
      - {name: webhook, on: {board: issues}, if: {labels_all: [bug]}, consume: [bug], bot: safe, max_per_minute: 0}
`

// change is something that a user did, which owes one launch. kind is the name of its trigger.
type change struct{ kind, title string }

// arrival is a launch that the bot accepted.
type arrival struct {
	key string
	at  time.Time
}

// workload changes cards through the API and by webhooks, about eight times a second. It compares the
// changes that were acknowledged with the launches that a bot receives, without asking the database.
type workload struct {
	t      *testing.T
	tenant string
	env    []string
	token  string
	store  *boardmongo.Store

	mu       sync.Mutex
	replicas []*chaos.Replica
	// rejectsFirst makes the bot respond with 503 to a third of all first attempts.
	rejectsFirst bool
	acknowledged map[change]time.Time
	accepted     map[change][]arrival
	owners       map[string]change // of each key that the bot has seen
}

// newWorkload configures the database of the URI with a build of triggerd.
func newWorkload(t *testing.T, binary, uri string) *workload {
	t.Helper()
	w := &workload{t: t, tenant: "acme", env: []string{"TRIGGERD_MONGO_URI=" + uri, "TRIGGERD_SEAL_KEY=" + seal.NewKey(), "E2E_SECRET=" + secret}}
	w.configure(binary)
	w.token = strings.TrimSpace(w.run(binary, "tokens", "create", "test", "--role", "admin"))
	var err error
	w.store, err = boardmongo.Connect(t.Context(), boardmongo.Params{URI: uri})
	require.NoError(t, err)
	t.Cleanup(func() { _ = w.store.Close(context.Background()) })
	return w
}

// beside returns the workload of another tenant, on the replicas that run now.
func (w *workload) beside(tenant string) *workload {
	w.t.Helper()
	other := &workload{t: w.t, tenant: tenant, env: w.env, token: w.token, store: w.store, replicas: slices.Clone(w.replicas)}
	other.configure(chaos.Binary)
	return other
}

// configure starts the tenant's bot, and applies its triggers.
func (w *workload) configure(binary string) {
	t := w.t
	t.Helper()
	w.acknowledged = make(map[change]time.Time)
	w.accepted = make(map[change][]arrival)
	w.owners = make(map[string]change)
	var bot *chaos.Bot
	bot = chaos.NewBot(t, func(_ *http.Request, key string, nth int) int {
		status := w.receive(key, bot.Of(key)[nth-1], nth)
		time.Sleep(200 * time.Millisecond) // so that launches are in flight at each fault
		return status
	})
	file := filepath.Join(t.TempDir(), "triggers.yaml")
	require.NoError(t, os.WriteFile(file, fmt.Appendf(nil, workloadTriggers, bot.URL, w.tenant), 0o600))
	w.run(binary, "apply", "-f", file)
}

// run runs a command that must succeed, and returns its output.
func (w *workload) run(binary string, args ...string) string {
	w.t.Helper()
	out, errOut, code := chaos.RunBinary(w.t, binary, w.env, args...)
	require.Zero(w.t, code, "%s: %s%s", args, out, errOut)
	return out
}

// serve starts a replica, which then gets its share of the requests.
func (w *workload) serve(binary, name string, flags ...string) *chaos.Replica {
	w.t.Helper()
	r := chaos.ServeBinary(w.t, binary, w.env, name, flags...)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.replicas = append(w.replicas, r)
	return r
}

// retire takes a replica out of the rotation, and stops it.
func (w *workload) retire(r *chaos.Replica) {
	w.t.Helper()
	w.mu.Lock()
	w.replicas = slices.DeleteFunc(w.replicas, func(other *chaos.Replica) bool { return other == r })
	w.mu.Unlock()
	r.Stop(w.t)
}

func (w *workload) receive(key, body string, nth int) (status int) {
	var launch trigger.LaunchBody
	if err := json.Unmarshal([]byte(body), &launch); err != nil {
		w.t.Error(err)
		return http.StatusBadRequest
	}
	kind, _, _ := strings.Cut(launch.Subscription.Name, "-")
	c := change{kind, launch.Card.Title}
	w.mu.Lock()
	defer w.mu.Unlock()
	if owner, seen := w.owners[key]; seen {
		assert.Equal(w.t, owner, c, "two changes have the key %s", key)
	}
	w.owners[key] = c
	if w.rejectsFirst && nth == 1 && kind != "move" && len(w.owners)%3 == 0 {
		return http.StatusServiceUnavailable
	}
	w.accepted[c] = append(w.accepted[c], arrival{key, time.Now()})
	return http.StatusOK
}

// start starts the load. stop returns when all of its requests have ended.
func (w *workload) start() (stop func()) {
	ctx, cancel := context.WithTimeout(w.t.Context(), 10*time.Minute)
	var users sync.WaitGroup
	// Each user waits for its responses, so a slow machine gets less load instead of a growing backlog.
	const count = 4
	for first := range count {
		users.Go(func() {
			for n := first + 1; ctx.Err() == nil; n += count {
				time.Sleep(rand.N(2 * time.Second))
				w.card(n)
				time.Sleep(rand.N(2 * time.Second))
				w.issue(n)
			}
		})
	}
	stop = func() {
		cancel()
		users.Wait()
	}
	w.t.Cleanup(stop)
	return stop
}

func (w *workload) card(n int) {
	title := fmt.Sprint("card ", n)
	header := http.Header{"Idempotency-Key": {fmt.Sprint("card-", n)}}
	id, ok := w.post(change{"create", title}, "cards", fmt.Sprintf(`{"board":"work","column":"todo","title":%q}`, title), header, 3)
	if ok {
		// Not retried: after an unclear response, a second request could rightly set the label again.
		w.post(change{"label", title}, "cards/"+id+"/labels", `{"add":["go"]}`, http.Header{}, 1)
		w.post(change{"move", title}, "cards/"+id+"/move", `{"column":"ready"}`, http.Header{}, 3)
	}
}

func (w *workload) issue(n int) {
	body := fmt.Sprintf(`{"action":"opened","sender":%[3]s,"repository":{"id":1,"full_name":"octo/hello","html_url":"https://github.com/octo/hello"},
		"issue":{"number":%[1]d,"node_id":"I_%[1]d","title":"issue %[1]d","state":"open","user":%[3]s,"author_association":"OWNER","assignees":[],
		"labels":[{"id":1,"name":"bug"}],"created_at":%[2]q,"updated_at":%[2]q}}`, n, time.Now().UTC().Format(time.RFC3339), `{"id":1,"login":"octocat","type":"User"}`)
	header := http.Header{}
	header.Set(githubsync.HeaderEvent, "issues")
	header.Set(githubsync.HeaderDelivery, fmt.Sprint("delivery-", n))
	header.Set(githubsync.HeaderSignature, githubsync.Sign([]byte(secret), []byte(body)))
	w.post(change{"webhook", fmt.Sprint("issue ", n)}, "hooks/github", body, header, 3)
}

// post sends a change to any replica until one acknowledges it, and returns the id in the response.
func (w *workload) post(c change, path, body string, header http.Header, attempts int) (id string, ok bool) {
	header.Set("Authorization", "Bearer "+w.token)
	header.Set("Content-Type", "application/json")
	for range attempts {
		w.mu.Lock()
		addr := w.replicas[rand.N(len(w.replicas))].Addr
		w.mu.Unlock()
		req, err := http.NewRequestWithContext(w.t.Context(), http.MethodPost, "http://"+addr+"/v1/tenants/"+w.tenant+"/"+path, bytes.NewBufferString(body))
		if err != nil {
			w.t.Error(err)
			return "", false
		}
		req.Header = header
		if resp, err := client.Do(req); err == nil {
			var response struct{ ID string }
			err = json.NewDecoder(resp.Body).Decode(&response)
			_ = resp.Body.Close()
			if err == nil && resp.StatusCode/100 == 2 {
				w.mu.Lock()
				w.acknowledged[c] = time.Now()
				w.mu.Unlock()
				return response.ID, true
			}
			// 409: an earlier request with this idempotency key may still be in progress.
			assert.Contains(w.t, []int{http.StatusServiceUnavailable, http.StatusConflict}, resp.StatusCode, "%v", c)
		}
		time.Sleep(time.Second)
	}
	return "", false
}

// await returns when n more changes have been acknowledged, and all changes up to then were launched.
func (w *workload) await(n int) {
	w.t.Helper()
	snapshot := func() []change {
		w.mu.Lock()
		defer w.mu.Unlock()
		return slices.Collect(maps.Keys(w.acknowledged))
	}
	want := len(snapshot()) + n
	chaos.Eventually(w.t, "changes to be acknowledged", func() bool { return len(snapshot()) >= want })
	owed := snapshot()
	assert.EventuallyWithT(w.t, func(t *assert.CollectT) {
		w.mu.Lock()
		defer w.mu.Unlock()
		owed = slices.DeleteFunc(owed, func(c change) bool { return w.accepted[c] != nil })
		assert.Empty(t, owed, "acknowledged, but not launched")
	}, time.Minute, 100*time.Millisecond)
}

// check waits for the last launches after the load has stopped. Each change must have one key, and
// the bot that can't deduplicate must have received it once. It returns all rows.
func (w *workload) check() (rows []trigger.Effect) {
	w.t.Helper()
	w.await(0)
	// This includes the rows of changes that took effect without being acknowledged.
	require.EventuallyWithT(w.t, func(t *assert.CollectT) {
		var err error
		rows, err = w.store.EffectList(w.t.Context(), trigger.EffectQuery{TenantID: w.tenant, Limit: 100_000, Fields: []string{"state", "worker", "lost"}})
		require.NoError(t, err)
		for _, row := range rows {
			require.Equal(t, trigger.StateDone, row.State, row.ID)
		}
	}, 30*time.Second, 500*time.Millisecond)
	for _, row := range rows {
		assert.Zero(w.t, row.Lost, "%s waited for its lease to expire, although no replica died", row.ID)
	}
	w.run(chaos.Binary, "fsck")
	w.mu.Lock()
	defer w.mu.Unlock()
	keys := make(map[change]string)
	for key, c := range w.owners {
		assert.Empty(w.t, keys[c], "%v has a second key, %s", c, key)
		keys[c] = key
		if c.kind == "move" {
			assert.Len(w.t, w.accepted[c], 1, "%v", c)
		}
	}
	w.t.Logf("%d changes were acknowledged, and %d launched", len(w.acknowledged), len(w.accepted))
	return rows
}
