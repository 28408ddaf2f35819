package cli

import (
	"fmt"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// addTenantWithRow creates a tenant that has one launch.
func addTenantWithRow(t *testing.T, store trigger.Store, id string, state trigger.State, reason trigger.Reason) {
	t.Helper()
	require.NoError(t, store.Tenants().Save(t.Context(), &trigger.Tenant{ID: id, Revision: 1}))
	_, err := store.EffectMaterialize(t.Context(), id, []trigger.Effect{{
		ID: trigger.EffectID(trigger.EventID(id, 1), "ship"), TenantID: id, State: state, Reason: reason, SubscriptionID: "ship", BotID: "fixer", UpdatedAt: store.Now(),
	}})
	require.NoError(t, err)
}

func TestStatusOfALargeFleet(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	require.NoError(t, o.store.Replicas().Save(t.Context(), &trigger.Replica{Name: "one", Revision: 1, At: o.store.Now().Add(time.Hour)}))
	for i := range 55 {
		addTenantWithRow(t, o.store, fmt.Sprint("held-", i), trigger.StateHeld, trigger.ReasonApproval)
	}
	addTenantWithRow(t, o.store, "zoo", trigger.StateFailed, trigger.ReasonPermanent)
	r := o.run(t, "status")
	require.Regexp(t, `^✗ 1 failed launch in 1 tenant, with 1 cause\nCAUSE .*\n.* bot fixer failed\n✗ zoo: 1 launch of fixer failed`, r.out)
	require.Contains(t, r.out, "launches release 1/ship --tenant held-0")
	require.Contains(t, r.err, "6 more tenants with held or unfinished work omitted")
}

func TestLaunchesLs_OfAllTenants(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	o.rows(t, 1, 3, trigger.StateFailed)
	addTenantWithRow(t, o.store, "held", trigger.StateHeld, trigger.ReasonApproval)
	addTenantWithRow(t, o.store, "zoo", trigger.StateFailed, trigger.ReasonRunLost)
	ls := func(more ...string) []string {
		return append([]string{"launches", "ls", "--all-tenants", "--state", "failed"}, more...)
	}
	first := o.run(t, ls("--limit", "2")...)
	require.Regexp(t, `^TENANT .*\nacme +1/greet .*\nacme +2/greet .*\n$`, first.out)
	after := regexp.MustCompile(`--after '([\w-]+)'`).FindStringSubmatch(first.err)
	require.Len(t, after, 2, first.err)
	require.Regexp(t, `^TENANT .*\nacme +3/greet .*\nzoo +1/ship .*\n$`, o.ok(t, ls("--after", after[1])...))
	require.Regexp(t, `^TENANT .*\nzoo .*\n$`, o.ok(t, ls("--reason", "run_lost")...))

	require.Contains(t, o.refused(t, "launches", "ls", "--all-tenants"), "--state: must be failed")
	require.Contains(t, o.refused(t, ls("--tenant", "acme")...), "can't be combined with --tenant")
	require.Contains(t, o.refused(t, ls("--bot", "fixer")...), "belong to one tenant")
	require.Contains(t, atServer(t, trigger.RoleEditor).refused(t, ls()...), "needs an admin token")
}

func TestStatusAndLaunchesNameATriggerThatCanNotBeEvaluated(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	for seq, id := range []string{"large~aaaaaa", "small~aaaaaa"} {
		require.NoError(t, o.store.Subscriptions().Save(t.Context(), &trigger.Subscription{TenantID: "acme", ID: id, Revision: 1}))
		_, err := o.store.EffectMaterialize(t.Context(), "acme", []trigger.Effect{{
			ID: trigger.PoisonID(trigger.EventID("acme", int64(seq+1))), TenantID: "acme", Kind: trigger.KindEvent, State: trigger.StateFailed, Reason: trigger.ReasonPoison,
			Errors: []trigger.AttemptError{{Message: "subscription " + id + ": when: no such overload", Subscription: id, Evaluation: "when: no such overload"}},
		}})
		require.NoError(t, err)
	}
	status := o.run(t, "status", "--tenant", "acme").out
	require.Contains(t, status, "1 event could not be processed by trigger large")
	require.Contains(t, status, "1 event could not be processed by trigger small")
	require.Regexp(t, `^LAUNCH .*\n2 .*no such overload.*\n$`, o.ok(t, "launches", "ls", "--tenant", "acme", "--state", "failed", "--trigger", "small"))
}
