package runner

import (
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// reports records what a script's output reports to its run.
type reports []string

func (s *reports) Say(text string)       { *s = append(*s, text) }
func (s *reports) Ask(text string)       { *s = append(*s, "ask: "+text) }
func (s *reports) Withdraw(text string)  { *s = append(*s, "withdraw: "+text) }
func (s *reports) Link(url string)       { *s = append(*s, "link: "+url) }
func (s *reports) SetResult(text string) { *s = append(*s, "result: "+text) }
func (s *reports) SetUsage(u trigger.RunUsage) {
	*s = append(*s, fmt.Sprint("usage: ", *u.InputTokens))
}

func TestScriptOutput(t *testing.T) {
	t.Parallel()
	long := `{"type":"assistant","content":"` + strings.Repeat("x", 100_000) + `"}`
	for _, c := range []struct {
		prints, reason string
		want           reports
	}{
		{"Refunded ada@example.com\n\x1b[?25h", "", nil},
		{"+ deploy --key 3f9a1c\nError: no key\n", "", nil},
		{`{"type":"result","is_error":true,"result":"Credit balance is too low"}`, "", nil},
		{`{"message":"no user ada@example.com"}`, "", nil},
		{`{"code":7}`, "", nil},
		{"\x1b[1m" + `{"text":"Deploying"}` + "\nfatal: early EOF\n", "Deploying", reports{"Deploying"}},
		{`{"state":"running","text":"Using main"}`, "Using main", reports{"withdraw: Using main"}},
		{`{"state":"needs_input","text":"Which?","url":"https://a.example"}` + "\n{oops\n", "Which?", reports{"link: https://a.example", "ask: Which?"}},
		{long + "\n" + `{"text":"end"}`, "end", reports{"end"}},
		{strings.Repeat("x", lineMaxBytes+1) + `{"text":"in a long line"}` + "\n", "", nil},
	} {
		var got reports
		var log strings.Builder
		out := &scriptOutput{run: &got, log: &log, terminal: io.Discard}
		_, err := io.CopyBuffer(out, struct{ io.Reader }{strings.NewReader(c.prints)}, make([]byte, 7))
		require.NoError(t, err)
		out.flush()
		require.Equal(t, c.want, got)
		require.Equal(t, c.reason, out.lastText)
		require.Equal(t, c.prints, log.String())
	}
}

func TestScriptOutput_OnlyReportsControlTheRun(t *testing.T) {
	t.Parallel()
	noon := time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC)
	for line, c := range map[string]struct {
		want    reports
		failure error
	}{
		`{"id":2,"state":"failed","error":"connection reset"}`:                      {want: reports{"ignored"}},
		`{"title":"Bump","url":"https://a.example/pull/3"}`:                         {want: reports{"ignored"}},
		`{"id":2,"text":{"a":1},"state":"needs_input"}`:                             {want: reports{"ignored"}},
		`{"id":2,"usage":{"input_tokens":5}}`:                                       {},
		`{"id":2,"text":"Opened","url":"https://a.example/pull/7"}`:                 {want: reports{"ignored"}},
		`{"ok":true,"text":"Call customer@example.com"}`:                            {want: reports{"ignored"}},
		`{"message":"Not Found","url":"https://a.example/?sig=1"}`:                  {want: reports{"ignored"}},
		`{"text":"Opened","url":"https://a.example/pull/7"}`:                        {want: reports{"link: https://a.example/pull/7", "Opened"}},
		`{"url":"https://a.example/pull/7","run_id":"7"}`:                           {want: reports{"link: https://a.example/pull/7"}},
		`{"state":"failed","error":"no key"}`:                                       {failure: errors.New("no key")},
		`{"state":"succeeded","result":"# Done\n\nAll","usage":{"input_tokens":5}}`: {want: reports{"usage: 5", "result: # Done\n\nAll"}},
		`{"state":"deferred","until":"2030-01-02T12:00:00Z","message":"limit"}`:     {failure: &botkit.DeferredError{Until: noon, Text: "limit"}},
		`{"until":"soon","state":"deferred","message":"limit"}`:                     {failure: &botkit.DeferredError{Text: "limit"}},
	} {
		var got reports
		out := &scriptOutput{run: &got, log: io.Discard, terminal: io.Discard, ignored: func() { got.Say("ignored") }}
		_, err := io.WriteString(out, line+"\n")
		require.NoError(t, err)
		require.Equal(t, c.want, got, line)
		require.Equal(t, c.failure, out.failure, line)
	}
}

func TestReportKeys_HasEveryFieldOfAReport(t *testing.T) {
	t.Parallel()
	for _, field := range reflect.VisibleFields(reflect.TypeFor[trigger.Report]()) {
		if key, _, _ := strings.Cut(field.Tag.Get("json"), ","); key != "-" {
			require.Contains(t, reportKeys, key)
		}
	}
}
