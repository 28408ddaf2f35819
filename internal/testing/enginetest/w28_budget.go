package enginetest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// watchedClaims calls before ahead of each claim, and remembers the rows of those for which it returned true.
type watchedClaims struct {
	*Faults
	before func() bool
	marked sync.Map
}

func (w *watchedClaims) EffectClaim(ctx context.Context, p trigger.ClaimParams) ([]trigger.Effect, error) {
	marks := w.before()
	rows, err := w.Faults.EffectClaim(ctx, p)
	for i := range rows {
		w.marked.Store(rows[i].ID, marks)
	}
	return rows, err
}

// SetBudget changes the daily budget of a bot.
func SetBudget(t *testing.T, store trigger.Store, botID string, budget trigger.Budget) {
	t.Helper()
	bot, err := store.Bots().Get(t.Context(), Tenant, botID)
	require.NoError(t, err)
	bot.DailyBudget = budget
	bot.Revision++
	require.NoError(t, store.Bots().Save(t.Context(), bot))
}

// fetchesNothing checks that no replica hands out a launch.
func (c *crew) fetchesNothing() {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), 0)
	defer cancel()
	for _, r := range c.replicas {
		launch, err := c.fetch(ctx, r, "laptop")
		require.NoError(c.t, err)
		require.Nil(c.t, launch)
	}
}

// settled returns the rows once none is claimed, and all are due.
func (c *crew) settled() []trigger.Effect {
	c.t.Helper()
	claimed := func(row trigger.Effect) bool { return row.State == trigger.StateClaimed }
	require.Eventually(c.t, func() bool { return !slices.ContainsFunc(c.Rows(c.t), claimed) }, wait.Deadline, 10*time.Millisecond)
	c.Pass(time.Minute)
	return c.Rows(c.t)
}

// Each run costs one dollar.
func (b *Bundle) TestW28_TwoReplicasAndThreeRunners(t *testing.T) {
	tier.Slow(t)
	const cards, runners = 16, 3
	var spent, budget, finished atomic.Int64
	store := &watchedClaims{Faults: b.Faults, before: func() bool { return spent.Load() >= budget.Load() }}
	c := b.newCrew(t, store, store)
	for i := range cards {
		c.queue(fmt.Sprint("c", i))
	}
	workUpTo := func(limit int64) {
		budget.Store(limit)
		ctx, cancel := context.WithTimeout(t.Context(), wait.Deadline)
		defer cancel()
		var all sync.WaitGroup
		errs := make([]error, runners)
		for i := range runners {
			all.Go(func() {
				for {
					launch, err := c.fetch(ctx, c.replicas[i%2], fmt.Sprint("runner", i))
					if errs[i] = err; err != nil || launch == nil {
						return
					}
					late, _ := store.marked.Load(launch.EffectID)
					assert.False(t, late.(bool), "it was claimed after the budget was reached")
					if errs[i] = c.reportTo(c.replicas[(i+1)%2], launch, trigger.Report{State: trigger.RunSucceeded, Usage: dollars(1)}); errs[i] != nil {
						return
					}
					if finished.Add(1) == cards || spent.Add(1) >= limit {
						cancel()
					}
				}
			})
		}
		all.Wait()
		require.NoError(t, errors.Join(errs...))
	}
	for _, limit := range []int64{4, 9} {
		SetBudget(t, b.Real, "bot1", trigger.Budget{Cost: float64(limit)})
		workUpTo(limit)
		require.GreaterOrEqual(t, spent.Load(), limit)
		require.Less(t, spent.Load(), limit+runners, "only the runs in progress exceed it")
		before := c.settled()
		c.fetchesNothing()
		require.Equal(t, before, c.Rows(t), "no row was claimed")
	}
	c.nextNoon()
	spent.Store(0)
	workUpTo(9)
	require.EqualValues(t, cards, finished.Load())
	for _, row := range c.Rows(t) {
		require.Equal(t, trigger.OutcomeSucceeded, row.Outcome)
		require.Equal(t, 1, row.Attempts)
	}
}

func (b *Bundle) TestW28_AReportDuringAClaimCounts(t *testing.T) {
	tier.Slow(t)
	var reporting *trigger.LaunchBody
	var c *crew
	c = b.newCrew(t, &watchedClaims{Faults: b.Faults, before: func() bool {
		if reporting != nil {
			c.report(reporting, trigger.Report{Usage: &trigger.RunUsage{InputTokens: new(int64(60)), OutputTokens: new(int64(40))}})
			reporting = nil
		}
		return false
	}})
	SetBudget(t, b.Real, "bot1", trigger.Budget{Cost: 5, Tokens: 100})
	c.queue("first")
	first := c.begin()
	c.queue("second")
	reporting = first
	c.fetchesNothing()
	require.Nil(t, reporting)
	require.Zero(t, c.settled()[1].Attempts)
	require.True(t, c.Card(t, "second").HasLabel("go"))

	c.report(first, trigger.Report{State: trigger.RunDeferred, ShutDown: true})
	require.Equal(t, first.EffectID, c.begin().EffectID, "a launch that has begun continues")

	c.nextNoon()
	c.report(first, trigger.Report{State: trigger.RunSucceeded, Usage: &trigger.RunUsage{InputTokens: new(int64(99)), Cost: new(50.0), Currency: "EUR"}})
	require.Equal(t, "second", c.begin().Card.ID, "neither yesterday's tokens nor another currency count")
}

// An outage defers one launch after the other, before any of them has cost anything.
func (b *Bundle) TestW28_ALaunchThatWasOnlyDeferredWaits(t *testing.T) {
	tier.Slow(t)
	c := b.newCrew(t, b.Faults)
	SetBudget(t, b.Real, "bot1", trigger.Budget{Cost: 5})
	for _, card := range []string{"costly", "limited", "shut-down"} {
		c.queue(card)
	}
	costly, limited, shutDown := c.begin(), c.begin(), c.begin()
	c.report(limited, trigger.Report{State: trigger.RunDeferred, Text: "rate limit", Usage: dollars(0)})
	c.report(shutDown, trigger.Report{State: trigger.RunDeferred, ShutDown: true})
	c.report(costly, trigger.Report{State: trigger.RunSucceeded, Usage: dollars(5)})
	c.Pass(time.Minute)
	c.fetchesNothing()
	before := c.settled()
	require.Contains(t, before[1].Run.Text, "daily budget")
	c.fetchesNothing()
	require.Equal(t, before, c.Rows(t), "no row was claimed again")

	c.nextNoon()
	c.Pass(time.Hour)
	for _, launch := range []*trigger.LaunchBody{c.begin(), c.begin()} {
		c.report(launch, trigger.Report{State: trigger.RunDeferred, Text: "rate limit"})
	}
	for _, row := range c.Rows(t)[1:] {
		require.True(t, row.Deferred(), "the wait has used up retry_for: %s", row.Run.Text)
	}
}
