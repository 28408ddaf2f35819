package web

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestLabelsHaveSteadyAndDistinctColours(t *testing.T) {
	t.Parallel()
	require.EqualValues(t, `<span class="label hue0">Bug</span>`, labelTag("Bug", false))
	require.Equal(t, colourOf("area/billing"), colourOf("Area/Billing"))

	common := make(map[colour]bool)
	for _, c := range commonLabels {
		common[c] = true
	}
	require.Len(t, common, len(commonLabels))

	used := make(map[string]bool)
	for i := range 200 {
		used[colourOf(fmt.Sprint("area/", i)).class()] = true
	}
	require.Len(t, used, 2*(hues-1))
}

func TestAvatarsHaveInitials(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{
		"mona": "Mo", "@maria": "Ma", "Ana de Souza": "AS", "jo.park@example.com": "JP", "élodie-m": "ÉM", "x (API token)": "X", "山田 太郎": "山", "": "?", `"<>`: "?",
	} {
		assert.Contains(t, avatar(name), `data-initials="`+want+`"`, name)
	}
	require.NotContains(t, avatar(`"><b>`), "<b>")
}
