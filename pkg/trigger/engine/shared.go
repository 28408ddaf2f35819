package engine

import (
	"github.com/triggerd/triggerd/internal/engine/meter"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// shared is the state that both the tail and the evaluator use. The zero value is ready.
type shared struct {
	cache    subscriptionCache
	runMeter *meter.Meter
}

// borrowed is all that an evaluator and its worker use of a tail, apart from Tail.rematch.
type borrowed struct {
	*shared
	heads   trigger.Heads         // nil without a tail
	prefers func(key string) bool // or nil
}

// borrowed looks at the tail in each call, because a program may build the tail itself, or set its fields after New.
func (v *Evaluator) borrowed() borrowed {
	if v.Tail == nil {
		return borrowed{shared: new(shared)}
	}
	return borrowed{shared: &v.Tail.shared, heads: v.Tail.Heads, prefers: v.Tail.Prefers}
}
