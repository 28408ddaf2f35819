package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	// probeEvery is the time between two changes that fire the operator's rule in an ordinary tenant.
	probeEvery = 100 * time.Millisecond
	// sweptCardTime is the pace of members' sweeps, with a margin.
	sweptCardTime = 60 * time.Millisecond

	othersMeasure = "other tenants' results: p95 seconds"
	ownMeasure    = "that tenant's own results: p95 seconds"
)

// The columns of the table.
const (
	withoutMember = iota
	withMember
)

// customersComparison plays each abuse of -customers in turns with the same load alone.
type customersComparison struct {
	customer  *customer
	baselines [][]reading // the latest ones
	end       time.Time
	results   table
}

func compareCustomers(ctx context.Context) error {
	var known []string
	for _, a := range allAbuses() {
		known = append(known, a.name)
	}
	wanted, err := pick("-customers", *abuseList, append(known, "limit"))
	if err != nil {
		return err
	}
	c := &customersComparison{end: time.Now().Add(*budget), results: table{Systems: []string{"without", "with"}}}
	if c.customer, err = newCustomer(ctx); err != nil {
		return err
	}
	defer c.customer.close()
	var failures error
	for _, a := range allAbuses() {
		if !slices.Contains(wanted, a.name) || ctx.Err() != nil {
			continue
		}
		failures = errors.Join(failures, c.playInTurns(ctx, a))
		ratios := []ratio{{othersMeasure, "with", "without"}, {ownMeasure, "with", "without"}}
		failures = errors.Join(failures, c.results.printScene(os.Stdout, a.name, ratios))
	}
	if slices.Contains(wanted, "limit") && ctx.Err() == nil {
		readings, err := c.customer.turn(ctx, c.customer.exhaustRuns)
		c.results.add(withMember, "limit", readings)
		failures = errors.Join(failures, err, c.results.printScene(os.Stdout, "limit", nil))
	}
	return errors.Join(failures, ctx.Err(), saveJSON(&c.results))
}

// playInTurns plays an abuse -runs times. To save time, it renews only the oldest of as many turns without the member.
func (c *customersComparison) playInTurns(ctx context.Context, a abuse) (failures error) {
	turns := max(1, *runs)
	play := func(a abuse) ([]reading, error) {
		return c.customer.turn(ctx, func(ctx context.Context) ([]reading, error) { return c.customer.suffer(ctx, a) })
	}
	for run := range turns {
		if time.Now().After(c.end) {
			return errors.Join(failures, errBudget)
		}
		if len(c.baselines) < turns || run == turns/2 {
			readings, err := play(abuse{})
			if err != nil {
				return errors.Join(failures, fmt.Errorf("without the member: %w", err))
			}
			c.baselines = append(c.baselines, readings)
			c.baselines = c.baselines[max(0, len(c.baselines)-turns):]
		}
		readings, err := play(a)
		c.results.add(withMember, a.name, readings)
		if err != nil {
			log.Printf("%s: %v", a.name, err)
			failures = errors.Join(failures, fmt.Errorf("%s failed in turn %d", a.name, run+1))
		}
	}
	for _, readings := range c.baselines {
		c.results.add(withoutMember, a.name, readings)
	}
	return failures
}

// suffer measures the results of all tenants during an abuse. It may return readings together with an error.
func (c *customer) suffer(ctx context.Context, a abuse) ([]reading, error) {
	if a.prepare != nil {
		if err := a.prepare(ctx, c); err != nil {
			return nil, err
		}
	}
	before, err := c.usage(ctx)
	if err != nil {
		return nil, err
	}
	began := time.Now()
	acting, stopActing := context.WithCancel(ctx)
	defer stopActing()
	var member errgroup.Group
	if a.act != nil {
		member.Go(func() error { return a.act(acting, c) })
	}
	others, own, err := c.probe(ctx)
	if err != nil {
		return nil, err
	}
	after, err := c.usage(ctx)
	if err != nil {
		return nil, err
	}
	cpuUsed := after["database_cpu_ms"] + after["server_cpu_ms"] - before["database_cpu_ms"] - before["server_cpu_ms"]
	cores := cpuUsed / float64(time.Since(began).Milliseconds())
	if err := c.sendEvent(ctx, c.id, "after-"+own[0].actor); err != nil {
		return nil, err
	}
	sent, deadline := time.Now(), time.Now().Add(probePatience)
	otherDelays, ownDelays := c.app.delays(ctx, others, deadline), c.app.delays(ctx, own, deadline)
	operators := c.operatorBot.delay(ctx, "after-"+own[0].actor, sent, deadline)
	stopActing()
	failures := member.Wait()
	if missing := countBounds(slices.Concat(otherDelays, ownDelays, []amount{operators})); missing > 0 {
		failures = errors.Join(failures, fmt.Errorf("%d results were still missing %s after the load", missing, probePatience))
	}
	used, err := c.consumption(ctx)
	return append([]reading{
		{othersMeasure, p95(otherDelays)},
		{ownMeasure, p95(ownDelays)},
		{"the operator's launch there: seconds", operators},
		{"busy cores", exactly(cores)},
	}, used.readings()...), errors.Join(failures, err)
}

// probe sends the application's changes for the time in -for, and returns the results that they owe.
func (c *customer) probe(ctx context.Context) (others, own []owedResult, err error) {
	defer func() { c.owed = nil }() // the caller waits for them
	began, probes := time.Now(), max(1, int(*length/probeEvery))
	for i := range probes {
		sleep(ctx, time.Until(began.Add(time.Duration(i)*probeEvery)))
		changes, owed := c.finish(c.nextCard(), time.Now())
		others = append(others, owed)
		last := i == probes-1
		if i%3 == 0 || last {
			card := c.own[len(own)%busyCards]
			firing, owed := c.finish(card, time.Now())
			if last { // the application must still be able to label a card
				firing[0].AddLabels = []string{"new"}
			}
			changes = append(changes, firing...)
			own = append(own, owed)
		}
		if i%10 == 0 {
			edit := c.nextVersion(c.own[len(c.own)-1])
			edit.Actor = "u1"
			edit.Title = fmt.Sprint("Title ", i)
			changes = append(changes, edit)
		}
		if err := c.insert(ctx, changes); err != nil {
			return nil, nil, err
		}
	}
	return others, own, nil
}

// exhaustRuns lets sweeps ask for more comments than the limit allows, and waits until the application has them all.
func (c *customer) exhaustRuns(ctx context.Context) ([]reading, error) {
	sweeps := sweepAbuse()
	if err := sweeps.prepare(ctx, c); err != nil {
		return nil, err
	}
	if err := sweeps.act(ctx, c); err != nil {
		return nil, err
	}
	var used, earlier consumption
	var err error
	finished := within(ctx, resultPatience+time.Duration(*runLimit)*sweptCardTime, func() bool {
		sleep(ctx, 3*time.Second)
		earlier = used
		used, err = c.consumption(ctx)
		return err != nil || (used == earlier && used.unfinished == 0 && used.metered >= *runLimit)
	})
	if err == nil && !finished {
		err = fmt.Errorf("%d rows were still unfinished", used.unfinished)
	}
	if err == nil && used.metered < *runLimit {
		err = fmt.Errorf("the sweeps ended after %d runs, below the limit", used.metered)
	}
	return append(used.readings(),
		reading{"rows beyond the limit", exactly(max(0, used.rows-*runLimit))},
		reading{"comments beyond the limit", amount{float64(max(0, used.comments-*runLimit)), !finished}},
	), err
}
