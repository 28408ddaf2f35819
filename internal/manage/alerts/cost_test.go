package alerts

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/event"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// steppedStore is a MongoDB store whose clock only the test advances.
type steppedStore struct {
	*boardmongo.Store
	now time.Time
}

func (s *steppedStore) Now() time.Time { return s.now }

// customers is a fleet on MongoDB, whose periodic checks the test runs by itself.
type customers struct {
	t       *testing.T
	store   *steppedStore
	api     *api.API
	watcher *Watcher
	metrics *ops.Health

	mu sync.Mutex
	// sent counts the commands by collection.
	sent map[string]int
}

// newCustomers gives a fifth of the tenants a failed launch of their members, and another fifth no runs.
func newCustomers(t *testing.T, tenants int) *customers {
	ctx := t.Context()
	c := &customers{t: t, sent: make(map[string]int)}
	monitor := &event.CommandMonitor{Started: func(_ context.Context, e *event.CommandStartedEvent) {
		coll, _ := e.Command.Lookup(e.CommandName).StringValueOK()
		c.mu.Lock()
		defer c.mu.Unlock()
		if coll != "" {
			c.sent[coll]++
		}
	}}
	observed, err := boardmongo.Connect(ctx, boardmongo.Params{URI: testdb.URI(t), Database: testdb.Store(t).Database().Name(), Monitor: monitor})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, observed.Close(context.WithoutCancel(ctx))) })
	// No tenant's hourly check comes due in this minute after its first round.
	c.store = &steppedStore{observed, observed.Now().Truncate(time.Minute)}
	for i := range tenants {
		c.add(fmt.Sprint("t", i), i%5 == 0, i%5 == 1)
	}
	board := engine.NewBoard(c.store, zerolog.Nop())
	c.api = api.New(api.Params{Store: c.store, As: &trigger.Token{Name: "cli", Role: trigger.RoleAdmin}})
	c.metrics = api.New(api.Params{Store: c.store}).Health()
	c.watcher = New(Params{
		Store: c.store, Health: api.New(api.Params{Store: c.store}).Health(), Relay: board.Relay, Logger: zerolog.Nop(), PagesURL: func() string { return "" },
	})
	return c
}

func (c *customers) add(id string, failed, usedUp bool) {
	ctx := c.t.Context()
	customer := &trigger.Tenant{ID: id, Name: id, Revision: 1}
	if usedUp {
		customer.MemberLimits.RunsPerMonth = trigger.LimitOf(0)
	}
	require.NoError(c.t, c.store.Tenants().Save(ctx, customer))
	require.NoError(c.t, c.store.Bots().Save(ctx, &trigger.Bot{TenantID: id, ID: "app", Revision: 1}))
	alert := trigger.Subscription{TenantID: id, ID: "problems", Revision: 1, Requires: []string{trigger.FeatureProblems}}
	alert.BotID = "app"
	alert.On.Kinds = trigger.ProblemKinds()
	rule := trigger.Subscription{TenantID: id, ID: member.NamePrefix + "rule", Revision: 1, ByMember: true}
	rule.BotID = "app"
	require.NoError(c.t, c.store.Subscriptions().Save(ctx, &alert))
	require.NoError(c.t, c.store.Subscriptions().Save(ctx, &rule))
	if failed {
		_, err := c.store.EffectMaterialize(ctx, id, []trigger.Effect{{
			ID: trigger.EffectID(trigger.EventID(id, 1), rule.ID), TenantID: id, Kind: trigger.KindLaunch, Lane: trigger.LaneBot("app"), State: trigger.StateFailed,
			Reason: trigger.ReasonPermanent, SubscriptionID: rule.ID, BotID: "app", Members: trigger.MemberOwn, UpdatedAt: c.store.now,
		}})
		require.NoError(c.t, err)
	}
}

// during returns the commands of some work, by collection.
func (c *customers) during(work func()) map[string]int {
	c.mu.Lock()
	clear(c.sent)
	c.mu.Unlock()
	work()
	c.mu.Lock()
	defer c.mu.Unlock()
	sent := c.sent
	c.sent = make(map[string]int)
	return sent
}

func (c *customers) round() {
	c.store.now = c.store.now.Add(freshFor)
	require.NoError(c.t, c.watcher.round(c.t.Context()))
}

func (c *customers) post(path, body string) {
	w := httptest.NewRecorder()
	req := httptest.NewRequestWithContext(c.t.Context(), http.MethodPost, path, strings.NewReader(body))
	req.Header.Set("Content-Type", "application/json")
	c.api.ServeHTTP(w, req)
	require.Less(c.t, w.Code, http.StatusMultipleChoices, w.Body)
}

func total(sent map[string]int) (n int) {
	for _, count := range sent {
		n += count
	}
	return n
}

func TestT6_IdleCustomersAndTheirSignInsCostTheSameInAnyFleet(t *testing.T) {
	t.Parallel()
	measure := func(tenants int) (idle, signIn, apply int) {
		c := newCustomers(t, tenants)
		c.round()
		for _, id := range []string{"t0", "t1"} {
			ledger, err := c.store.Receipts().Get(t.Context(), id, ledgerID)
			require.NoError(t, err)
			require.Len(t, ledger.Problems.Problems, 1)
		}
		idle = total(c.during(c.round))
		c.post("/v1/tokens", `{"name":"mona","tenant":"t0","role":"member","invitation":true}`)
		signIn = total(c.during(c.round))
		c.post("/v1/apply", `{"file":"tenants: [{id: t0, name: Renamed}]"}`)
		return idle, signIn, total(c.during(c.round))
	}
	idle, signIn, apply := measure(5)
	require.LessOrEqual(t, idle, 15)
	require.Equal(t, idle, signIn)
	require.Greater(t, apply, idle, "its tenant is checked")
	largeIdle, largeSignIn, largeApply := measure(40)
	require.Equal(t, []int{idle, signIn, apply}, []int{largeIdle, largeSignIn, largeApply})
}

func TestT6_TheCheckForTheMetricsReadsOnlyWhatHasChanged(t *testing.T) {
	t.Parallel()
	for name, tenants := range map[string]int{"a fleet that is checked whole": 2, "a large fleet": 51} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCustomers(t, tenants)
			var totals trigger.FleetHealth
			check := func() {
				var err error
				totals, err = c.metrics.Totals(t.Context())
				require.NoError(t, err)
			}
			failing := int64(tenants+4) / 5
			for totals.MemberProblems["failed"]["warning"] < failing { // a slow check leaves tenants to the next one
				require.Positive(t, c.during(check)["boards"])
			}
			// A launch leaves its lane marked until its lease would have ended.
			leftover := trigger.LaneMark{TenantID: "t1", Lane: trigger.LaneBot("app"), Due: c.store.now.Add(5 * time.Minute)}
			require.NoError(t, c.store.LaneMarkMany(t.Context(), []trigger.LaneMark{leftover}))
			idle := c.during(check)
			require.Equal(t, failing, totals.MemberProblems["failed"]["warning"])
			require.Zero(t, idle["boards"])
			if tenants > 2 {
				require.Zero(t, idle["bot_instances"], "no tenant is checked")
			}

			bot, err := c.store.Bots().Get(t.Context(), "t0", "app")
			require.NoError(t, err)
			require.NoError(t, c.store.Bots().Delete(t.Context(), "t0", bot.ID, bot.Revision))
			c.post("/v1/apply", `{"file":"tenants: [{id: t0, name: Renamed}]"}`)
			require.Equal(t, 1, c.during(check)["boards"])
			require.EqualValues(t, 2, totals.Problems["reference_broken"]["warning"])
		})
	}
}

func (c *customers) checkMetrics() (totals trigger.FleetHealth, commands int) {
	sent := c.during(func() {
		var err error
		totals, err = c.metrics.Totals(c.t.Context())
		require.NoError(c.t, err)
	})
	return totals, total(sent)
}

// settleMetrics checks until each tenant has had its check. A slow check leaves tenants to the next one.
func (c *customers) settleMetrics(tenants int) (idleCommands int) {
	for totals, _ := c.checkMetrics(); totals.MemberProblems["failed"]["warning"] < int64(tenants+4)/5; {
		totals, _ = c.checkMetrics()
	}
	_, idleCommands = c.checkMetrics()
	return idleCommands
}

func TestT6_TheCheckForTheMetricsSkipsWorkThatCannotBeLateYet(t *testing.T) {
	t.Parallel()
	const tenants = 51
	c := newCustomers(t, tenants)
	idle := c.settleMetrics(tenants)
	for i := 2; i < tenants; i += 5 {
		id := fmt.Sprint("t", i)
		_, err := c.store.EffectMaterialize(t.Context(), id, []trigger.Effect{{
			ID: trigger.EffectID(trigger.EventID(id, 2), "problems"), TenantID: id, Kind: trigger.KindLaunch, Lane: trigger.LaneBot("app"),
			State: trigger.StatePending, SubscriptionID: "problems", BotID: "app", CreatedAt: c.store.now, NotBefore: c.store.now,
		}})
		require.NoError(t, err)
		require.NoError(t, c.store.LaneMarkMany(t.Context(), []trigger.LaneMark{{TenantID: id, Lane: trigger.LaneBot("app"), Due: c.store.now}}))
	}
	totals, busy := c.checkMetrics()
	require.LessOrEqual(t, busy, idle+5)
	require.False(t, totals.Partial)

	c.store.now = c.store.now.Add(61 * time.Second)
	c.metrics.Served = true
	totals, _ = c.checkMetrics()
	require.EqualValues(t, 10, totals.Problems["waiting"]["critical"])
}

func TestT6_TheCheckForTheMetricsSkipsTheUnchangedTenantsOfAMediumFleet(t *testing.T) {
	t.Parallel()
	const tenants = 20
	c := newCustomers(t, tenants)
	require.Less(t, c.settleMetrics(tenants), 2*tenants)
	c.store.now = c.store.now.Add(5 * time.Minute)
	_, commands := c.checkMetrics()
	require.Greater(t, commands, 10*tenants, "it reads each tenant again")
}

// keepBusy gives each tenant a pending launch.
func (c *customers) keepBusy(tenants int, due time.Time) {
	for i := range tenants {
		id := fmt.Sprint("t", i)
		row := trigger.Effect{
			ID: trigger.EffectID(trigger.EventID(id, 1), "problems"), TenantID: id, Kind: trigger.KindLaunch, Lane: trigger.LaneBot("app"),
			State: trigger.StatePending, SubscriptionID: "problems", BotID: "app", CreatedAt: c.store.now, NotBefore: due,
		}
		_, err := c.store.EffectMaterialize(c.t.Context(), id, []trigger.Effect{row})
		require.NoError(c.t, err)
		require.NoError(c.t, c.store.LaneMarkMany(c.t.Context(), []trigger.LaneMark{{TenantID: id, Lane: row.Lane, Due: row.NotBefore}}))
	}
}

func TestT6_TheCheckForTheMetricsReadsFewOfManyBusyTenants(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		tenants, commandsMax int
		dueIn                time.Duration
		late                 bool
	}{
		"a large fleet that is punctual": {120, 100, 10 * time.Minute, false},
		"a large fleet that is late":     {120, 600, -10 * time.Minute, true},
		"a medium fleet that is late":    {50, 400, -10 * time.Minute, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fleet := newCustomers(t, 0)
			fleet.metrics.Served = true
			for i := range c.tenants {
				fleet.add(fmt.Sprint("t", i), false, false)
			}
			fleet.keepBusy(c.tenants, fleet.store.now.Add(c.dueIn))
			fleet.checkMetrics()
			for range 3 {
				fleet.store.now = fleet.store.now.Add(15 * time.Second)
				totals, commands := fleet.checkMetrics()
				t.Logf("%d commands", commands)
				require.LessOrEqual(t, commands, c.commandsMax)
				require.Equal(t, c.late, totals.Problems["waiting"]["critical"] > 0)
			}
		})
	}
}
