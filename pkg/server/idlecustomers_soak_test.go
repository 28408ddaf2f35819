//go:build soak

package server

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/event"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const customerFile = `
tenants:
  - id: %s
    member_limits: {runs_per_month: %d}
    boards: [{name: work, columns: [{id: todo}]}]
    bots: [{name: app, url: "https://app.example/feed", secret: {env: SECRET}}]
    triggers:
      - {name: sync, feed: true, bot: app}
      - {name: problems, on: {kinds: [triggerd.problem_opened, triggerd.problem_cleared]}, when: event.problem.by_member, bot: app}
`

const customerSecret = "the secret of the application's own bot"

// idleFleet is a replica on MongoDB whose commands are counted. Those of store are not.
type idleFleet struct {
	*bundle
	t        *testing.T
	store    *boardmongo.Store
	admin    string
	commands atomic.Int64

	mu sync.Mutex
	// open has the tenants whose application has been told of a problem, and not of its end.
	open map[string]bool
}

func startIdleFleet(t *testing.T) *idleFleet {
	ctx := t.Context()
	f := &idleFleet{t: t, store: testdb.Store(t), open: make(map[string]bool)}
	monitor := &event.CommandMonitor{Started: func(context.Context, *event.CommandStartedEvent) { f.commands.Add(1) }}
	observed, err := boardmongo.Connect(ctx, boardmongo.Params{URI: testdb.URI(t), Database: f.store.Database().Name(), Monitor: monitor})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, observed.Close(context.WithoutCancel(ctx))) })
	f.bundle = start(t, func(_ *bundle, p *Params) {
		p.Store = observed
		p.Launcher = servertest.LaunchFunc(f.receive)
		p.Settled = nil
	})
	_, f.admin, err = api.TokenCreate(ctx, f.store, api.TokenParams{Name: "test", Role: trigger.RoleAdmin})
	require.NoError(t, err)
	return f
}

// receive is the application, and the members' webhooks, which respond with 404.
func (f *idleFleet) receive(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	if r.Bot.OfMembers() || tracker.NameOf(r.BotID) != "app" {
		return trigger.Launched{}, &trigger.LaunchError{Message: "status 404", Status: http.StatusNotFound, Permanent: true, Definite: true}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if strings.Contains(r.Body, string(trigger.KindProblemOpened)) {
		f.open[r.TenantID] = true
	} else if strings.Contains(r.Body, string(trigger.KindProblemCleared)) {
		delete(f.open, r.TenantID)
	}
	return trigger.Launched{}, nil
}

func (f *idleFleet) call(token, method, path, body string) string {
	f.t.Helper()
	a := f.send(f.t, token, method, path, "", body)
	require.Less(f.t, a.Status, http.StatusMultipleChoices, a.Body)
	return a.Body
}

// provision applies a customer's file through the API.
func (f *idleFleet) provision(id string, runs int) {
	body, err := json.Marshal(api.ApplyBody{File: fmt.Sprintf(customerFile, id, runs), Secrets: []api.ApplySecret{{Env: "SECRET", Text: customerSecret}}})
	require.NoError(f.t, err)
	f.call(f.admin, "POST", "/v1/apply", string(body))
}

// provisionDirectly applies that file to the database, as the CLI can.
func (f *idleFleet) provisionDirectly(id string, runs int) {
	file, err := apply.Parse("file", fmt.Appendf(nil, customerFile, id, runs))
	require.NoError(f.t, err)
	_, err = apply.Apply(f.t.Context(), file, apply.Params{Store: f.store, Sealer: f.Sealer, Clock: f.store, Secrets: map[apply.SecretRef]string{{Env: "SECRET"}: customerSecret}})
	require.NoError(f.t, err)
}

// fireRule has a member create a trigger and fire it once. It returns the member's token.
func (f *idleFleet) fireRule(id string, webhook bool) string {
	_, token, err := api.TokenCreate(f.t.Context(), f.store, api.TokenParams{Name: "mona", Role: trigger.RoleMember, TenantID: id})
	require.NoError(f.t, err)
	at := "/v1/tenants/" + id
	action := `"do":{"add_labels":["seen"]}`
	if webhook {
		f.call(token, "POST", at+"/bots", `{"name":"m-hook","url":"https://customer.example/hook","secret":"the secret of the customer's own webhook"}`)
		action = `"bot":"m-hook"`
	}
	f.call(token, "POST", at+"/subscriptions", `{"name":"m-rule","on":{"board":"work","kinds":["card.created"]},`+action+`}`)
	f.call(f.admin, "POST", at+"/cards", `{"board":"work","column":"todo","title":"One"}`)
	return token
}

// awaitOpen waits until so many tenants have an open problem, and returns how long that took.
func (f *idleFleet) awaitOpen(want int) time.Duration {
	f.t.Helper()
	began := time.Now()
	require.EventuallyWithT(f.t, func(t *assert.CollectT) {
		f.mu.Lock()
		defer f.mu.Unlock()
		assert.Len(t, f.open, want)
	}, servertest.Wait, 100*time.Millisecond)
	return time.Since(began)
}

// rate does some work, and returns the replica's commands a second from its start until a time has passed.
func (f *idleFleet) rate(over time.Duration, work func()) float64 {
	began := time.Now()
	before := f.commands.Load()
	work()
	time.Sleep(over)
	return float64(f.commands.Load()-before) / time.Since(began).Seconds()
}

// Of 1,000 customers, 200 have a failed webhook, and 200 have used up their runs.
func TestSoakIdleCustomers(t *testing.T) {
	const tenants, troubled = 1000, 400
	f := startIdleFleet(t)
	for i := range tenants {
		switch id := fmt.Sprint("t", i); i % 5 {
		case 0:
			f.provision(id, 100)
			f.fireRule(id, true)
		case 1:
			f.provision(id, 1)
			f.fireRule(id, false)
		default:
			f.provision(id, 100)
		}
	}
	f.awaitOpen(troubled)
	require.EventuallyWithT(t, func(c *assert.CollectT) { // a worker visits each lane once more when a lease would have ended
		lanes, err := f.store.LanesDue(t.Context(), f.store.Now().Add(time.Hour), 1)
		require.NoError(c, err)
		assert.Empty(c, lanes)
	}, 2*servertest.Wait, time.Second)

	idle := f.rate(3*time.Minute, func() {})
	used := f.rate(time.Minute, func() {
		for range 6 {
			f.call(f.admin, "POST", "/v1/tokens", `{"name":"mona","tenant":"t2","role":"member","invitation":true}`)
		}
		f.provision("t2", 200)
	})
	t.Logf("commands a second: %.1f when idle, %.1f with six sign-ins and an apply", idle, used)
	assert.LessOrEqual(t, idle, 20.0)
	assert.LessOrEqual(t, used, idle+8, "which of the hourly checks fall into one minute varies")

	inTime := func(what string, open int) {
		took := f.awaitOpen(open)
		t.Logf("%s reached the application after %v", what, took.Round(time.Second))
		assert.Less(t, took, 30*time.Second, what)
	}
	member := f.fireRule("t3", true)
	inTime("a new problem", troubled+1)
	f.provisionDirectly("t1", 50)
	inTime("a limit that was raised in the database", troubled)
	f.call(member, "DELETE", "/v1/tenants/t3/subscriptions/m-rule", "")
	inTime("the end of a deleted trigger's problem", troubled-1)
}
