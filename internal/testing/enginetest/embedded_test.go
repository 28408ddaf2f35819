package enginetest

import (
	"testing"

	"github.com/triggerd/triggerd/internal/testing/random"
)

func TestEmbedded(t *testing.T) {
	t.Parallel()
	Run(t, openEmbedded)
}

func TestProperty(t *testing.T) {
	t.Parallel()
	Property(t, openEmbedded, PropertyParams{Checks: random.Longer(50), InMemory: true})
}
