package editor

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestInput_TimesOfDay(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"09:00": "0 9", "9": "0 9", "9am": "0 9", "9:30 PM": "30 21", " 9.15 ": "15 9", "12 a.m.": "0 0", "12pm": "0 12", "9:30\u202fAM": "30 9", "21": "0 21",
	} {
		got, ok := scheduleOf("*", text)
		require.True(t, ok, text)
		require.Equal(t, want+" * * *", got, text)
	}
	for _, text := range []string{"", "24", "13pm", "9:5", "9.5", "930", "9:60"} {
		_, ok := scheduleOf("*", text)
		require.False(t, ok, text)
	}
}
