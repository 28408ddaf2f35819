package output

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/yamltext"
)

// Long texts are shortened to fit, never names and ids. Columns that are empty are left out.
func TestColumns(t *testing.T) {
	t.Parallel()
	cols := Columns("CARD:id", "TITLE:title…", "NOTE:note…", "EMPTY:empty", "CHANGED:updated_at", "+BOARD:board")
	at := time.Now().Add(-3 * time.Minute).UTC().Format(time.RFC3339)
	items := []Item{
		{"id": strings.Repeat("i", 40), "title": strings.Repeat("語", 60), "note": "short", "board": "b", "updated_at": at},
		{"id": "x", "title": "a\x1b[2Jb", "updated_at": at},
	}
	var out strings.Builder
	require.NoError(t, PrintColumns(&out, cols, items, false))
	lines := strings.Split(out.String(), "\n")
	require.Regexp(t, `^CARD +TITLE +NOTE +CHANGED$`, lines[0])
	require.Regexp(t, `^i{40}  語+… +short  3 min ago$`, lines[1])
	require.Regexp(t, `^x +a \[2Jb +3 min ago$`, lines[2])
	require.Equal(t, TableWidth, textWidth(lines[1]))
	require.NotContains(t, out.String(), "\x1b")

	out.Reset()
	require.NoError(t, PrintColumns(&out, cols, items, true))
	require.Contains(t, out.String(), strings.Repeat("語", 60))
	require.Contains(t, out.String(), at)
	require.Contains(t, out.String(), "BOARD")
}

func TestAgo(t *testing.T) {
	t.Parallel()
	for want, d := range map[string]time.Duration{
		"now": -time.Second, "45 s ago": -45 * time.Second, "3 min ago": -200 * time.Second, "23 h ago": -24*time.Hour + time.Minute,
		"25 h ago": -25 * time.Hour, "6 days ago": -7*24*time.Hour + time.Hour, "in 9 min": 10*time.Minute - time.Second,
	} {
		require.Equal(t, want, wording.Ago(time.Now().Add(d)))
	}
	require.Equal(t, "2026-01-02", wording.Ago(time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)))
}

// YAML has what JSON has, in the same order.
func TestPrintYAML(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	require.NoError(t, yamltext.Write(&out, struct {
		Z string   `json:"z"`
		A []string `json:"a"`
		N int      `json:"n"`
	}{"true", []string{"x: y", "two\nlines"}, 7}))
	require.Equal(t, "z: \"true\"\na:\n  - 'x: y'\n  - |-\n    two\n    lines\n\"n\": 7\n", out.String())
}

func TestPrintYAMLKeepsEveryString(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"a\uffffb", "\ufffe", "\ufeffa", "a\u0085\u2028b", "\x00\x7f", "😀", "", " a\nb", "\n\na", "a\n\n b\n", "a\n\n", "\ta\nb", "~", "1e3", "<<", strings.Repeat("k", 2000)} {
		var out strings.Builder
		require.NoError(t, yamltext.Write(&out, map[string]string{text: text}), "%q", text)
		var got map[string]string
		require.NoError(t, yaml.Unmarshal([]byte(out.String()), &got), "%q", text)
		require.Equal(t, map[string]string{text: text}, got)
	}
	var out strings.Builder
	require.NoError(t, yamltext.Write(&out, json.RawMessage(`["yes", "Off", "12:30", "\ud83d\ude00 a", 9007199254740993, true, null, {}, []]`)))
	require.Equal(t, "- \"yes\"\n- \"Off\"\n- \"12:30\"\n- \"\\U0001F600 a\"\n- 9007199254740993\n- true\n- null\n- {}\n- []\n", out.String())
}
