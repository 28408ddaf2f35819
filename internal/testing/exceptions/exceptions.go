// Package exceptions counts how often the oracles of random tests accept either result, skip a check or excuse a failure.
// Each such exception has a bound, because an oracle judges little if its exceptions apply often.
package exceptions

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
)

// slack is added to each bound. Some exceptions are checked only a few times, and one story can need one repeatedly.
const slack = 40

// Tally counts the checks for each exception. It is safe for concurrent use. A nil Tally counts nothing.
type Tally struct {
	mu              sync.Mutex
	tested, applied map[string]int
}

// New returns an empty tally, whose bounds the caller enforces.
func New() *Tally { return &Tally{tested: map[string]int{}, applied: map[string]int{}} }

// Enforce returns a tally that logs its shares when a test and its subtests have ended, and then enforces the bounds.
func Enforce(tb testing.TB) *Tally {
	tb.Helper()
	t := New()
	tb.Cleanup(func() {
		for _, share := range t.Shares() {
			tb.Log(share)
		}
		for _, excess := range t.Excesses() {
			tb.Error(excess)
		}
	})
	return t
}

// Excepts counts a check for an exception in percentMax, and returns applies.
func (t *Tally) Excepts(name string, applies bool) bool {
	if t == nil {
		return applies
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.tested[name]++
	if applies {
		t.applied[name]++
	}
	return applies
}

// Shares describes how often each exception has applied.
func (t *Tally) Shares() (lines []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(t.tested)) {
		lines = append(lines, t.share(name))
	}
	return lines
}

// Excesses describes the exceptions that exceed their bounds.
func (t *Tally) Excesses() (lines []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(t.tested)) {
		if t.applied[name] > slack+t.tested[name]*percentMax[name]/100 {
			lines = append(lines, fmt.Sprintf("%s, and may apply in %d%% plus %d", t.share(name), percentMax[name], slack))
		}
	}
	return lines
}

func (t *Tally) share(name string) string {
	return fmt.Sprintf("exception %s: applied in %d of %d checks", name, t.applied[name], t.tested[name])
}
