//go:build soak

package e2e_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSoakSweep(t *testing.T) {
	require.True(t, sweepThroughKills(t, 5_000), "the other tenant's launch waited for the sweep")
}
