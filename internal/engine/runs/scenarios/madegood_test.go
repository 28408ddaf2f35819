package scenarios_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW14_ARunWithOtherArgsHidesNoFailure(t *testing.T) {
	scenario := func(t *testing.T, w *enginetest.LeaveWorld) {
		retitle := func(title string) {
			w.Change(t, enginetest.Tenant, "c1", enginetest.EditBy(enginetest.Mona, tracker.Edit{Title: &title}))
		}
		retitle("v1")
		w.Begin("", func(s *trigger.Subscription) { s.Args = map[string]string{"branch": "${card.title}"} })
		w.Report(t, w.First(), trigger.RunFailed, "conflict")
		launches := []string{"run_failed"}
		succeedsFor := func(title string) {
			retitle(title)
			w.Move("open", "ready")
			w.RequireLaunches(append(launches, "running")...)
			w.Report(t, &w.Launches()[len(launches)], trigger.RunSucceeded, "")
			launches = append(launches, "succeeded")
			w.RequireLaunches(launches...)
		}
		succeedsFor("v2")
		require.Equal(t, 1, openFailures(w))
		succeedsFor("v1")
		require.Zero(t, openFailures(w))
	}
	enginetest.InLeaveWorld(t, "the standard body", scenario)
	enginetest.InLeaveWorld(t, "the bot's own body", scenario, func(s *trigger.BotSpec) { s.Body = `{"to": "${args.branch}"}` })
}

// A report that precedes the settle ends the claim, so the digest must be stored before the launch.
func TestW14_AnEarlyReportKeepsTheArgs(t *testing.T) {
	args := map[string]string{"branch": "v1"}
	var want trigger.Effect
	want.SetArgs(args, nil)
	for name, c := range map[string]struct {
		early, inResponse trigger.RunState
		launch            string
	}{
		"running before the response": {early: trigger.RunGoing, launch: "running"},
		"ended before the response":   {early: trigger.RunFailed, launch: "run_failed"},
		"ended in the response":       {inResponse: trigger.RunSucceeded, launch: "succeeded"},
	} {
		enginetest.InLeaveWorld(t, name, func(t *testing.T, w *enginetest.LeaveWorld) {
			w.Replica = enginetest.NewReplica(w.Store, "r1", func(ctx context.Context, r trigger.LaunchRequest) (_ trigger.Launched, err error) {
				if c.early != "" {
					_, err = w.Runs.Report(ctx, enginetest.Tenant, r.EffectID, 0, &trigger.Report{State: c.early})
				}
				return trigger.Launched{State: c.inResponse}, err
			})
			w.Subscribe(t, enginetest.Tenant, "s", "bot", "bug", func(s *trigger.Subscription) { s.Args = args })
			w.StartAll(t)
			w.CreateCard(t, enginetest.Tenant, "c2", "bug")
			w.RequireLaunches(c.launch)
			require.Equal(t, want.ArgsDigest, w.First().ArgsDigest)
		})
	}
}

// No worker settles a fetched launch, so the step that stores its body must store the digest.
func TestW14_AFetchedLaunchRecordsItsArgs(t *testing.T) {
	args := map[string]string{"branch": "v1"}
	var want trigger.Effect
	want.SetArgs(args, nil)
	for name, option := range map[string]func(*trigger.Subscription){
		"plain":    func(*trigger.Subscription) {},
		"one-shot": enginetest.ConsumesLabel,
		"rounds":   func(s *trigger.Subscription) { s.Rounds = 1 },
	} {
		enginetest.InLeaveWorld(t, name, func(t *testing.T, w *enginetest.LeaveWorld) {
			w.Subscribe(t, enginetest.Tenant, "s", "bot", "bug", option, func(s *trigger.Subscription) { s.Args = args })
			w.StartAll(t)
			w.CreateCard(t, enginetest.Tenant, "c2", "bug")
			w.RequireLaunches("pending")
			require.Len(t, w.Fetch(t, "one", "f1"), 1)
			require.Equal(t, want.ArgsDigest, w.First().ArgsDigest)
		}, enginetest.Pulls)
	}
}
