package waitcause

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

//go:generate go test -run TestWaitsDoc . -update-docs

var updateDocs = flag.Bool("update-docs", false, "write the table in docs/reference/waits.md")

func TestWaitsDoc(t *testing.T) {
	t.Parallel()
	const (
		path  = "../../../docs/reference/waits.md"
		begin = "<!-- causes: written by make docs -->\n"
		end   = "<!-- end of causes -->"
	)
	require.Len(t, byCode, len(table), "a code has two rows")
	var want strings.Builder
	want.WriteString("\n| Code | State | Meaning | Ended by | In line |\n|---|---|---|---|---|\n")
	for _, c := range table {
		require.NotContains(t, []string{string(c.State), string(c.EndedBy), c.Text, c.Manual}, "", c.Code)
		inLine := "Yes"
		if c.LeavesLine || c.State == Running || c.Code == BlockerCycle { // its reason is blocked
			inLine = "No"
		}
		fmt.Fprintf(&want, "| `%s` | `%s` | %s | %s | %s |\n", c.Code, c.State, c.Manual, c.EndedBy, inLine)
	}
	want.WriteString("\n")
	page, err := os.ReadFile(path)
	require.NoError(t, err)
	before, rest, _ := strings.Cut(string(page), begin)
	have, after, found := strings.Cut(rest, end)
	require.True(t, found, "the page lacks its markers")
	if *updateDocs {
		require.NoError(t, os.WriteFile(path, []byte(before+begin+want.String()+end+after), 0o600))
		return
	}
	require.Equal(t, want.String(), have, "run make docs")
}
