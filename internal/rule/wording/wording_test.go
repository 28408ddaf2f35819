package wording

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// constants returns the values of a type's constants. It reads the source, so a new constant is found
// even if no list names it.
func constants[T ~string](t *testing.T, dir, typeName string) (values []T) {
	t.Helper()
	files, err := filepath.Glob(dir + "/*.go")
	require.NoError(t, err)
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		ast.Inspect(file, func(n ast.Node) bool {
			spec, ok := n.(*ast.ValueSpec)
			if !ok || len(spec.Values) != 1 {
				return true
			}
			id, _ := spec.Type.(*ast.Ident)
			if lit, ok := spec.Values[0].(*ast.BasicLit); ok && id != nil && id.Name == typeName {
				value, err := strconv.Unquote(lit.Value)
				require.NoError(t, err)
				values = append(values, T(value))
			}
			return true
		})
	}
	require.NotEmpty(t, values, typeName)
	return values
}

func TestEveryCodeHasARow(t *testing.T) {
	t.Parallel()
	const dir = "../../../pkg/trigger"
	answers := constants[string](t, dir+"/ops", "Answer")
	worded := make(map[string]bool)
	complete := func(code any, e Entry) {
		t.Helper()
		require.NotEmpty(t, e.Status.Class, code)
		require.NotEmpty(t, e.Text, code)
		require.Contains(t, answers, e.Answer, code)
		require.NotContains(t, e.Text+e.More+e.Bot, "{", "%s has an unknown placeholder", code)
		worded[e.Answer] = true
	}
	explain := func(row trigger.Effect) Entry {
		row.Run = &trigger.Run{Text: "text"}
		row.Errors = []trigger.AttemptError{{Message: "error"}}
		return Explain(&row, &trigger.Subscription{Paused: true})
	}
	for _, s := range constants[trigger.State](t, dir, "State") {
		require.Contains(t, states, s)
		complete(s, explain(trigger.Effect{State: s, Attempts: 1, Outcome: "newer"}))
	}
	for _, o := range constants[trigger.Outcome](t, dir, "Outcome") {
		require.Contains(t, outcomes, o)
		complete(o, explain(trigger.Effect{State: trigger.StateDone, Outcome: o}))
	}
	for _, r := range constants[trigger.Reason](t, dir, "Reason") {
		_, known := reasonEntry(r)
		require.True(t, known, r)
		complete(r, explain(trigger.Effect{State: trigger.StateFailed, Reason: r}))
	}
	complete("pending", Of(&trigger.Effect{State: trigger.StatePending}))
	for _, w := range constants[WaitCode](t, "../../model/waitcause", "Code") {
		require.NotEmpty(t, causeEntry(w).Text, w)
		require.Contains(t, answers, causeEntry(w).Answer, w)
		worded[causeEntry(w).Answer] = true
	}
	for _, a := range constants[trigger.Action](t, dir, "Action") {
		require.NotContains(t, []string{Actions[a].Label, Actions[a].Past, Actions[a].Result}, "", a)
	}
	for _, k := range tracker.Kinds() {
		require.NotEmpty(t, Changes[k].Card, k)
		require.NotEmpty(t, Changes[k].Actor, k)
	}
	for _, a := range answers {
		require.True(t, worded[a] || Unfired(a).Text != "", "the answer %s has no row", a)
	}
}

func TestPlaceholders(t *testing.T) {
	t.Parallel()
	failed := func(text string) string {
		return Of(&trigger.Effect{State: trigger.StateFailed, Reason: trigger.ReasonRunFailed, Run: &trigger.Run{Text: text}}).Sentences()
	}
	require.Equal(t, "Failed: the run failed.", failed(""))
	require.Equal(t, "Failed: the run failed: {error} in {text}.", failed("{error} in {text}."), "a bot's text stays text")
	require.Equal(t, "Not started: from_a_newer_version.", Outcome("from_a_newer_version").Sentences())
}

func TestPluralAndAgo(t *testing.T) {
	t.Parallel()
	require.Equal(t, []string{"1 launch", "0 cards", "2 launches", "2 repositories", "3 days"},
		[]string{Plural(1, "launch"), Plural(0, "card"), Plural(2, "launch"), Plural(2, "repository"), Plural(3, "day")})
	for d, want := range map[time.Duration]string{0: "now", -90 * time.Second: "1 min ago", -36 * time.Hour: "36 h ago", 72 * time.Hour: "in 3 days"} {
		require.Equal(t, want, Ago(time.Now().Add(d)))
	}
}
