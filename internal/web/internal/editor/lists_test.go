package editor

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestListsAreSplitWhereExpressionsEnd(t *testing.T) {
	t.Parallel()
	entries := []string{`${["a", "}"][0]}`, `${card.title.replace(r"\", "")}`, "$${a", "b}", `${["not", "closed"`}
	require.Equal(t, entries, splitEntries(strings.Join(entries, ", "), nil))
	require.Equal(t, []string{"it's", "a, b", "c"}, splitEntries("it's, a, b,, c,", []string{"a, b"}))
}
