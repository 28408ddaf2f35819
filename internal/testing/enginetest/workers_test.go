package enginetest

import "github.com/triggerd/triggerd/pkg/trigger/engine"

func looking(sub, bot func(id string) error) func(*Bundle, *engine.EffectWorker) {
	return func(b *Bundle, w *engine.EffectWorker) { w.Evaluator.Config = lookups{b.Faults, sub, bot} }
}
