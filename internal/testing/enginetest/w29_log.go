package enginetest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// A replica has accepted the first run's log, and stores it only after another has stored that of the retry.
func (b *Bundle) TestW29_ALateWriteKeepsTheNextRunsLog(t *testing.T) {
	storedAfter := func(generation int, text string) string {
		output := &trigger.RunOutput{TenantID: Tenant, EffectID: Tenant + "/000000000001|s1", Generation: generation, Text: text}
		require.NoError(t, b.Real.RunOutputPut(t.Context(), output))
		stored, err := b.Real.RunOutputGet(t.Context(), Tenant, output.EffectID)
		require.NoError(t, err)
		return stored.Text
	}
	require.Equal(t, "first", storedAfter(0, "first"))
	require.Equal(t, "second", storedAfter(1, "second"))
	require.Equal(t, "second", storedAfter(0, "first, late"))
	require.Equal(t, "second, longer", storedAfter(1, "second, longer"))
}
