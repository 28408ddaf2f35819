package enginetest

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// Each end of a run counts once, whether the bot told it in a report, in its answer, or both.
func TestMeters_AnEndCountsOnce(t *testing.T) {
	for name, told := range map[string][]trigger.RunState{"in the answer": nil, "after a report": {trigger.RunGoing}, "twice": {trigger.RunGoing, trigger.RunSucceeded}} {
		t.Run(name, func(t *testing.T) {
			var r *Replica
			Virtual(t, func(ctx context.Context, l trigger.LaunchRequest) (trigger.Launched, error) {
				for _, state := range told {
					if _, err := r.Runs.Report(ctx, l.TenantID, l.EffectID, l.Generation, &trigger.Report{State: state}); err != nil {
						return trigger.Launched{}, err
					}
				}
				return trigger.Launched{State: trigger.RunSucceeded}, nil
			}, func(t *testing.T, rr *Replica) {
				r = rr
				r.ReportingBot(t, "bot")
				r.Subscribe(t, Tenant, "s1", "bot", "bug")
				r.StartAll(t)
				r.CreateCard(t, Tenant, "c1", "bug")
				Pass(time.Minute)
				end := engine.Ending{Kind: trigger.KindLaunch, State: trigger.StateDone, Outcome: string(trigger.OutcomeSucceeded)}
				require.EqualValues(t, 1, r.Worker.Ended()[end]+r.Runs.Ended()[end])
			})
		})
	}
}
