package engine

import (
	"context"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// MatchAll matches events against subscriptions as the tail does; the function
// returns how many subscriptions an event was evaluated for, and how many rows it gets.
func MatchAll(subs []trigger.Subscription, clock trigger.Clock) func(e *trigger.Event) (evaluated int64, rows int) {
	set := make(map[string]*activeSubscription, len(subs))
	for i := range subs {
		set[subs[i].ID] = &activeSubscription{Matcher: match.Stored(&subs[i])}
	}
	t := &Tail{Clock: clock}
	targets := matchTargets{subs: compile(set)}
	return func(e *trigger.Event) (int64, int) {
		var out matchedBatch
		before := t.evals.Load()
		t.addRows(&out, e, targets)
		return t.evals.Load() - before, len(out.rows)
	}
}

// InUse returns how many slots are taken, and how many rows wait for a slot.
func (w *EffectWorker) InUse() (busy, queued int) {
	g := w.pool.Gauges()
	return g.Busy, g.Queued
}

// Preclaim preclaims rows and cancels the preclaim.
func (w *EffectWorker) Preclaim(rows []trigger.Effect) {
	if p, _ := w.preclaim(context.Background(), rows, nil); p != nil {
		p.cancel()
	}
}
