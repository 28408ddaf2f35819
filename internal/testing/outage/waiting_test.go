package outage_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/botpace"
	"github.com/triggerd/triggerd/internal/testing/outage"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func waiting(o *ops.Outages) (out []string) {
	if o == nil {
		return nil
	}
	for _, c := range o.Causes {
		out = append(out, fmt.Sprint(c.Waiting, " in ", c.Tenants, ": ", c.What))
	}
	return out
}

func newHealth(store trigger.Store) *ops.Health {
	return &ops.Health{Store: store, Served: true, Config: func(context.Context, string) ([]ops.Trouble, error) { return nil, nil }}
}

func check(t *testing.T, store trigger.Store, tenantID string) *ops.HealthReport {
	t.Helper()
	report, err := newHealth(store).Check(t.Context(), tenantID)
	require.NoError(t, err)
	return report
}

func breaker(until time.Time, cause botpace.PauseCause) trigger.Pause {
	return trigger.Pause{By: trigger.PausedByTriggerd, Until: until, Cause: cause}
}

func inLine(row trigger.Effect, key string, first bool) trigger.Effect {
	row.OrderKey = key
	if !first {
		row.State = trigger.StateWaiting
		row.Reason = trigger.ReasonOrder
	}
	return row
}

// Each case is a tenant with one more launch, which is untried and has no order.
func TestW30_WhichLaunchesWaitForAnOutage(t *testing.T) {
	t.Parallel()
	type tenant = outage.Tenant
	onEachStore(t, func(t *testing.T, store trigger.Store) {
		now := store.Now()
		soon := now.Add(time.Hour)
		editBot := func(n *tenant, change func(*trigger.BotSpec)) {
			change(&n.Bot.BotSpec)
			n.Bot.Revision++
			require.NoError(t, store.Bots().Save(t.Context(), n.Bot))
		}
		holdSlot := func(n *tenant, host string, slots int) {
			editBot(n, func(b *trigger.BotSpec) {
				b.Reports = true
				b.RunningMax = slots
			})
			row := n.Retried(host, 504)
			row.Slot = trigger.SlotPrefix(n.ID, n.Bot.ID) + "0"
			n.Add(t, store, row)
		}
		cases := []struct {
			name, want string
			arrange    func(*tenant)
		}{
			{"healthy", "", func(*tenant) {}},
			{"one retry", "1 in 1: one.example returned 500", func(n *tenant) { n.Add(t, store, n.Retried("one.example", 500)) }},
			{"during an attempt", "1 in 1: hangs.example gave no response", func(n *tenant) {
				row := n.Retried("hangs.example", 0)
				row.State = trigger.StateClaimed
				n.Add(t, store, row)
			}},
			{"open breaker", "3 in 1: open.example returned 503", func(n *tenant) {
				n.Add(t, store, n.Retried("open.example", 503), inLine(n.Untried(), "other", false))
				n.Pause(t, store, breaker(soon, botpace.Errors))
			}},
			{"unreachable", "2 in 1: gone.example gave no response", func(n *tenant) {
				n.Add(t, store, n.Retried("gone.example", 0))
				n.Pause(t, store, breaker(now.Add(-time.Minute), ""))
			}},
			{"old breaker", "", func(n *tenant) { n.Pause(t, store, breaker(now.Add(-time.Minute), "")) }},
			{"failed runs", "1 in 1: bot deploy keeps failing", func(n *tenant) { n.Pause(t, store, breaker(soon, "")) }},
			{"paused by a person", "", func(n *tenant) {
				n.Add(t, store, n.Retried("paused.example", 500))
				n.Pause(t, store, trigger.Pause{By: "mona"})
			}},
			{"only its line", "2 in 1: feed.example returned 404", func(n *tenant) {
				n.Add(t, store, inLine(n.Retried("feed.example", 404), "a", true), inLine(n.Untried(), "a", false), inLine(n.Untried(), "b", false))
			}},
			{"all slots", "2 in 1: full.example returned 504", func(n *tenant) { holdSlot(n, "full.example", 1) }},
			{"some slots", "1 in 1: half.example returned 504", func(n *tenant) { holdSlot(n, "half.example", 2) }},
			{"busy bot", "1 in 1: busy.example is busy", func(n *tenant) {
				editBot(n, func(b *trigger.BotSpec) { b.URL = "https://Busy.example/${secret}" })
				n.Pause(t, store, breaker(soon, botpace.Busy))
			}},
			{"recovered", "", func(n *tenant) { n.Pause(t, store, breaker(soon, botpace.Recovered)) }},
			{"busy launch", "1 in 1: bot deploy is busy", func(n *tenant) { n.Add(t, store, n.Busy(now.Add(-2*time.Minute))) }},
			{"briefly busy launch", "", func(n *tenant) { n.Add(t, store, n.Busy(soon)) }},
		}
		var all []string
		for i, c := range cases {
			n := outage.NewTenant(t, store, i)
			c.arrange(n)
			n.Add(t, store, n.Untried())
			var want []string
			if c.want != "" {
				want = append(want, c.want)
			}
			assert.Equal(t, want, waiting(read(t, store, n.ID).Outages), c.name)
			all = append(all, want...)
		}
		fleet := read(t, store, "")
		assert.ElementsMatch(t, all, waiting(fleet.Outages))
		assert.Empty(t, fleet.Causes, "none has failed")
		assert.Zero(t, fleet.Count)
	})
}

func TestW30_AnOutageHasTheCauseOfItsFailures(t *testing.T) {
	t.Parallel()
	onEachStore(t, func(t *testing.T, store trigger.Store) {
		for _, n := range outage.Seed(t, store, 3) {
			n.Add(t, store, n.Retried("chat.example", 503), n.Untried())
			n.Pause(t, store, breaker(store.Now().Add(time.Hour), botpace.Errors))
		}
		all := read(t, store, "")
		require.Equal(t, []string{"6 in 3: chat.example returned 503"}, waiting(all.Outages))
		assert.Equal(t, "40 failed launches in 3 tenants, with 3 causes", all.String())
		failed, waits := all.Causes[2], all.Outages.Causes[0]
		assert.Equal(t, failed.ID, waits.ID)
		assert.Equal(t, []string{"deploy"}, failed.Bots)
		assert.Equal(t, []string{"deploy"}, waits.Bots)

		report := check(t, store, "")
		assert.Equal(t, all.Outages, report.Outages)
		for _, trouble := range report.Troubles {
			assert.Equal(t, trouble.Kind == ops.TroublePaused, trouble.OutageID == waits.ID, trouble.Title())
		}
		for want, filters := range map[int][]trigger.EffectFilter{
			1: {{BotID: "deploy"}, {SubscriptionID: "ship"}, {Reason: trigger.ReasonExhausted}},
			0: {{BotID: "other"}, {Reason: trigger.ReasonPermanent}, {UpdatedFrom: store.Now()}},
		} {
			for _, filter := range filters {
				found, err := ops.ReadFailures(t.Context(), store, "", filter)
				require.NoError(t, err)
				assert.Len(t, waiting(found.Outages), want, filter)
			}
		}
	})
}

func TestW30_ACutOutageSaysSoAndHidesNoTenant(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for name, open := range map[string]func(*testing.T) trigger.Store{
		"embedded": func(*testing.T) trigger.Store { return boardmem.New() },
		"MongoDB":  func(t *testing.T) trigger.Store { return testdb.Store(t) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			store := open(t)
			for i, count := range []int{10_001, 1} {
				n := outage.NewTenant(t, store, i)
				rows := make([]trigger.Effect, count)
				for j := range rows {
					rows[j] = n.Retried("a.example", 503)
				}
				n.Add(t, store, rows...)
			}
			require.Equal(t, "At least 10001 waiting launches in 2 tenants, with 1 cause", read(t, store, "").Outages.String())
		})
	}
}

func titles(troubles []ops.Trouble) (out []string) {
	for i := range troubles {
		out = append(out, troubles[i].Tenant+": "+troubles[i].Title())
	}
	return out
}

func TestW35_ALaunchThatIsAlwaysBusyIsNamed(t *testing.T) {
	t.Parallel()
	onEachStore(t, func(t *testing.T, store trigger.Store) {
		now := store.Now()
		long := now.Add(-61 * time.Minute).Truncate(time.Second)
		one, many, whole, young := outage.NewTenant(t, store, 0), outage.NewTenant(t, store, 1), outage.NewTenant(t, store, 2), outage.NewTenant(t, store, 3)
		one.Add(t, store, one.Busy(long))
		attempted := many.Busy(long)
		attempted.State = trigger.StateClaimed
		many.Add(t, store, attempted, many.Busy(long.Add(-time.Minute)), many.Busy(long), many.Busy(now))
		whole.Add(t, store, whole.Busy(long))
		whole.Pause(t, store, breaker(now.Add(time.Hour), botpace.Busy))
		young.Add(t, store, young.Busy(now.Add(-30*time.Minute)))

		want := []string{
			"t001: 3 launches of deploy rejected for over an hour, such as 2/ship",
			"t000: launch 1/ship of deploy rejected for over an hour",
			"t002: launches of deploy are paused",
		}
		assert.Equal(t, want, titles(check(t, store, "").Troubles))
		own := check(t, store, one.ID).Troubles
		require.Equal(t, want[1:2], titles(own))
		assert.WithinDuration(t, long, *own[0].Since, 0)
		assert.Equal(t, ops.SeverityWarning, own[0].Severity)
	})
}

func TestW35_ABusyBotHasOneAlertBetweenItsPauses(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	for i, endedAgo := range []time.Duration{0, 5 * time.Minute} {
		n := outage.NewTenant(t, store, i)
		n.Add(t, store, n.Busy(n.Began))
		n.Pause(t, store, breaker(store.Now().Add(-endedAgo), botpace.Busy))
		incidents, err := newHealth(store).Incidents(t.Context(), n.ID, nil)
		require.NoError(t, err)
		require.Len(t, incidents, 1)
		assert.Equal(t, endedAgo == 0, incidents[0].Secondary, "the breaker has the alert while it is open")
	}
}

// Its lane is due later than those of the other tenants, which have only a queue.
func TestW35_ALargeFleetFindsALaunchThatIsAlwaysBusy(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	for i := range 61 {
		n := outage.NewTenant(t, store, i)
		row := n.Untried()
		row.NotBefore = store.Now().Add(time.Minute)
		if i == 60 {
			row = n.Busy(n.Began)
		}
		n.Add(t, store, row)
		require.NoError(t, store.LaneMarkMany(t.Context(), []trigger.LaneMark{{TenantID: n.ID, Lane: row.Lane, Due: row.NotBefore}}))
	}
	require.Equal(t, []string{"t060: launch 2/ship of deploy rejected for over an hour"}, titles(check(t, store, "").Troubles))
}
