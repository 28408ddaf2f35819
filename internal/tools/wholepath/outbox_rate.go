package main

import (
	"context"
	"log"
	"math"
	"time"
)

const (
	// resultLimit is the p95 within which rules' results must be back, in seconds.
	resultLimit = 3
	// insertEvery spaces the inserts of a high rate, so that they leave the cores to the system.
	insertEvery = 20 * time.Millisecond
	// rateStep is the gap between the highest rate that passes and the lowest that fails, at the end of a search.
	rateStep    = 1.15
	rateMeasure = "changes a second with results within 3 s"
)

func highestRateScene() outboxScene {
	found := map[string]float64{} // in the previous turn
	play := func(ctx context.Context, s *site) ([]reading, error) {
		first, factor := found[s.label], rateStep
		if first == 0 {
			first, factor = 2**from, rateStep*rateStep*rateStep*rateStep
		}
		highest, err := highestPassing(first, factor, func(rate float64) (bool, error) { return s.sustains(ctx, rate) })
		found[s.label] = highest
		return []reading{{rateMeasure, exactly(highest)}}, err
	}
	return outboxScene{name: "rate", systems: []string{newOutbox, oldOutbox}, play: play, ratios: []ratio{{rateMeasure, newOutbox, oldOutbox}}}
}

// highestPassing changes the rate by a factor until the verdict changes, and then narrows the gap to rateStep.
// It returns 0 if no rate above that of a trickle passes.
func highestPassing(rate, factor float64, passes func(rate float64) (bool, error)) (float64, error) {
	var passed, failed float64
	for rate > trickleRate && rate <= rateMax {
		ok, err := passes(math.Round(rate))
		if err != nil {
			return 0, err
		}
		if ok {
			passed = rate
		} else {
			failed = rate
		}
		switch {
		case failed == 0:
			rate *= factor
		case passed == 0:
			rate /= factor
		case failed > 1.01*rateStep*passed:
			rate = math.Sqrt(passed * failed)
		default:
			return math.Round(passed), nil
		}
	}
	return math.Round(passed), nil
}

// sustains makes one trial. All of its results must arrive, even if they are late.
func (s *site) sustains(ctx context.Context, rate float64) (bool, error) {
	if err := s.offer(ctx, rate, *length); err != nil {
		return false, err
	}
	delays, err := s.awaitAll(ctx)
	if err != nil {
		return false, err
	}
	log.Printf("  %s at %.0f a second: p95 %s s", s.label, rate, p95(delays))
	return p95(delays).Value <= resultLimit, nil
}
