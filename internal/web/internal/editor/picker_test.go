package editor

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEachTextOfAPickerStandsForOneID(t *testing.T) {
	t.Parallel()
	entries := []Option{
		{"a-0001", "Mona"},
		{"b-0001", "mona"},
		{"c", "Mona (…0001)"},
		{"d", "c"},
		{"e", ""},
		{"f", "Doe, Jane"},
		{"g", "Doe Jane"},
		{"h", "‹who did it›"},
		{"i", "${card.title}"},
		{"j", "\u202eevil\x1b"},
		{"k,l", "Mona"},
	}
	p := NewPicker(entries)
	for _, e := range entries {
		text := p.Text(e.Value)
		require.Equal(t, []string{text}, splitEntries((&Draft{}).expand(text), nil))
		require.NotContains(t, text, "\u202e")
		id, found := p.ID(text)
		require.True(t, found, text)
		require.Equal(t, e.Value, id, text)
	}
	_, found := p.ID("Mona")
	require.False(t, found)
}
