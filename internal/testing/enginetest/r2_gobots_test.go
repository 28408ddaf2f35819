package enginetest

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/rule/botcheck"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

type launcherOf func(trigger.LaunchRequest)

func (f launcherOf) Launch(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	f(r)
	return trigger.Launched{}, nil
}

func TestR2_AReplicaWithoutGoBotsLeavesTheirLaunches(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		require.NoError(t, r.Store.Bots().Save(t.Context(), &trigger.Bot{TenantID: Tenant, ID: "in-go", Secret: "s", Revision: 1}))
		r.Bot(t, Tenant, "webhook")
		r.Subscribe(t, Tenant, "s1", "in-go", "bug")
		r.Subscribe(t, Tenant, "s2", "webhook", "bug")
		serve := engine.New(engine.Params{
			Store: r.Store, Sealer: r.Worker.Evaluator.Sealer, Name: "serve", CannotLaunch: botcheck.IsGoBot,
			Launcher: launcherOf(func(request trigger.LaunchRequest) {
				if request.BotID != "webhook" {
					t.Error("the replica has launched", request.BotID)
				}
			}),
		})
		require.NoError(t, serve.Start(t.Context()))
		defer serve.Stop()
		for i := range 20 {
			r.CreateCard(t, Tenant, fmt.Sprint("c", i), "bug")
		}
		Pass(time.Minute)
		require.Equal(t, map[trigger.State]int{trigger.StatePending: 20, trigger.StateDone: 20}, r.States(t))

		r.StartCore(t)
		Pass(3 * time.Second)
		for _, row := range r.Rows(t, Tenant) {
			require.Equal(t, trigger.OutcomeLaunched, row.Outcome, row.ID)
			require.Equal(t, 1, row.Attempts, row.ID)
		}
	})
}
