package convert

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func twoStaleSteps(t *testing.T, first, second string) outcome {
	t.Helper()
	return run(t, "", workflowOf(nightly, "actions/stale@v9", first)+"      - {uses: actions/stale@v9, with: {"+second+"}}")
}

func TestSharedLabel_TheFirstStepCloses(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		first string
		item  item
		want  string
	}{
		{"", item{labels: "stale support"}, "first"},
		{"exempt-issue-labels: 'a,B'", item{labels: "stale support"}, "first"},
		{"exempt-issue-labels: 'a,B'", item{labels: "stale support b"}, "second"},
		{"exempt-issue-labels: 'a,B'", item{labels: "stale support b", pull: true}, "first"},
		{"exempt-milestones: v2", item{labels: "stale support", milestone: "v2"}, "second"},
		{"any-of-labels: 'a,b'", item{labels: "stale support"}, "second"},
		{"days-before-pr-close: -1", item{labels: "stale support", pull: true}, "second"},
		{"stale-issue-label: old", item{labels: "stale support"}, "second"},
		{"debug-only: true", item{labels: "stale support"}, "second"},
	} {
		o := twoStaleSteps(t, "close-issue-message: first, close-pr-message: first, "+c.first,
			"close-issue-message: second, close-pr-message: second, only-labels: support")
		var comments []string
		for _, name := range o.names {
			alone := outcome{names: []string{name}, specs: o.specs}
			if alone.selects(t, "stale-close", c.item) {
				comments = append(comments, o.specs[name].Do.Comment)
			}
		}
		require.Equal(t, []string{c.want}, comments, "%+v", c)
	}
}

func TestSharedLabel_AShorterWaitIsReported(t *testing.T) {
	t.Parallel()
	o := twoStaleSteps(t, "days-before-issue-close: 14", "days-before-pr-close: 14")
	for _, text := range []string{o.text, o.report} {
		require.Regexp(t, `close-issues shares .*close-issues-2, .* after 7d instead of 14d`, text)
		require.Regexp(t, `close-pull-requests-2 shares .*close-pull-requests, .* after 7d instead of 14d`, text)
	}
	apart := twoStaleSteps(t, "days-before-close: 14, only-labels: a", "exempt-issue-labels: A, exempt-pr-labels: A")
	require.NotContains(t, apart.report, "shares")
}
