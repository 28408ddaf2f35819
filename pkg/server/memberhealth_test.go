package server

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// customers adds tenants whose members have a webhook and a trigger, each broken in one of several ways.
func (s *scene) customers(n int) {
	ctx := s.t.Context()
	for i := range n {
		id := fmt.Sprint("a-customer", i)
		require.NoError(s.t, s.Mem.Tenants().Save(ctx, &trigger.Tenant{ID: id, Revision: 1}))
		bot := &trigger.Bot{TenantID: id, ID: "hook", Revision: 1, BotSpec: trigger.BotSpec{Kind: trigger.BotHTTP, URL: "https://customer.example"}}
		bot.SetOfMembers(true)
		require.NoError(s.t, s.Mem.Bots().Save(ctx, bot))
		rule := &trigger.Subscription{TenantID: id, ID: "greet", Revision: 1, ByMember: true, SubscriptionSpec: trigger.SubscriptionSpec{BotID: "hook"}}
		theirs := func(e *trigger.Effect) {
			e.TenantID = id
			e.BotID = "hook"
			e.Lane = trigger.LaneBot("hook")
			e.Members = trigger.MemberOwn
		}
		switch i % 8 {
		case 0: // 404
			s.launch(trigger.StateFailed, theirs)
			s.launch(trigger.StateFailed, theirs)
		case 1: // 500, with replay: unsafe
			s.launch(trigger.StateReconcile, theirs)
		case 2: // timeouts or refused connections, and a backlog behind them
			s.launch(trigger.StatePending, theirs, failing)
			s.launch(trigger.StatePending, theirs)
		case 3:
			s.pause(trigger.Pause{TenantID: id, BotID: "hook", By: trigger.PausedByTriggerd, Until: time.Now().Add(time.Hour)})
			s.launch(trigger.StatePending, theirs)
		case 4: // a backlog behind a slow webhook
			s.launch(trigger.StatePending, theirs, due(-time.Hour))
		case 5:
			rule.Paused = true
			rule.PausedBy = trigger.StormGuard
		case 6:
			rule.Failing = "no such key"
		case 7:
			s.launch(trigger.StatePending, theirs, func(e *trigger.Effect) { e.Busy.Since = time.Now().Add(-2 * time.Hour) })
		}
		require.NoError(s.t, s.Mem.Subscriptions().Save(ctx, rule))
	}
}

// amongCustomers returns situations in which the operator has at most one problem, beside those of n customers.
func amongCustomers(n int) []situation {
	offered := func(e *trigger.Effect) { e.Members = trigger.MemberShared }
	feed := func(e *trigger.Effect) { e.Feed = true }
	list := []situation{
		{name: "only customers", arrange: func(*scene) {}},
		{
			name: "the feed is down", problems: []string{"retrying warning"}, alerts: []string{"TriggerdBotFailing ticket"},
			arrange: func(s *scene) { s.launch(trigger.StatePending, feed, failing) },
		},
		{
			name: "the feed is stalled", problems: []string{"waiting critical"}, alerts: []string{"TriggerdReadyRowsWait page"},
			arrange: func(s *scene) { s.launch(trigger.StatePending, feed) },
		},
		{
			name: "an offered bot rejects a launch", problems: []string{"failed warning"}, alerts: []string{"TriggerdDeadLettersGrow ticket"},
			arrange: func(s *scene) { s.launch(trigger.StateFailed, offered) },
		},
		{
			name: "an offered bot's launch is unconfirmed", problems: []string{"reconcile critical"}, alerts: []string{"TriggerdReconcile page"},
			arrange: func(s *scene) { s.launch(trigger.StateReconcile, offered) },
		},
		{
			name: "the operator's storm", problems: []string{"subscription_paused warning"}, alerts: []string{"TriggerdStormGuard ticket"},
			arrange: func(s *scene) { s.pauseTrigger(trigger.StormGuard) },
		},
		{
			name: "the operator's condition fails", problems: []string{"subscription_failing warning"}, alerts: []string{"TriggerdConfigurationBroken ticket"},
			arrange: func(s *scene) {
				require.NoError(s.t, s.Mem.Subscriptions().Save(s.t.Context(), &trigger.Subscription{
					TenantID: "acme", ID: "greet", Revision: 1, Failing: "no such key", SubscriptionSpec: trigger.SubscriptionSpec{BotID: servertest.BotID},
				}))
			},
		},
	}
	for i, c := range list {
		list[i].arrange = func(s *scene) {
			s.customers(n)
			c.arrange(s)
		}
	}
	return list
}

// The soak test gives the same situations to Prometheus.
func TestW30_TheGaugesWithoutTheMembersShareAreTheOperators(t *testing.T) {
	t.Parallel()
	for _, c := range amongCustomers(120) {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			samples := c.play(t).scraped(t).samples
			var problems []string
			var counted float64
			for name, share := range samples {
				total, isShare := strings.CutPrefix(name, "triggerd_fleet_member_")
				own := samples["triggerd_fleet_"+total] - share
				switch labels := labelPair.FindAllStringSubmatch(name, -1); {
				case !isShare, own == 0:
				case strings.HasPrefix(total, "problems"):
					problems = append(problems, slices.Repeat([]string{labels[0][2] + " " + labels[1][2]}, int(own))...)
				default:
					counted += own
				}
			}
			assert.Equal(t, c.problems, problems)
			isCounted := strings.Contains(c.name, "offered") || strings.Contains(c.name, "storm")
			assert.Equal(t, isCounted, counted == 1, "%v rows and storms are the operator's", counted)
			assert.Subset(t, samples, map[string]float64{
				`triggerd_fleet_member_effects{state="failed"}`:                30,
				`triggerd_fleet_member_effects{state="reconcile"}`:             15,
				`triggerd_fleet_member_paused_subscriptions{by="storm_guard"}`: 15,
			})
		})
	}
}

// Each rule that one of the members' problems would meet subtracts their share.
func TestW30_TheAlertRulesSubtractTheMembersShare(t *testing.T) {
	t.Parallel()
	rules := readAlerts(t)
	var met []string
	for name, share := range amongCustomers(8)[0].play(t).scraped(t).samples {
		if labels := labelPair.FindAllStringSubmatch(name, -1); strings.HasPrefix(name, "triggerd_fleet_member_problems") && share > 0 {
			met = append(met, alertsFor(rules, labels[0][2], labels[1][2])...)
		}
	}
	slices.Sort(met)
	require.Len(t, slices.Compact(slices.Clone(met)), 6)
	for _, rule := range rules.Groups[0].Rules {
		if !slices.Contains(met, rule.Alert+" "+rule.Labels["severity"]) {
			continue
		}
		for _, use := range metricUse.FindAllStringSubmatch(lessShare.ReplaceAllString(rule.Expr, ""), -1) {
			assert.Contains(t, rule.Expr, " - "+strings.Replace(use[2], "fleet_", "fleet_member_", 1), rule.Alert)
		}
	}
}

// The numbers of a replica of 0.10.0 have no shares. Serving them would page for the customers' webhooks.
func TestW30_NumbersWithoutSharesAreCountedAgain(t *testing.T) {
	t.Parallel()
	s := &scene{bundle: setup(t), t: t}
	s.customers(2)
	later := s.Mem.Now().Add(time.Hour)
	old := trigger.FleetNumbers{Problems: map[string]map[string]int64{"reconcile": {"critical": 1}}, Check: &trigger.FleetCheck{At: later}}
	require.NoError(t, s.Mem.Fleet().Save(t.Context(), &trigger.Fleet{Revision: 1, TakenAt: later, TakenBy: "old", CountedAt: later, Numbers: old}))
	require.NoError(t, s.server.engine.Fleet.Look(t.Context()))
	require.Subset(t, s.scraped(t).samples, map[string]float64{`triggerd_fleet_member_problems{kind="reconcile",severity="critical"}`: 1})
}
