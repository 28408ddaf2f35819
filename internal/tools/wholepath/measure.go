package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"strconv"
	"strings"
	"time"
)

var errBudget = errors.New("-budget: the time ran out")

// comparison runs the trials of several systems in turns.
type comparison struct {
	bot     *bot
	systems []*system
	end     time.Time

	Flags  map[string]string `json:"flags"`
	Trials []result          `json:"trials"`
}

// figure is one number for each system, in their order. It is 0 for a system that was not measured.
type figure []float64

func measure(ctx context.Context) (err error) {
	c := &comparison{end: time.Now().Add(*budget), Flags: map[string]string{}}
	for _, name := range []string{"moves", "in-flight", "backlog", "bulk", "fleet", "starve", "starve-after", "wire", "for", "p95", "hold", "rows", "tenants", "cards", "replicas", "route", "runs", "source", "one-shot", "half-timers", "max-per-minute", "river-cooldown"} {
		c.Flags[name] = flag.Lookup(name).Value.String()
	}
	if err := checkBulkFlags(); err != nil {
		return err
	}
	config := triggers()
	var cases []fleetCase
	if *fleet != "" {
		if cases, err = parseFleet(*fleet); err != nil {
			return err
		}
		config = fleetTriggers(cases)
	}
	if c.bot, err = startBot(ctx); err != nil {
		return err
	}
	for i, name := range strings.Split(*names, ",") {
		s, err := newSystem(ctx, name, i, config)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		defer s.remove()
		c.systems = append(c.systems, s)
		if err := s.preload(ctx, c.bot, *rows); err != nil {
			return fmt.Errorf("%s: store %d changes: %w\n%s", name, *rows, err, s.logTail())
		}
	}
	fmt.Println(header)
	switch {
	case len(cases) > 0:
		err = c.compareFleet(ctx, cases)
	case *moves > 0:
		err = c.compare(ctx, make([]float64, max(1, *runs))) // these trials have no rate
	case *rates != "":
		err = c.fixedRates(ctx)
	default:
		err = c.highestRates(ctx)
	}
	return errors.Join(err, c.check(ctx), saveJSON(c))
}

// trial runs one trial, and prints it.
func (c *comparison) trial(ctx context.Context, s *system, rate float64, d time.Duration) (result, error) {
	if time.Now().After(c.end) {
		return result{}, errBudget
	}
	r, err := s.turn(ctx, c.bot, rate, d)
	if err != nil {
		return r, fmt.Errorf("%s: %w\n%s", s.name, err, s.logTail())
	}
	fmt.Println(r)
	c.Trials = append(c.Trials, r)
	return r, nil
}

// fixedRates runs a trial of each system at each of the given rates.
func (c *comparison) fixedRates(ctx context.Context) error {
	var all []float64
	for text := range strings.SplitSeq(*rates, ",") {
		rate, err := strconv.ParseFloat(text, 64)
		if err != nil || rate <= 0 || rate > rateMax {
			return fmt.Errorf("-rate %s: must be a number up to %d", text, rateMax)
		}
		all = append(all, rate)
	}
	return c.compare(ctx, all)
}

// compare runs a trial of each system for each rate, and prints the medians.
func (c *comparison) compare(ctx context.Context, rates []float64) error {
	trials := make([][]result, len(c.systems))
	for _, rate := range rates {
		for i, s := range c.systems {
			r, err := c.trial(ctx, s, rate, *length)
			if err != nil {
				return err
			}
			trials[i] = append(trials[i], r)
		}
	}
	if *moves > 0 {
		c.print("median launches a second", medians(trials, func(r result) float64 { return r.Rate }))
	}
	c.print("median p50, ms", medians(trials, func(r result) float64 { return r.P50 }))
	c.print("median p95, ms", medians(trials, func(r result) float64 { return r.P95 }))
	c.print("median commands", medians(trials, func(r result) float64 { return r.Cost["commands"] }))
	if *wire {
		c.print("median inserts of each row", medians(trials, func(r result) float64 { return r.Cost[rowInserts] }))
	}
	c.print("median CPU ms", medians(trials, func(r result) float64 { return r.Cost["database_cpu_ms"] + r.Cost["server_cpu_ms"] }))
	return nil
}

// medians returns the median of a value over the samples of each system.
func medians[T any](bySystem [][]T, value func(T) float64) figure {
	out := make(figure, len(bySystem))
	for i, samples := range bySystem {
		var values []float64
		for _, sample := range samples {
			values = append(values, value(sample))
		}
		out[i] = median(values)
	}
	return out
}

// highestRates searches the highest rate that each system sustains, as often as -runs says.
func (c *comparison) highestRates(ctx context.Context) error {
	found := make([][]float64, len(c.systems))
	for run := range max(1, *runs) {
		highest, err := c.searchRates(ctx)
		if err != nil {
			return err
		}
		c.print(fmt.Sprintf("run %d: changes a second for %s", run+1, *length), highest)
		for i, rate := range highest {
			found[i] = append(found[i], rate)
		}
	}
	highest := medians(found, func(rate float64) float64 { return rate })
	if *runs > 1 {
		c.print("median of the runs", highest)
	}
	if *hold == 0 {
		return nil
	}
	return c.heldRates(ctx, highest)
}

// searchRates searches each system's highest rate once.
func (c *comparison) searchRates(ctx context.Context) (figure, error) {
	searches := make([]search, len(c.systems))
	for i, s := range c.systems {
		searches[i].first = *from
		if s.mongo == nil || s.kind == "floor" {
			searches[i].first *= 8
		}
	}
	highest := make(figure, len(c.systems))
	for busy := true; busy; {
		busy = false
		for i, s := range c.systems {
			rate := searches[i].next()
			if rate == 0 {
				continue
			}
			r, err := c.trial(ctx, s, rate, *length)
			if err != nil {
				return nil, err
			}
			searches[i].note(rate, r.Passed)
			highest[i] = searches[i].passed
			busy = true
		}
	}
	return highest, nil
}

// heldRates lowers each triggerd's rate by a tenth until it passes a long trial.
func (c *comparison) heldRates(ctx context.Context, highest figure) error {
	held := make(figure, len(c.systems))
	for share, busy := 0.9, true; busy; share *= 0.9 {
		busy = false
		for i, s := range c.systems {
			rate := math.Round(share * highest[i])
			if s.binary == "" || held[i] > 0 || rate < 1 {
				continue
			}
			r, err := c.trial(ctx, s, rate, *hold)
			if err != nil {
				return err
			}
			if r.Passed {
				held[i] = rate
			}
			busy = true
		}
	}
	c.print(fmt.Sprintf("changes a second for %s", *hold), held)
	return nil
}

// print shows a figure of each system, and the ratio of the first system's figure to it.
func (c *comparison) print(title string, f figure) {
	fmt.Printf("\n%-34s %8s  %s to it\n", title, "", c.systems[0].name)
	for i, s := range c.systems {
		if f[i] > 0 {
			fmt.Printf("  %-32s %8.2f  %.2f\n", s.name, f[i], f[0]/f[i])
		}
	}
	fmt.Println()
}

// check fails if a launch was lost or duplicated, or if fsck was asked for and objects.
func (c *comparison) check(ctx context.Context) error {
	faults := 0
	for _, r := range c.Trials {
		faults += r.Lost + r.Doubled
	}
	if faults > 0 {
		return fmt.Errorf("%d launches were lost or duplicated", faults)
	}
	for _, s := range c.systems {
		if !*fsck || s.binary == "" || s.kind == "memory" {
			continue
		}
		out, err := s.command(ctx, "fsck").CombinedOutput()
		fmt.Printf("%s: %s", s.name, out)
		if err != nil {
			return err
		}
	}
	return nil
}

// saveJSON writes the results to the file of -json.
func saveJSON[T comparison | table](results *T) error {
	if *jsonFile == "" {
		return nil
	}
	out, err := json.MarshalIndent(results, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(*jsonFile, out, 0o600)
}
