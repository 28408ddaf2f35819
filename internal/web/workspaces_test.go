package web

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/outage"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// confirmPanel submits the panel at an address, and waits until the decision has ended.
func (v *visitor) confirmPanel(t *testing.T, path, query string, values ...string) seen {
	t.Helper()
	got := v.post(t, path+query, append(values, "digest", digestField.FindStringSubmatch(v.get(t, path+query).Body)[1])...)
	if running := taskField.FindStringSubmatch(got.Body); running != nil {
		return v.awaitTask(t, taskAddress(path, running[1]))
	}
	return got
}

// awaitTask reads the page at an address until its task has ended.
func (v *visitor) awaitTask(t *testing.T, at string) (got seen) {
	t.Helper()
	wait.Until(t, "the task has ended", func() bool {
		got = v.get(t, at)
		return !taskField.MatchString(got.Body)
	})
	return got
}

func TestWorkspacesLeadWithTheCauses(t *testing.T) {
	t.Parallel()
	s := setup(t)
	admin := s.as(t, trigger.RoleAdmin)
	require.NotContains(t, admin.get(t, "/workspaces").Body, "failed launch")
	fleet := outage.Seed(t, s.Mem, 3)
	fleet[1].Correct(t, s.Mem)
	first := admin.get(t, "/workspaces")
	first.shows(t, "40 failed launches in 3 tenants, with 3 causes", "deploy.example returned 401", "Send corrected…")
	cause := regexp.MustCompile(`\?rerun=(\w+)`).FindStringSubmatch(first.Body)[1]
	retry := "?replay=" + cause
	admin.get(t, "/workspaces"+retry).shows(t, "Retry 24 launches in 3 tenants", "after the rejection of 8 launches")
	admin.post(t, "/workspaces"+retry, "digest", "0").shows(t, "The selection changed")
	s.as(t, trigger.RoleEditor).post(t, "/workspaces"+retry, "digest", digestField.FindStringSubmatch(admin.get(t, "/workspaces"+retry).Body)[1])
	require.Empty(t, fleet.Changed(t, s.Mem))

	admin.confirmPanel(t, "/workspaces", "?rerun="+cause).shows(t, "8 launches queued.")
	tried := admin.confirmPanel(t, "/workspaces", retry, "rate", "one", "first", trigger.EffectID(trigger.EventID("t000", 1), fleet[0].Sub.ID))
	tried.shows(t, "Retry 15 launches in 2 tenants")
	require.Contains(t, tried.Body, `href="/w/t000/runs/1,ship"`)
	require.NoError(t, s.Mem.Subscriptions().Delete(t.Context(), "t002", fleet[2].Sub.ID, 1))
	admin.confirmPanel(t, "/workspaces", retry).shows(t, "7 launches queued. 8 launches held instead of queued")
	require.Equal(t, map[string]int{"401 pending": 16, "401 held": 8}, fleet.Changed(t, s.Mem))
}

func TestAttention_SendsCorrectedLaunches(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleAdmin)
	fleet := outage.Seed(t, s.Mem, 1)
	const path = "/w/t000/attention"
	got := v.get(t, path)
	got.shows(t, "3 causes block 20 launches.", "the latest of 10 different errors", "ship abj")
	require.NotContains(t, got.Body, "Send corrected")

	fleet[0].Correct(t, s.Mem)
	fleet[0].Add(t, s.Mem, fleet[0].Row("crm.example", 422)) // it had the new body
	cause := replayOf.FindStringSubmatch(got.Body)[1]
	require.Contains(t, v.get(t, path).Body, `name="rerun" value="`+cause+`">Send corrected…</button><button class="btn" name="replay"`)
	require.Contains(t, v.get(t, path+"?replay="+cause).Body, `href="?rerun=`+cause)
	v.get(t, path+"?rerun="+cause).shows(t, "Send 10 corrected launches of deploy", "Try one first")
	v.confirmPanel(t, path, "?rerun="+cause).shows(t, "10 launches queued.")
	require.Equal(t, map[string]int{"422 pending": 10}, fleet.Changed(t, s.Mem))
}
