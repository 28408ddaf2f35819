package enginetest

import (
	"context"
	"encoding/json"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

const oneDay = 24 * time.Hour

// crew is a pull bot whose trigger "start" consumes the label "go", and the workers of its replicas.
type crew struct {
	*Bundle
	t *testing.T
	// bot is as it was created, like the copy of a fetch that has waited for long.
	bot      *trigger.Bot
	replicas []*Replica
}

// newCrew starts a replica on each store, at noon.
func (b *Bundle) newCrew(t *testing.T, stores ...trigger.Store) *crew {
	t.Helper()
	c := &crew{Bundle: b, t: t, bot: &trigger.Bot{TenantID: Tenant, ID: "bot1", Revision: 1, BotSpec: trigger.BotSpec{Kind: trigger.BotPull}}}
	c.nextNoon()
	require.NoError(t, b.Real.Boards().Save(t.Context(), WorkBoard()))
	require.NoError(t, b.Real.Bots().Save(t.Context(), c.bot))
	b.Subscribe(t, "start", "go", OneShot("go"))
	for _, store := range stores {
		r := NewReplica(store, uuid.NewString(), AcceptsAll)
		require.NoError(t, r.Worker.Start(t.Context()))
		t.Cleanup(r.Worker.Stop)
		c.replicas = append(c.replicas, r)
	}
	return c
}

func (b *Bundle) nextNoon() {
	now := b.Now()
	b.Pass(now.Truncate(oneDay).Add(oneDay + 12*time.Hour).Sub(now))
}

func (c *crew) queue(cardID string) {
	c.t.Helper()
	c.Create(c.t, cardID, "open", "go")
	c.Relayed(c.t, cardID)
	c.Drain(c.t)
}

// fetch returns the next launch, or nil once ctx has ended. It looks at least once.
func (c *crew) fetch(ctx context.Context, r *Replica, runner string) (*trigger.LaunchBody, error) {
	got, err := r.Worker.Fetch(ctx, c.bot, engine.Fetch{ID: uuid.NewString(), Instance: runner, Max: 1})
	if len(got) == 0 {
		return nil, err
	}
	launch := &trigger.LaunchBody{}
	return launch, json.Unmarshal([]byte(got[0].Body), launch)
}

// begin waits for a launch, and starts its run.
func (c *crew) begin() *trigger.LaunchBody {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), wait.Deadline)
	defer cancel()
	launch, err := c.fetch(ctx, c.replicas[0], "laptop")
	require.NoError(c.t, err)
	require.NotNil(c.t, launch)
	c.report(launch, trigger.Report{State: trigger.RunGoing})
	return launch
}

func (c *crew) report(launch *trigger.LaunchBody, report trigger.Report) {
	c.t.Helper()
	require.NoError(c.t, c.reportTo(c.replicas[0], launch, report))
}

func (c *crew) reportTo(r *Replica, launch *trigger.LaunchBody, report trigger.Report) error {
	row, err := c.Real.EffectGet(c.t.Context(), Tenant, launch.EffectID)
	if err == nil {
		report.Claim = row.ClaimID
		_, err = r.Runs.Report(c.t.Context(), Tenant, row.ID, row.Generation, &report)
	}
	return err
}

func dollars(amount float64) *trigger.RunUsage {
	return &trigger.RunUsage{Cost: &amount, Currency: "USD"}
}
