package runner

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// reports records what a script's output reports to its run.
type reports []string

func (s *reports) Say(text string)      { *s = append(*s, text) }
func (s *reports) Ask(text string)      { *s = append(*s, "ask: "+text) }
func (s *reports) Withdraw(text string) { *s = append(*s, "withdraw: "+text) }
func (s *reports) Link(url string)      { *s = append(*s, "link: "+url) }

func TestScriptOutput(t *testing.T) {
	t.Parallel()
	long := `{"type":"assistant","content":"` + strings.Repeat("x", 100_000) + `"}`
	for _, c := range []struct {
		prints, reason string
		want           reports
	}{
		{"Done\n\x1b[?25h", "Done", reports{"Done"}},
		{strings.Repeat("5%\r", 100) + "fatal: early EOF\n", "fatal: early EOF", reports{"fatal: early EOF"}},
		{"Error: no key\n    at main\nNode.js v20\n", "Error: no key … Node.js v20", reports{"Error: no key", "at main", "Node.js v20"}},
		{"FAIL login\n1 failed\nTime: 1 s", "FAIL login … Time: 1 s", reports{"FAIL login", "1 failed", "Time: 1 s"}},
		{`{"type":"result","is_error":true,"result":"Credit balance is too low"}`, "Credit balance is too low", nil},
		{`{"type":"turn.failed","error":{"message":"usage limit"}}`, "usage limit", nil},
		{`{"message":{"role":"assistant"},"error":"overloaded"}`, "overloaded", nil},
		{`{"state":"running","text":"Using main"}`, "Using main", reports{"withdraw: Using main"}},
		{`{"code":7}`, `{"code":7}`, nil},
		{`{"state":"needs_input","text":"Which?","url":"https://a.example"}` + "\n{oops\n", "{oops", reports{"link: https://a.example", "ask: Which?", "{oops"}},
		{"-----BEGIN KEY-----\nMIIE+v/Q\nAB==\n-----END KEY-----\nend", "end", reports{"-----BEGIN KEY-----", "-----END KEY-----", "end"}},
		{long + "\nend", "end", reports{"end"}},
		{"start\n" + strings.Repeat("x", lineMaxBytes+5000) + "\n", "start", reports{"start"}},
	} {
		var got reports
		var log strings.Builder
		out := &scriptOutput{run: &got, log: &log, terminal: io.Discard}
		_, err := io.CopyBuffer(out, struct{ io.Reader }{strings.NewReader(c.prints)}, make([]byte, 7))
		require.NoError(t, err)
		out.flush()
		require.Equal(t, c.want, got)
		require.Equal(t, c.reason, out.reason())
		require.Equal(t, c.prints, log.String())
	}
}
