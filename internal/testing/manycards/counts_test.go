package manycards

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// dryRun returns the response to a dry run of a file.
func (w *world) dryRun(file string) string {
	return w.call(http.MethodPost, "apply", api.ApplyBody{File: file, DryRun: true, Secrets: []api.ApplySecret{{Env: "SECRET", Text: secret}, {Env: "TOKEN", Text: w.token}}})
}

func sweepThat(action string) string {
	return `triggers: [{name: sweep, on: {board: team, schedule: "0 0 1 7 *"}, outsiders: allow, do: {` + action + `}}]`
}

func TestForecast_CountsTheExclusiveLabelsThatGiteaRemoves(t *testing.T) {
	virtual(t, func(t *testing.T) {
		s, repo := gitea(t, 1)
		for _, label := range []string{"priority/high", "priority/high", "priority/low", "kind/bug"} {
			repo.Open(t, giteatest.Robot, "Labeled").Label(t, giteatest.Robot, label)
		}
		w := newWorld(t, boardmem.New(), s)
		const want = `adds priority/low to 4, removes priority/high from 2, changes nothing on 1"`
		require.Contains(t, w.dryRun(sweepThat("add_labels: [priority/low]")), want)
		require.Contains(t, w.dryRun(sweepThat("add_labels: [priority/low], remove_labels: [priority/high]")), want)
		require.NotContains(t, w.dryRun(sweepThat("add_labels: [priority/new]")), "removes", "triggerd creates a plain label")
	})
}

func TestForecast_CountsTheValuesThatLinearReplaces(t *testing.T) {
	virtual(t, func(t *testing.T) {
		w := newWorld(t, boardmem.New(), linear(t, 2))
		w.apply(sweepThat("add_labels: [working], assign: [bob]"))
		w.call(http.MethodPost, "subscriptions/sweep/run", api.RunBody{Card: "ENG-1"})
		w.await("the action", time.Minute, func() bool { return w.applied() == 1 })
		require.Contains(t, w.dryRun(sweepThat("add_labels: [agent-failed], assign: [ana]")),
			"adds agent-failed to 2, removes working from 1, assigns 2 to ana, unassigns bob from 1")
	})
}

func TestForecast_SaysThatAnAddedRepositoryIsNotImported(t *testing.T) {
	t.Parallel()
	for name, added := range map[string]string{"GitHub": "octo/other", "Linear": "OPS"} {
		t.Run(name, func(t *testing.T) {
			virtual(t, func(t *testing.T) {
				w := newWorld(t, boardmem.New(), metered[name](t, 1))
				require.NotContains(t, w.dryRun(sweepRule), "not imported")
				connection := "connections: [{name: tracker, board: team, columns: {open: todo, closed: done}, secret: {env: SECRET}, token: {env: TOKEN}, " +
					strings.Replace(w.connection, "]", ", "+added+"]", 1) + "}]"
				require.Contains(t, w.dryRun(connection+sweepRule), "issues of connection tracker are not imported yet")
			})
		})
	}
}

func TestForecast_SaysWhatARunForAllCardsTakes(t *testing.T) {
	virtual(t, func(t *testing.T) {
		w := newWorld(t, boardmem.New(), gitHub(t, 3))
		time.Sleep(3 * time.Minute)
		w.call(http.MethodPost, "cards", map[string]string{"board": "team", "column": "todo", "title": "New"})
		rule := strings.Replace(staleRule, "1h", "2m", 1)
		require.Regexp(t, `4 cards wait, the first are due .*a run for all cards would take 3 cards today`, w.dryRun(rule))
		w.apply(rule)
		w.call(http.MethodPost, "subscriptions/stale/run", api.RunBody{All: true})
		time.Sleep(time.Minute)
		require.Equal(t, 3, w.applied())
	})
}

func TestProgress_ASweepIsListedUntilItsLastWrite(t *testing.T) {
	virtual(t, func(t *testing.T) {
		const issues = 30
		w := newWorld(t, boardmem.New(), gitHub(t, issues))
		w.sweep()
		w.await("the end of the progress", time.Hour, func() bool { return !strings.Contains(w.call(http.MethodGet, "progress", nil), "total") })
		require.Equal(t, 2*issues, w.writes())
		var day api.TriggersDay
		require.NoError(t, json.Unmarshal([]byte(w.call(http.MethodGet, "stats/day", nil)), &day))
		require.Equal(t, ops.Count{N: issues}, day.Items[0].Cards)
		require.Equal(t, ops.WriteDone, day.Items[0].Latest.Write.State)
	})
}

func TestProgress_CanceledRowsAreNotDone(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	rows := []trigger.Effect{
		{State: trigger.StateDone, Outcome: trigger.OutcomeApplied},
		{State: trigger.StateDone, Outcome: trigger.OutcomeSubscriptionDisabled},
		{State: trigger.StatePending},
		{State: trigger.StateFailed},
		{State: trigger.StateDiscarded},
	}
	for i := range rows {
		rows[i].ID = trigger.EffectID(trigger.EventID(tenant, int64(i+1)), "s")
		rows[i].TenantID = tenant
		rows[i].SubscriptionID = "s"
		rows[i].Kind = trigger.KindAction
		rows[i].Bulk = true
	}
	_, err := store.EffectMaterialize(t.Context(), tenant, rows)
	require.NoError(t, err)
	progress, err := ops.ReadProgress(t.Context(), store, tenant)
	require.NoError(t, err)
	require.Equal(t, "1 of 5 cards, 2 skipped, 1 failed, stopped", progress[0].String())
}

func TestProgress_ASweepIsListedBeforeItHasRows(t *testing.T) {
	t.Parallel()
	for phase, schedule := range map[string]trigger.ScheduleStatus{
		"it selects cards":      {Sweep: trigger.Sweep{ID: "1"}},
		"its events are unread": {Sweep: trigger.Sweep{ID: "1", Progress: trigger.Backfill{Done: true}}, LastSeq: 9},
	} {
		store := boardmem.New()
		require.NoError(t, store.Subscriptions().Save(t.Context(), &trigger.Subscription{TenantID: tenant, ID: "s", Revision: 1, Schedule: schedule}))
		progress, err := ops.ReadBriefProgress(t.Context(), store, tenant)
		require.NoError(t, err)
		require.Len(t, progress, 1, phase)
		require.Equal(t, "selecting its cards", progress[0].String())
	}
}
