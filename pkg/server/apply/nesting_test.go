package apply

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// nestedBot returns JSON of the given depth, whose body is on the second line.
func nestedBot(levels int, innermost string) string {
	body := strings.Repeat(`{"description": `, levels-3) + innermost + strings.Repeat("}", levels-3)
	return `{"bots": [{"name": "b", "url": "https://example.com",` + "\n" + `"body": ` + body + "}]}"
}

func TestParse_LimitsNestingFirst(t *testing.T) {
	t.Parallel()
	_, err := Parse("f", []byte(nestedBot(200, "1")))
	require.NoError(t, err)
	for name, c := range map[string]struct{ text, place string }{
		"JSON":              {nestedBot(201, "1"), "f:2"},
		"YAML":              {strings.ReplaceAll(nestedBot(9000, "1"), `"`, "'"), "f:2"},
		"beyond the parser": {nestedBot(10_001, "1"), "f:1"},
		"unknown field":     {"a: 1\nb:\n" + strings.Repeat("- ", 200), "f:3"},
		"second document":   {"bots: []\n---\n" + nestedBot(201, "1"), "f:4"},
		"alias":             {"a: &a " + nestedBot(199, "1") + "\nb: [*a]", "f:3"},
	} {
		_, err := Parse("f", []byte(c.text))
		require.EqualError(t, err, c.place+": must not have more than 200 nested levels", name)
	}
}

func TestParse_KeepsNoDeepPathForEachEntry(t *testing.T) {
	t.Parallel()
	text := nestedBot(199, "["+strings.Repeat("1,", 1000)+"1]")
	file, err := Parse("f", []byte(text))
	require.NoError(t, err)
	kept := 0
	for path := range file.lines {
		kept += len(path)
	}
	require.Less(t, kept, len(text))
}
