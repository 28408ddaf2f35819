package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/outage"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestFleetCauses_OneCommandRetriesACause(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	fleet := outage.Seed(t, o.store, 30)
	table := o.ok(t, "launches", "causes", "--all-tenants")
	require.Regexp(t, `^CAUSE +LAUNCHES +TENANTS +FIRST +LAST +WHAT
\w+ +240 +30 +\S+ +\S+ +deploy.example returned 401 \(bot deploy\)
\w+ +100 +10 +\S+ +\S+ +crm.example returned 422 \(bot deploy\)
\w+ +60 +30 +\S+ +\S+ +chat.example returned 503 \(bot deploy\)
$`, table)
	status := o.run(t, "status").out
	t.Log(status)
	assert.Regexp(t, "^✗ 400 failed launches in 30 tenants, with 3 causes\nCAUSE ", status)
	assert.Less(t, strings.Count(status, "\n"), 12)
	assert.Len(t, parsed[ops.HealthReport](t, o.run(t, "status", "-o", "json").out).Troubles, 401, "each text, and the missing server")

	retry := again(t, status)
	preview := o.run(t, retry...)
	t.Log(preview.out, preview.err)
	assert.Contains(t, preview.out, "240 launches of 30 tenants to retry")
	assert.Contains(t, preview.err, "Try one first: triggerd launches retry 1/ship --tenant t000")
	assert.Contains(t, o.ok(t, append(retry, "--bot", "other", "--yes")...), "No launch of all tenants")
	assert.Contains(t, o.refused(t, append(retry, "--digest", "0", "--yes")...), "have changed since the preview")
	assert.Empty(t, fleet.Changed(t, o.store))

	done := o.run(t, append(retry, "--yes")...)
	assert.Equal(t, "retry: 240 applied, 0 rejected\n", done.out)
	assert.Regexp(t, `^If this is interrupted, .* --all-tenants --bulk \S+ --digest \w+\n`, done.err)
	assert.Equal(t, done.out, o.ok(t, again(t, done.err)...))
	assert.Equal(t, map[string]int{"401 pending": 240}, fleet.Changed(t, o.store))
}

func TestFleetCauses_SendCorrectedAndHeld(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	fleet := outage.Seed(t, o.store, 3)
	fleet[1].Correct(t, o.store)
	cause := parsed[ops.Failures](t, o.ok(t, "launches", "causes", "--tenant", "t001", "-o", "json")).Causes[0].ID
	retry := []string{"launches", "retry", "--all-tenants", "--all", "--state", "failed", "--cause", cause}
	status := o.run(t, "status").out
	for _, view := range []string{status, o.run(t, "status", "--tenant", "t001").out, o.run(t, "launches", "causes", "--all-tenants").err, o.run(t, retry...).err} {
		assert.Contains(t, view, "Send corrected: triggerd launches rerun --all --state failed --corrected --cause "+cause)
		assert.Equal(t, "rerun", again(t, view)[1], "it comes first")
	}
	assert.Equal(t, "rerun: 8 applied, 0 rejected\n", o.ok(t, append(again(t, status), "--yes")...))

	require.NoError(t, o.store.Subscriptions().Delete(t.Context(), "t002", fleet[2].Sub.ID, 1))
	assert.Contains(t, o.run(t, append(retry, "--yes")...).err, "8 launches held instead of queued")
	assert.Equal(t, map[string]int{"401 pending": 16, "401 held": 8}, fleet.Changed(t, o.store))
	assert.Contains(t, o.ok(t, "launches", "discard", "--all-tenants", "--all", "--state", "held", "--yes"), "8 applied")
}

func TestFleetCauses_RejectedFlags(t *testing.T) {
	t.Parallel()
	o := atServer(t, trigger.RoleEditor)
	for args, want := range map[string]string{
		"causes --all-tenants":                                     "needs an admin token",
		"retry --all-tenants --all --state failed":                 "needs an admin token",
		"discard --all-tenants --all --state failed --tenant acme": "can't be combined with --tenant",
		"release --all-tenants --all --state held":                 "only allowed with retry, rerun and discard",
		"retry --all-tenants 1/ship":                               "requires --all or --bulk",
		"rerun --corrected 1/ship":                                 "require --all",
	} {
		assert.Contains(t, o.refused(t, strings.Fields("launches "+args)...), want)
	}
}
