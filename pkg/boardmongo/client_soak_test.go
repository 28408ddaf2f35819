//go:build soak

package boardmongo_test

import (
	"testing"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/storetest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestSoakCallersClient(t *testing.T) {
	open := func(t *testing.T) trigger.Store {
		t.Helper()
		store, _ := borrowing(t, nil)
		return store
	}
	t.Run("store", func(t *testing.T) { storetest.Run(t, open) })
	t.Run("engine", func(t *testing.T) { enginetest.Run(t, open) })
}
