package storetest_test

import (
	"testing"

	"github.com/triggerd/triggerd/internal/testing/storetest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Check a store of your own. boardmem stands for it here: the function returns an
// empty store, which t.Cleanup closes if need be.
func ExampleRun() {
	var t *testing.T // of your own TestStore(t *testing.T)
	storetest.Run(t, func(*testing.T) trigger.Store {
		return boardmem.New()
	})
}
