package monitor

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// customers is more than the status of a fleet reads.
const customers = 75

// respondByName fails as the bot's name says. All bots are at one host.
func respondByName(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	err := &trigger.LaunchError{Host: "hooks.invalid", Message: r.BotID}
	switch r.BotID {
	case "missing":
		err.Status = 404
		err.Definite = true
		err.Permanent = true
	case "unclear":
		err.Status = 500
	case "hanging":
		time.Sleep(30 * time.Second)
	case "refusing":
		err.Definite = true
	}
	return trigger.Launched{}, err
}

// addCustomer adds a tenant with a bot, and with a members' trigger that launches it for some cards.
func addCustomer(t *testing.T, r *enginetest.Replica, id, bot string, cards int, change func(*trigger.BotSpec, *trigger.Subscription)) {
	t.Helper()
	spec := trigger.BotSpec{Kind: trigger.BotHTTP, URL: "https://hooks.invalid/" + id, Replay: trigger.ReplaySafe}
	if bot == "unclear" {
		spec.Replay = trigger.ReplayUnsafe
	}
	sub := &trigger.Subscription{TenantID: id, ID: "send", Revision: 1, ByMember: true}
	sub.SubscriptionSpec = trigger.SubscriptionSpec{BotID: bot, If: trigger.Conditions{LabelsAll: []string{"go"}}}
	change(&spec, sub)
	require.NoError(t, r.Store.Tenants().Save(t.Context(), &trigger.Tenant{ID: id, Revision: 1}))
	require.NoError(t, r.Store.Bots().Save(t.Context(), &trigger.Bot{TenantID: id, ID: bot, Revision: 1, BotSpec: spec}))
	require.NoError(t, r.Store.Subscriptions().Save(t.Context(), sub))
	for n := range cards {
		if sub.Feed {
			r.Change(t, id, tracker.KeyedCardID(fmt.Sprint("c", n)), changeKeyedCard)
		} else {
			r.CreateCard(t, id, fmt.Sprint("c", n), "go")
		}
	}
	r.Drain(t, id)
}

func TestW30_CustomersBrokenWebhooksAreOneLineOfTheFleetsStatus(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := enginetest.NewReplica(boardmem.New(), "r1", respondByName)
		r.StartAll(t)
		for i := range customers {
			bot := []string{"missing", "unclear", "hanging", "refusing"}[i%4]
			addCustomer(t, r, fmt.Sprint("c", i), bot, 2, func(b *trigger.BotSpec, _ *trigger.Subscription) { b.SetOfMembers(true) })
		}
		enginetest.Pass(3 * time.Minute)
		a := newAdmin(t, r.Store)
		fleet := &StatusCmd{Fleet: true}
		status, report := a.status("")
		assert.False(t, fleet.hasProblems(report), status)
		assert.Regexp(t, `^No problems of the operator.*\nMembers have at least \d+ problems in 75 tenants: .*\n$`, status)
		assert.Regexp(t, tenantsHeadEnd+`Members have \d+ waiting launches in 37 tenants, and 38 failed launches in 19 tenants`, a.page("/workspaces"))
		assert.Contains(t, a.page("/workspaces?members=1"), "hooks.invalid returned 404 (bot missing) of members")
		_, own := a.status("c0")
		assert.True(t, (&StatusCmd{Tenant: "c0"}).hasProblems(own))

		// Both come last by id and by count, and fail as the customers' webhooks do.
		addCustomer(t, r, "z-feed", "refusing", 1, func(_ *trigger.BotSpec, s *trigger.Subscription) {
			s.ByMember = false
			s.SubscriptionSpec = trigger.SubscriptionSpec{BotID: s.BotID, Feed: true}
		})
		addCustomer(t, r, "z-offered", "missing", 1, func(b *trigger.BotSpec, _ *trigger.Subscription) { b.ForMembers = true })
		enginetest.Pass(2 * time.Minute)
		status, report = a.status("")
		assert.True(t, fleet.hasProblems(report))
		assert.Equal(t, []string{"z-offered", "z-feed"}, []string{report.Troubles[0].Tenant, report.Troubles[1].Tenant})
		assert.Equal(t, []string{"z-offered"}, report.Failures.Causes[0].Worst)
		assert.Equal(t, []string{"z-feed"}, report.Outages.Causes[0].Worst)
		const totals = "1 waiting launch in 1 tenant, with 1 cause; 1 failed launch in 1 tenant, with 1 cause"
		assert.Contains(t, strings.Split(status, "\n")[0], totals)
		assert.Contains(t, status, "z-feed: ")
		assert.Contains(t, status, "z-offered: 1 launch of missing failed")
		assert.NotRegexp(t, `\bc\d+: `, status)
		assert.Contains(t, a.page("/workspaces"), tenantsHeadEnd+totals)
	})
}
