package disarm

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestChat(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"@everyone x.@all @@here":            "@·everyone x.@·all @·@·here",
		"<@1> <!here> <users/all> <at>":      "<·@·1> <·!here> <·users/all> <·at>",
		"&#64;all &commat;all A & B":         "&·#64;all &·commat;all A & B",
		"![](https://x.example/a.png)":       "![]·(https://x.example/a.png)",
		"![i][a]\n\n[a]: https://x.example":  "![i][a]\n\n[a]·: https://x.example",
		"[Bug]: a crash in a/b":              "[Bug]: a crash in a/b",
		"https://x.example/@all?a=1&b&#64;c": "https://x.example/%40all?a=1&b%26#64;c",
	} {
		require.Equal(t, want, strings.ReplaceAll(Chat(text), joiner, "·"))
	}
}
