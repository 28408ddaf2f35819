package policies

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
)

// exceptions counts, by name, how often the oracles have tested for an exception, and how often it has applied.
var exceptions = struct {
	sync.Mutex
	tested, applied map[string]int
}{tested: map[string]int{}, applied: map[string]int{}}

// countException takes a pointer, so that a function can defer it for its result.
func countException(name string, applies *bool) {
	exceptions.Lock()
	defer exceptions.Unlock()
	exceptions.tested[name]++
	if *applies {
		exceptions.applied[name]++
	}
}

// TestMain prints the share of each exception with -v. A large share means that an oracle judges little.
func TestMain(m *testing.M) {
	m.Run()
	if !testing.Verbose() {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(exceptions.tested)) {
		fmt.Printf("exception %s: applied in %d of %d checks\n", name, exceptions.applied[name], exceptions.tested[name])
	}
}
