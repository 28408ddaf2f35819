package tracker

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOwnCommand(t *testing.T) {
	t.Parallel()
	for comment, want := range map[string]string{
		"/triggerd why": "why", "  /Triggerd  WHY?\r\n": "why", "`/triggerd stop`": "stop", "/triggerd: retry, please": "retry",
		"/triggerd `approve`": "approve", "> **agent** needs approval\n\n/triggerd\u00a0approve.": "approve", "/triggerd": "", "/triggerd approved": "approved",
	} {
		word, ok := OwnCommand(comment)
		require.True(t, ok, comment)
		require.Equal(t, want, word, comment)
	}
	for _, comment := range []string{"> /triggerd approve", "don't /triggerd approve", "```\n/triggerd stop\n```", "/triggerd.yaml is wrong", "/\u2060triggerd stop"} {
		_, ok := OwnCommand(comment)
		require.False(t, ok, comment)
	}
}
