package monitor

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/outage"
	"github.com/triggerd/triggerd/internal/web"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// admin reads a store through the API and the web UI.
type admin struct {
	t       *testing.T
	handler http.Handler
	token   string
}

func newAdmin(t *testing.T, store trigger.Store) *admin {
	t.Helper()
	handler := api.New(api.Params{Store: store, Logger: zerolog.Nop()})
	pages := web.New(web.Params{API: handler, Store: store})
	for _, prefix := range web.Prefixes {
		handler.Handle(prefix, pages.ServeHTTP)
	}
	_, token, err := api.TokenCreate(t.Context(), store, api.TokenParams{Name: "lisa", Role: trigger.RoleAdmin})
	require.NoError(t, err)
	return &admin{t, handler, token}
}

// status returns all that the command prints for a tenant, or for the fleet.
func (a *admin) status(tenantID string) (string, *ops.HealthReport) {
	a.t.Helper()
	c, err := client.New(client.Params{Handler: a.handler, Token: a.token})
	require.NoError(a.t, err)
	path := client.Path("status")
	if tenantID != "" {
		path = call.TenantPath(tenantID, "status")
	}
	var report ops.HealthReport
	_, err = c.Get(a.t.Context(), path, nil, &report)
	require.NoError(a.t, err)
	var out strings.Builder
	caller := &call.APIClient{Client: c, Streams: output.Streams{Out: &out, Err: &out}}
	require.NoError(a.t, (&StatusCmd{Tenant: tenantID}).say(a.t.Context(), caller, &report, "all tenants"))
	return out.String(), &report
}

var tag = regexp.MustCompile(`<[^>]*>`)

// page returns the text of a page, without its tags.
func (a *admin) page(path string) string {
	a.t.Helper()
	request := httptest.NewRequestWithContext(a.t.Context(), http.MethodGet, path, http.NoBody)
	request.AddCookie(&http.Cookie{Name: "triggerd", Value: a.token})
	response := httptest.NewRecorder()
	a.handler.ServeHTTP(response, request)
	require.Equal(a.t, http.StatusOK, response.Code, response.Body.String())
	return oneLine(tag.ReplaceAllString(response.Body.String(), " "))
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// tenantsHeadEnd is the last text of the head of the page Tenants, which the causes follow.
const tenantsHeadEnd = "until an admin resumes them. Reason Pause "

const outageTenants = 30

// outageCase is a host that all tenants share, and that responds to each launch with an error.
type outageCase struct {
	err        trigger.LaunchError
	hangs      bool
	feed       bool
	maxRunning int
	launches   int // of each tenant
	what       string
}

// start creates the tenants and their launches.
func (c *outageCase) start(t *testing.T, r *enginetest.Replica) {
	t.Helper()
	r.StartAll(t)
	for i := range outageTenants {
		id := fmt.Sprintf("t%02d", i)
		bot := &trigger.Bot{TenantID: id, ID: "app", Revision: 1}
		bot.BotSpec = trigger.BotSpec{URL: "https://app.invalid/" + id, Replay: trigger.ReplaySafe, Reports: c.maxRunning > 0, RunningMax: c.maxRunning}
		sub := &trigger.Subscription{TenantID: id, ID: "send", Revision: 1}
		sub.SubscriptionSpec = trigger.SubscriptionSpec{BotID: bot.ID, Feed: c.feed}
		if !c.feed {
			sub.If.LabelsAll = []string{"go"}
		}
		require.NoError(t, r.Store.Tenants().Save(t.Context(), &trigger.Tenant{ID: id, Revision: 1}))
		require.NoError(t, r.Store.Bots().Save(t.Context(), bot))
		require.NoError(t, r.Store.Subscriptions().Save(t.Context(), sub))
		for n := range c.launches {
			if c.feed {
				r.Change(t, id, tracker.KeyedCardID(fmt.Sprint("c", n%2)), changeKeyedCard)
			} else {
				r.CreateCard(t, id, fmt.Sprint("c", n), "go")
			}
		}
		r.Drain(t, id)
	}
}

func changeKeyedCard(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
	card = cmp.Or(card, &tracker.Card{BoardID: "b1", ColumnID: "open", Title: "Card", AppKey: "key"})
	moved := &tracker.BoardEvent{Kind: tracker.KindMoved, Actor: enginetest.Mona, FromColumn: card.ColumnID, ToColumn: card.ColumnID + "x"}
	card.ColumnID = moved.ToColumn
	return card, moved, nil
}

func TestW30_AnOutageIsOneCause(t *testing.T) {
	t.Parallel()
	type failure = trigger.LaunchError
	busy := failure{Status: 429, Definite: true, Busy: true, RetryAfter: 5 * time.Second}
	for name, c := range map[string]outageCase{
		"500":             {err: failure{Status: 500}, launches: 8, what: "returned 500"},
		"503, one launch": {err: failure{Status: 503, Definite: true}, launches: 1, what: "returned 503"},
		"refused":         {err: failure{Definite: true}, launches: 12, what: "gave no response"},
		"timeout":         {hangs: true, launches: 2, what: "gave no response"},
		"one slot":        {err: failure{Status: 504}, maxRunning: 1, launches: 8, what: "returned 504"},
		"feed":            {err: failure{Status: 404, Definite: true, Permanent: true}, feed: true, launches: 8, what: "returned 404"},
		"busy":            {err: busy, launches: 8, what: "is busy"},
		"busy, two":       {err: busy, launches: 2, what: "is busy"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, c.run)
		})
	}
}

func (c *outageCase) run(t *testing.T) {
	c.err.Host = "app.invalid"
	c.err.Message = "bot at app.invalid is down"
	var fixed atomic.Bool
	r := enginetest.NewReplica(boardmem.New(), "r1", func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		if fixed.Load() {
			return trigger.Launched{}, nil
		}
		if c.hangs {
			time.Sleep(30 * time.Second)
		}
		return trigger.Launched{}, new(c.err)
	})
	c.start(t, r)
	a := newAdmin(t, r.Store)
	total := outageTenants * c.launches
	for _, wait := range []time.Duration{2 * time.Minute, 3*time.Minute + 7*time.Second} {
		enginetest.Pass(wait)
		status, report := a.status("")
		assert.LessOrEqual(t, strings.Count(status, "\n"), 5, status)
		assert.Regexp(t, fmt.Sprintf(`(?m)^\w{12} +0 +%d +30 +\S+ +\S+ +app.invalid %s \(bot app\)`, total, c.what), status)
		assert.NotContains(t, status, "resume")
		assert.NotEmpty(t, report.Troubles, "the JSON keeps its entries, and the command its exit code")
		assert.Nil(t, report.Failures)
		first := fmt.Sprintf("%d waiting launches in 30 tenants, with 1 cause app.invalid %s (bot app)", total, c.what)
		assert.Contains(t, a.page("/workspaces"), tenantsHeadEnd+first)
	}
	if !c.err.Busy { // between two rests, the pause has ended
		own, _ := a.status("t07")
		assert.Contains(t, oneLine(own), "bot at app.invalid is down")
	}

	fixed.Store(true)
	enginetest.Pass(20 * time.Minute)
	_, report := a.status("")
	assert.Nil(t, report.Outages)
}

func TestW35_EachViewNamesALaunchThatIsAlwaysBusy(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	a := newAdmin(t, store)
	plant := func(from, to int) {
		for i := from; i < to; i++ {
			n := outage.NewTenant(t, store, i)
			n.Add(t, store, n.Busy(n.Began))
		}
	}
	plant(0, 2)
	const entry = `launch 1/ship of deploy rejected for over an hour (2 h ago): the bot keeps responding that it is busy
    triggerd launches show 1/ship --tenant t001
    triggerd launches discard 1/ship --tenant t001
    Fix the receiver, or discard what it will never accept.
`
	own, _ := a.status("t001")
	assert.Equal(t, "✗ "+oneLine(entry), oneLine(own))
	fleet, _ := a.status("")
	assert.Contains(t, oneLine(fleet), "✗ t001: "+oneLine(entry))
	assert.Regexp(t, `Launch 1/ship of deploy rejected for over an hour Since .* Fix the receiver, .* Open it`, a.page("/w/t001/attention"))

	plant(2, outageTenants)
	fleet, _ = a.status("")
	assert.Equal(t, 5, strings.Count(fleet, "\n"), fleet)
	assert.Contains(t, fleet, "for over an hour, such as: triggerd launches show 1/ship --tenant t000")
}

func TestStatusFoldsABreakerThatOutlastsItsRetries(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	fleet := outage.Seed(t, store, 3)
	for _, n := range fleet[:2] {
		n.Pause(t, store, trigger.Pause{By: trigger.PausedByTriggerd, Until: store.Now().Add(time.Hour)})
	}
	fleet[2].Pause(t, store, trigger.Pause{By: "mona"})
	status, _ := newAdmin(t, store).status("")
	require.Equal(t, []string{"resume --tenant t002"}, regexp.MustCompile(`resume --tenant \w+`).FindAllString(status, -1))
}
