package apply

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Five launches per card is the default only for work.
func TestAnActionKeepsALimitOfFive(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.mustApply(t, "tenants: [{id: home}]")
	unlimited := strings.Replace(topLevelFile, "bot: agent", "do: {comment: Done}", 1)
	limited := strings.Replace(unlimited, "do: {", "max_per_card: 5, do: {", 1)
	b.mustApply(t, unlimited)
	require.Contains(t, b.mustApply(t, limited).String(), "max_per_card: default → 5")
	require.False(t, b.mustApply(t, limited).Changed())
	require.Contains(t, b.mustApply(t, unlimited).String(), "max_per_card: 5 → default")
}
