// Package enginetest has the scenarios of the whole engine, and the harness that the tests of its parts share.
// Scenarios about emission, crashes and takeovers are methods of Bundle and run on every store; the others are
// ordinary tests on the embedded one. What a store must do by itself is in internal/testing/storetest.
//
// A test starts with Embedded to call the engine's parts step by step, or with Virtual to run their loops in
// virtual time.
package enginetest

import (
	"testing"

	"github.com/triggerd/triggerd/internal/testing/storetest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Run runs the scenarios that depend on the store. open returns an empty store,
// closed by the test's clean-up; each test gets its own.
func Run(t *testing.T, open func(t *testing.T) trigger.Store) {
	t.Helper()
	storetest.Methods(t, func(t *testing.T) *Bundle {
		t.Helper()
		b := newBundle(t, open(t))
		b.open = open
		return b
	})
}
