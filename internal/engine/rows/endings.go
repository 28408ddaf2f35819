package rows

import (
	"cmp"
	"maps"
	"sync"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Ending says how an attempt or a run ended, or a row without an attempt.
type Ending struct {
	Kind  trigger.EffectKind
	State trigger.State
	// Outcome depends on the state: a done row's outcome, a failed row's reason,
	// "retried" or "put_off" if the row is pending again, otherwise the state.
	Outcome string
}

// Outcomes of endings that leave the row pending.
const (
	// endedRetried: the attempt failed and will be retried.
	endedRetried = "retried"
	// endedPostponed: the row was handed back without counting an attempt.
	endedPostponed = "put_off"
)

// Endings lists all endings that this version counts.
func Endings() (out []Ending) {
	for _, kind := range []trigger.EffectKind{trigger.KindLaunch, trigger.KindProjection, trigger.KindEvent, trigger.KindAction} {
		for _, state := range trigger.States() {
			switch state {
			case trigger.StateDone:
				for _, o := range trigger.Outcomes() {
					out = append(out, Ending{kind, state, string(o)})
				}
			case trigger.StateFailed:
				for _, r := range trigger.FailureReasons() {
					out = append(out, Ending{kind, state, string(r)})
				}
			case trigger.StatePending:
				out = append(out, Ending{kind, state, endedRetried}, Ending{kind, state, endedPostponed})
			case trigger.StateRunning, trigger.StateReconcile, trigger.StateHeld, trigger.StateWaiting:
				out = append(out, Ending{kind, state, string(state)})
			}
		}
	}
	return out
}

// Counter counts rows by how they ended. The zero value is ready.
type Counter struct {
	mu sync.Mutex
	n  map[Ending]int64
}

// AddRow counts a row that has ended, or is held.
func (c *Counter) AddRow(row *trigger.Effect) {
	c.add(row.Kind, row.State, row.Outcome, row.Reason, "")
}

// AddSettle counts an attempt at a row of the kind.
func (c *Counter) AddSettle(kind trigger.EffectKind, s *trigger.Settle) {
	pending := endedRetried
	if s.HandBack || s.Uncount || s.Anew || s.Heard != nil {
		pending = endedPostponed
	}
	c.add(kind, s.To, s.Outcome, s.Reason, pending)
}

// add counts an ending. pending is its outcome if the row is pending again.
func (c *Counter) add(kind trigger.EffectKind, state trigger.State, outcome trigger.Outcome, reason trigger.Reason, pending string) {
	ending := Ending{cmp.Or(kind, trigger.KindLaunch), state, string(state)}
	switch state {
	case trigger.StateDone:
		ending.Outcome = string(outcome)
	case trigger.StateFailed:
		ending.Outcome = string(reason)
	case trigger.StatePending:
		ending.Outcome = pending
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.n == nil {
		c.n = make(map[Ending]int64)
	}
	c.n[ending]++
}

// Counts returns a copy of the counts.
func (c *Counter) Counts() map[Ending]int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.n)
}
