package cli

import (
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	await "github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestMemberLimitsOfATenant(t *testing.T) {
	t.Parallel()
	for name, o := range map[string]*operator{"server": atServer(t, trigger.RoleAdmin), "database": atDatabase(t)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			shown := func() ops.TenantStatus {
				return parsed[ops.TenantStatus](t, o.ok(t, "tenants", "show", "fresh", "-o", "json"))
			}
			o.ok(t, "tenants", "create", "fresh", "--member-limits", "triggers=50,runs_per_month=0")
			o.ok(t, "tenants", "edit", "fresh", "--name", "Fresh", "--launches-per-day", "7")
			assert.Contains(t, o.ok(t, "tenants", "show", "fresh"), "triggers=50,runs_per_month=0")
			assert.Contains(t, o.ok(t, "tenants", "edit", "fresh", "--member-limits", "bots=unlimited"), "updated")
			assert.Equal(t, trigger.MemberLimits{Bots: trigger.Unlimited}, shown().MemberLimits)
			o.ok(t, "tenants", "edit", "fresh", "--member-limits", "")
			got := shown()
			assert.Zero(t, got.MemberLimits)
			assert.Equal(t, "Fresh", got.Name)
			assert.Equal(t, 7, got.PerDay)
		})
	}
}

func TestInvalidMemberLimitsNameTheirField(t *testing.T) {
	t.Parallel()
	for value, want := range map[string]string{
		"runs_per_month=-1":          "runs_per_month must be a whole number",
		"bots=1,runs_per_month=lots": "runs_per_month must be a whole number",
		"triggers":                   "triggers must be a whole number",
		"bots=1,bots=2":              "has bots twice",
		"rules=1":                    `has no field "rules"`,
	} {
		for _, args := range [][]string{{"serve"}, {"tenants", "edit", "acme"}, {"tenants", "create", "acme"}} {
			got := command(t, append(args, "--member-limits", value)...)
			assert.NotZero(t, got.code)
			assert.Contains(t, got.err, want, args)
		}
	}
}

func TestDoctorWarnsOfMembersWithoutLimits(t *testing.T) {
	t.Parallel()
	ctx, store := t.Context(), testdb.Store(t)
	for id, runs := range map[string]trigger.Limit{"invited": "", "left": "", "limited": "5", "decided": trigger.Unlimited, "plain": ""} {
		require.NoError(t, store.Tenants().Save(ctx, &trigger.Tenant{ID: id, Revision: 1, MemberLimits: trigger.MemberLimits{RunsPerMonth: runs}}))
		hasTrigger := id != "plain" && id != "invited"
		require.NoError(t, store.Subscriptions().Save(ctx, &trigger.Subscription{TenantID: id, ID: "rule", Revision: 1, ByMember: hasTrigger}))
	}
	require.NoError(t, store.Tokens().Save(ctx, &trigger.Token{ID: "t", Revision: 1, Role: trigger.RoleMember, TenantID: "invited"}))
	flags := []string{"doctor", "--mongo-uri", testdb.URI(t), "--database", store.Database().Name()}
	got := command(t, flags...)
	assert.Zero(t, got.code, got.err)
	assert.Contains(t, got.out, "members without limits: invited, left.")
	assert.NotContains(t, command(t, append(flags, "--member-limits", "runs_per_month=9")...).out, "without limits")

	replica := &trigger.Replica{Name: "a", Revision: 1, At: time.Now(), MemberLimits: trigger.MemberLimits{RunsPerMonth: "9"}}
	require.NoError(t, store.Replicas().Save(ctx, replica))
	assert.NotContains(t, command(t, flags...).out, "without limits")
}

func TestT14_TheCommandsShowUsageAndSkippedTimes(t *testing.T) {
	t.Parallel()
	await.OneMonth(t)
	o := newOps(t)
	now := o.store.Now().UTC()
	lastMonth := now.AddDate(0, 0, -now.Day())
	for at, runs := range map[time.Time]int{now: 1412, lastMonth: 7} {
		member.AddUsage(t.Context(), new(zerolog.Nop()), o.store, o.store, "acme", member.Runs(runs, at))
	}
	assert.Regexp(t, `RUNS THIS MONTH.*\nacme .* 1412\b`, o.ok(t, "tenants", "ls"))

	nightly := &trigger.Subscription{TenantID: "acme", ID: "nightly", ByMember: true}
	nightly.BotID = fixerID
	nightly.On.Schedule = "0 0 * * *"
	nightly.Edited(now)
	nightly.Schedule.Skipped = trigger.Skipped{From: lastMonth, To: lastMonth, Why: trigger.SkipRunLimit}
	require.NoError(t, o.store.Subscriptions().Save(t.Context(), nightly))
	for _, command := range []string{"show", "log"} {
		got := o.run(t, "triggers", command, "nightly", "--tenant", "acme")
		assert.Contains(t, got.out+got.err, nightly.Schedule.Skipped.Text(), command)
	}

	want := "1,412 runs in " + trigger.MonthOf(now) + ", 7 runs in " + trigger.MonthOf(lastMonth) + "\n"
	assert.Contains(t, o.ok(t, "tenants", "delete", "acme"), want)
}
