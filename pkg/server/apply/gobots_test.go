package apply

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyAGoBotNeedsNoURL(t *testing.T) {
	t.Parallel()
	b := setup(t)
	const text = "bots: [{name: shipper, reports: true}]"
	_, err := b.apply(t, text)
	require.ErrorContains(t, err, "bots[0].url")

	file, err := ParseWithGoBots("rules", []byte(text))
	require.NoError(t, err)
	for _, want := range []string{Created, Unchanged} {
		result, err := Apply(t.Context(), file, b.params)
		require.NoError(t, err)
		require.Equal(t, want, line(t, result, "bot", "shipper").Action)
	}

	kept, err := b.apply(t, text)
	require.NoError(t, err, "a file keeps an existing Go bot")
	require.Equal(t, Unchanged, line(t, kept, "bot", "shipper").Action)
	_, err = b.apply(t, "bots: [{name: shipper}, {name: other}]")
	require.ErrorContains(t, err, "bots[1].url")
	require.NotContains(t, err.Error(), "bots[0]")

	_, err = ParseWithGoBots("rules", []byte("bots: [{name: typo, url: bot.example}]"))
	require.ErrorContains(t, err, "bots[0].url")
}
