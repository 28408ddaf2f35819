package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	// lineLength is how many launches the workload "line" has.
	lineLength = 10
	// restAfter is how long servers need to come to rest.
	restAfter = 12 * time.Second
	// endsPath is where the bot responds with the end of the run.
	endsPath = "/ends"
)

// workload has what its bot's URL, its bot and its trigger add to plain ones.
type workload struct{ path, bot, trigger string }

var workloads = map[string]workload{
	"plain":   {},
	"reports": {bot: "reports: true, max_running: 1000"},
	"backlog": {bot: "reports: true, max_running: 1000"},
	"ends":    {bot: "reports: true, max_running: 2", path: endsPath},
	"order":   {trigger: "order: trigger"},
	"line":    {trigger: "order: trigger"},
	"idle":    {},
}

// fleetCase is an entry of -fleet. In each tenant, it has a column, a trigger and a bot with its id.
type fleetCase struct {
	name, id, workload string
	roundTrip          time.Duration
}

// A warm-up precedes the cases, and takes all cards out of their columns. Runs alternate between two, because a card
// that no case has moved is still in the column of the last warm-up.
var warmUps = []fleetCase{{id: "warm0", workload: "plain"}, {id: "warm1", workload: "plain"}}

func parseFleet(text string) (cases []fleetCase, err error) {
	for i, name := range strings.Split(text, ",") {
		c := fleetCase{name: name, id: fmt.Sprint("case", i)}
		kind, delay, delayed := strings.Cut(name, "@")
		if _, known := workloads[kind]; !known {
			return nil, fmt.Errorf("-fleet %s: no such workload", name)
		}
		c.workload = kind
		if delayed {
			c.roundTrip, err = time.ParseDuration(delay)
		}
		if err != nil || c.roundTrip < 0 || (kind == "line" && c.roundTrip == 0) {
			return nil, fmt.Errorf("-fleet %s: needs a round trip, such as %s@20ms", name, kind)
		}
		cases = append(cases, c)
	}
	return cases, nil
}

func fleetTriggers(cases []fleetCase) []byte {
	var columns, bots, triggers strings.Builder
	for _, c := range slices.Concat(warmUps, cases) {
		w := workloads[c.workload]
		fmt.Fprintf(&columns, ", {id: %s}", c.id)
		fmt.Fprintf(&bots, "\n      - {name: %s, url: \"http://%s%s\", secret: {env: SECRET}, %s}", c.id, address(0), w.path, w.bot)
		fmt.Fprintf(&triggers, "\n      - {name: %s, bot: %[1]s, on: {board: work, to: %[1]s}, max_per_minute: 0, max_per_card: 0, %s}", c.id, w.trigger)
	}
	out := []byte("tenants:\n")
	for t := range *tenants {
		out = fmt.Appendf(out, "  - id: t%d\n    boards: [{name: work, columns: [{id: c0}%s]}]\n    bots:%s\n    subscriptions:%s\n", t, &columns, &bots, &triggers)
	}
	return out
}

// compareFleet runs all cases on each system in turns, and prints the medians.
func (c *comparison) compareFleet(ctx context.Context, cases []fleetCase) error {
	if *moves <= 0 || slices.ContainsFunc(c.systems, func(s *system) bool { return s.wire == nil }) {
		return errors.New("-fleet needs -moves, and measures only triggerd on MongoDB")
	}
	trials := make([][][]result, len(c.systems)) // by system, run and case
	for run := range max(1, *runs) {
		for i, s := range c.systems {
			if time.Now().After(c.end) {
				return errBudget
			}
			results, err := s.fleetTurn(ctx, c.bot, warmUps[run%len(warmUps)], cases)
			if err != nil {
				return fmt.Errorf("%s: %w\n%s", s.name, err, s.logTail())
			}
			trials[i] = append(trials[i], results)
			c.Trials = append(c.Trials, results...)
		}
	}
	for i, fc := range cases {
		show := func(what string, value func(result) float64) {
			c.print(fc.name+": "+what, medians(trials, func(run []result) float64 { return value(run[i]) }))
		}
		switch fc.workload {
		case "idle":
			show("commands an hour", func(r result) float64 { return r.Cost["commands"] / (*length + afterwards).Hours() })
		case "line":
			show("round trips between launches", func(r result) float64 { return r.Gap / (1000 * fc.roundTrip.Seconds()) })
		default:
			show("launches a second", func(r result) float64 { return r.Rate })
			show("commands for a launch", func(r result) float64 { return r.Cost["commands"] })
		}
	}
	return nil
}

// fleetTurn starts the servers, makes a trial of each case, and stops them.
func (s *system) fleetTurn(ctx context.Context, b *bot, warmUp fleetCase, cases []fleetCase) (results []result, err error) {
	defer s.stop()
	if err := s.start(ctx, max(*moves, lineLength**tenants)); err != nil {
		return nil, err
	}
	slices.SortFunc(s.cards, func(x, y *card) int { return x.number - y.number }) // each tenant gets the same share
	s.column = warmUp.id
	if warm := s.saturateWith(ctx, b, s.cards); warm.Lost+warm.Refused > 0 {
		return nil, fmt.Errorf("the warm-up has lost %d launches, and %d changes were rejected", warm.Lost, warm.Refused)
	}
	time.Sleep(afterwards)
	for _, c := range cases {
		trial, err := s.prepareCase(ctx, b, c)
		if err != nil {
			return nil, err
		}
		s.wire.delay.Store(int64(c.roundTrip))
		r, err := s.metered(ctx, b, trial)
		s.wire.delay.Store(0)
		if err != nil {
			return nil, err
		}
		r.Case = c.name
		fmt.Println(r)
		results = append(results, r)
	}
	return results, nil
}

// prepareCase is prepare for a case of -fleet.
func (s *system) prepareCase(ctx context.Context, b *bot, c fleetCase) (func() (result, error), error) {
	s.column = c.id
	s.next = 0
	switch c.workload {
	case "idle":
		time.Sleep(restAfter)
		return func() (result, error) {
			time.Sleep(*length)
			return result{System: s.name}, nil
		}, nil
	case "backlog":
		changes, err := s.fillBacklog(ctx, b, *moves)
		return func() (result, error) { return s.drain(ctx, b, changes) }, err
	case "line":
		cards := slices.DeleteFunc(slices.Clone(s.cards), func(c *card) bool { return c.tenant != 0 })[:lineLength]
		return func() (result, error) {
			r := s.saturateWith(ctx, b, cards)
			r.Gap = b.medianGap(cards)
			return r, nil
		}, nil
	}
	return func() (result, error) { return s.saturate(ctx, b, *moves), nil }, nil
}

// medianGap returns the median time between consecutive launches of the cards, in milliseconds.
func (b *bot) medianGap(cards []*card) float64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	var launched []time.Time
	for _, c := range cards {
		launched = append(launched, b.latest[c.title].launched)
	}
	slices.SortFunc(launched, time.Time.Compare)
	var gaps []time.Duration
	for i, at := range launched[1:] {
		gaps = append(gaps, at.Sub(launched[i]))
	}
	return percentile(gaps, 50)
}
