package triggers

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"
)

func TestCopiedEntriesMayHaveAnyEncodingAndLineBreaks(t *testing.T) {
	t.Parallel()
	const entry = "- name: d\n  on: {board: work, to: done}\n  bot: b\n"
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(entry, "\n", "\r\n"))
	require.NoError(t, err)
	path := filepath.Join(t.TempDir(), "draft.yaml")
	for _, text := range []string{utf16, "\ufeff---\n" + entry, strings.ReplaceAll(entry, "\n", "\r")} {
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		drafts, err := readDrafts(path, "acme", "")
		require.NoError(t, err, "%q", text)
		require.Len(t, drafts, 1)
		require.Equal(t, "b", drafts[0]["bot"])
	}
}
