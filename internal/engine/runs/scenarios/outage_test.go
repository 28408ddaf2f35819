package scenarios_test

import (
	"context"
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// An outage that ends just before or after a run is due gives it five minutes too.
func TestRuns_AShortOutage(t *testing.T) {
	for _, outage := range []time.Duration{40 * time.Second, 70 * time.Second} {
		t.Run(outage.String(), func(t *testing.T) {
			enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
				r.ReportingBot(t, "bot", enginetest.SilentAfterAMinute)
				r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
				stop := r.StartAll(t)
				enginetest.Pass(time.Second)
				r.CreateCard(t, enginetest.Tenant, "c1", "bug")
				enginetest.Pass(time.Second)
				stop()
				enginetest.Pass(outage)
				r.StartAll(t)
				enginetest.Pass(time.Second)
				r.CreateCard(t, enginetest.Tenant, "c2", "bug")
				enginetest.Pass(4*time.Minute + 50*time.Second)
				rows := r.Rows(t, enginetest.Tenant)
				require.Equal(t, trigger.StateRunning, rows[0].State)
				require.Equal(t, trigger.ReasonRunLost, rows[1].Reason, "it fell silent after the outage")
				enginetest.Pass(time.Minute)
				require.Equal(t, trigger.ReasonRunLost, r.Rows(t, enginetest.Tenant)[0].Reason)
			})
		})
	}
}

func TestRuns_RestartsDoNotKeepASilentRunAlive(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		r.ReportingBot(t, "bot", enginetest.SilentAfterAMinute)
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		for range 10 {
			stop := enginetest.NewReplica(r.Store, "restarted", enginetest.AcceptsAll).StartAll(t)
			enginetest.Pass(45 * time.Second)
			stop()
		}
		require.Equal(t, trigger.ReasonRunLost, r.Rows(t, enginetest.Tenant)[0].Reason)
	})
}

// A bot that says "stopped" because it could not report has failed, unless a person asked for the stop.
func TestRuns_AStopThatNobodyAskedFor(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		r.ReportingBot(t, "bot", enginetest.SilentAfterAMinute)
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		stop := r.StartAll(t)
		enginetest.Pass(time.Second)
		r.CreateCard(t, enginetest.Tenant, "lost", "bug")
		enginetest.Pass(2 * time.Minute)
		for _, card := range []string{"overdue", "asked", "in-time"} {
			r.CreateCard(t, enginetest.Tenant, card, "bug")
		}
		enginetest.Pass(time.Second)
		stop()
		rows := make(map[string]*trigger.Effect)
		for _, row := range r.Rows(t, enginetest.Tenant) {
			rows[row.CardID] = &row
		}
		require.Equal(t, trigger.OutcomeStopped, r.Report(t, rows["in-time"], trigger.RunStopped, "").Outcome)
		_, _, err := r.Runs.Stop(t.Context(), enginetest.Tenant, rows["asked"].ID, "mona")
		require.NoError(t, err)
		enginetest.Pass(2 * time.Minute)
		require.Equal(t, trigger.OutcomeStopped, r.Report(t, rows["asked"], trigger.RunStopped, "").Outcome)
		for card, minutes := range map[string]int{"lost": 4, "overdue": 2} {
			got := r.Report(t, rows[card], trigger.RunStopped, "the run was stopped")
			require.Equal(t, trigger.ReasonRunFailed, got.Reason)
			require.Equal(t, fmt.Sprintf("the bot ended the run after it could not reach triggerd for %d min", minutes), got.Run.Text)
		}
	})
}

// After ten failed runs in a row, one launch is tried at a time until a run succeeds.
func TestRuns_FailedRunsOpenTheBreaker(t *testing.T) {
	for name, kind := range map[string]func(*trigger.BotSpec){"pull": enginetest.Pulls, "http": func(s *trigger.BotSpec) { s.RunningMax = 1 }} {
		t.Run(name, func(t *testing.T) {
			enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
				r.ReportingBot(t, "bot", kind)
				r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
				r.StartAll(t)
				for i := range 25 {
					r.CreateCard(t, enginetest.Tenant, fmt.Sprint("c", i), "bug")
				}
				fetches := 0
				// work ends each run at once, and returns how many it has ended.
				work := func(length time.Duration, end trigger.RunState) (ended int) {
					for until := time.Now().Add(length); time.Now().Before(until); enginetest.Pass(100 * time.Millisecond) {
						if fetches++; name == "pull" {
							r.Fetch(t, "one", strconv.Itoa(fetches))
						}
						for _, row := range r.Rows(t, enginetest.Tenant) {
							if row.State != trigger.StateRunning && row.State != trigger.StateClaimed {
								continue
							}
							for _, state := range []trigger.RunState{trigger.RunGoing, end} {
								_, err := r.Runs.Report(context.Background(), enginetest.Tenant, row.ID, 0, &trigger.Report{State: state, Text: "usage limit", Claim: row.ClaimID})
								require.NoError(t, err)
							}
							ended++
						}
					}
					return ended
				}
				require.Equal(t, 10, work(4*time.Second, trigger.RunFailed))
				pauses, err := trigger.ReadPauses(t.Context(), r.Store.Pauses(), r.Store.Now())
				require.NoError(t, err)
				require.Len(t, pauses, 1)
				require.Equal(t, "its runs keep failing: usage limit", pauses[0].Note)
				require.Equal(t, 2, work(30*time.Second, trigger.RunFailed), "after 5 and 10 more seconds")
				require.Equal(t, 13, work(30*time.Second, trigger.RunSucceeded))
				pauses, err = r.Store.Pauses().List(t.Context(), "")
				require.NoError(t, err)
				require.Empty(t, pauses)
			})
		})
	}
}
