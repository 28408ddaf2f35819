package change

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func file(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "change.json")
	require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func TestWithFile(t *testing.T) {
	for content, want := range map[string]Change{
		"":                                    {Title: "earlier"},
		`{"title": null, "squash": false}`:    {Title: "earlier", Squash: new(false)},
		"\ufeff{\"title\": \" new\\n\"}\r\n":  {Title: "new"},
		"\xff\xfe{\x00}\x00":                  {Title: "earlier"},
		`{"commit_message": "fix\r\n\r\nit"}`: {Title: "earlier", CommitMessage: "fix\n\nit"},
	} {
		got, err := Change{Title: "earlier"}.WithFile(file(t, content))
		require.NoError(t, err, content)
		require.Equal(t, want, got, content)
	}
}

func TestWithFileNamesWhatIsWrong(t *testing.T) {
	for content, want := range map[string]string{
		`{"title": "a`:             "must be one JSON object",
		`{} {}`:                    "more follows the object",
		`{"body": "a"}`:            `unknown field "body"`,
		`{"no_change": "yes"}`:     "no_change: must be a bool",
		`{"title": "a\nb"}`:        "title: must be one line",
		`{"squash": true}`:         "squash: requires commit_message",
		"{\"title\": \"caf\xe9\"}": "must be in UTF-8",
		strings.Repeat(" ", 1<<20): "larger than 512 KiB",
	} {
		_, err := Change{}.WithFile(file(t, content))
		require.ErrorContains(t, err, want)
	}
	link := filepath.Join(t.TempDir(), "link")
	require.NoError(t, os.Symlink(file(t, "{}"), link))
	_, err := Change{}.WithFile(link)
	require.ErrorContains(t, err, "it is a link")
}
