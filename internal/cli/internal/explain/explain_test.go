package explain

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/trigger/match"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestExplainSaysHowToStartTheBot(t *testing.T) {
	t.Parallel()
	std := output.Streams{Out: &strings.Builder{}, Err: io.Discard}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == client.Path("me") {
			_, _ = io.WriteString(w, `{"tenant":"acme"}`)
			return
		}
		_, _ = io.WriteString(w, `{"items":[{"subscription":"ship","answer":"already_true","sentence":"It was there.","relabel":"it's, a bug"}]}`)
	}))
	t.Cleanup(server.Close)
	c, err := client.New(client.Params{URL: server.URL, Token: "trg_x"})
	require.NoError(t, err)
	explain := Cmd{TenantFlag: call.TenantFlag{Tenant: "acme"}, Card: "octo/hello#12", OutputFlag: call.OutputFlag{Output: "table"}}
	require.NoError(t, explain.Print(t.Context(), &call.APIClient{Client: c, Streams: std}))
	require.Equal(t, `ship  It was there.

To start ship:
    triggerd cards label octo/hello#12 --remove 'it'\''s\, a bug'
    triggerd cards label octo/hello#12 --add 'it'\''s\, a bug'
`, fmt.Sprint(std.Out))

	explain.Tenant = "other"
	require.NoError(t, explain.Print(t.Context(), &call.APIClient{Client: c, Streams: std}))
	require.Equal(t, 2, strings.Count(fmt.Sprint(std.Out), "a bug' --tenant other\n"), "it is not the default")
}

// What an explanation rests on is shown with it.
func TestPrintWhy(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	require.NoError(t, printWhy(&out, &ops.Explanation{
		Verdict: &match.Verdict{Conditions: []match.Condition{{Name: "if.columns", Wanted: "ready", Found: "to\x07do"}}},
		Latest:  &match.Verdict{EventSeq: 9, Summary: "No."}, Notes: []string{"A note."},
	}))
	for _, says := range []string{"CONDITION", "if.columns", "MET", "ready", "to do", "no", "A note.", "event, 9, does not fire it. No."} {
		require.Contains(t, out.String(), says)
	}
}

func TestTriggersThatFiredComeFirst(t *testing.T) {
	t.Parallel()
	near := ops.Explanation{Answer: ops.AnswerCondition, Distance: ops.DistanceMissesOne}
	matches := ops.Explanation{Answer: ops.AnswerAlreadyTrue, Distance: ops.DistanceMatches}
	fired := ops.Explanation{Answer: ops.AnswerFired, Distance: ops.DistanceFired}
	require.Equal(t, []ops.Explanation{fired, matches, near}, forCard([]ops.Explanation{near, matches, fired}))
}
