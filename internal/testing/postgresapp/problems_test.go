package postgresapp

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
)

func TestAnOutageOfPostgreSQLIsAnnouncedAndCleared(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provision(1)
		w.apply(team, "{name: found, on: {kinds: [triggerd.problem_opened]}, bot: agent}", "{name: cleared, on: {kinds: [triggerd.problem_cleared]}, bot: agent}")
		launched := func() (names []string) {
			w.mu.Lock()
			defer w.mu.Unlock()
			for _, l := range w.launched {
				names = append(names, l.trigger)
			}
			return names
		}
		time.Sleep(time.Minute)
		require.Empty(t, launched())

		restore := w.cutReader()
		time.Sleep(time.Minute)
		require.Equal(t, []string{"found"}, launched())
		require.Contains(t, w.call("GET /metrics", ""), `triggerd_fleet_problems{kind="postgres_unavailable",severity="critical"} 1`)

		restore()
		for began := time.Now(); !slices.Contains(launched(), "cleared"); time.Sleep(settles) {
			require.Less(t, time.Since(began), 20*time.Minute)
		}
		require.Equal(t, []string{"found", "cleared"}, launched())
	})
}

func TestStatusNamesABrokenQueryAndABrokenWatch(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provision(1)
		w.app.Do("alter table task rename column description to text")
		w.move(team, team.Cards[0], team.Doing)
		require.Contains(t, w.awaitProblem("postgres_broken").Cause, "t.description does not exist")
		require.Contains(t, w.awaitProblem("postgres_stuck").Cause, "t.description does not exist")

		// The schema retries by the database's clock.
		w.app.Do("alter table task rename column text to description")
		w.app.Do("update triggerd.stuck set retry_at = now()")
		w.awaitColumn(team, team.Cards[0], team.Doing)
		w.awaitNoProblem()

		w.app.Do("alter table comment rename column body to text")
		require.Contains(t, w.awaitProblem("postgres_broken").Cause, "triggerd.watch")
	})
}

func TestStatusAndTheMetricsShowTheLag(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provision(1)
		w.postgres.holds.Store(true)
		w.move(team, team.Cards[0], team.Doing)
		w.app.Do("update triggerd.notes set at = at - interval '1000 seconds'")
		require.WithinDuration(t, time.Now().Add(-1000*time.Second), *w.awaitProblem("postgres_late").Since, wait.Deadline)
		require.Regexp(t, `triggerd_postgres_lag_seconds 1\d\d\d`, w.call("GET /metrics", ""))
		w.postgres.holds.Store(false)
		w.awaitNoProblem()
		require.Contains(t, w.call("GET /metrics", ""), "triggerd_postgres_lag_seconds 0")
	})
}
