package redact

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTerminal(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"Done\n\x1b[?25h": "Done\n",
		strings.Repeat("12%\r", 100) + "fatal: early EOF": "fatal: early EOF",
		"one\r\n\ttwo\r\n":                                  "one\n\ttwo\n",
		"50%\r100%\r\x1b[K":                                 "100%",
		"⠋\x1b[1G\x1b[0Kadded 3 packages":                   "added 3 packages",
		"\x1b]0;title\a\x1b(B\x1b7\x1b[38:5:1mred\x1b[m":    "red",
		"\x1b]8;;https://a.example\x1b\\link\x1b]8;;\x1b\\": "link",
		"\x1b]0;never ended\nnext":                          "\nnext",
		"👩\u200d💻 می\u200cروم":                              "👩\u200d💻 می\u200cروم",
		"a\x00b\u009bc\u202ed\xff\x1b":                      "a b c d ",
	} {
		require.Equal(t, want, Terminal(text), "%q", text)
	}
	require.Equal(t, "one two 👩\u200d💻", OneLine(" one\r\n\ttwo\u2028👩\u200d💻\n\x1b[?25h"))
}
