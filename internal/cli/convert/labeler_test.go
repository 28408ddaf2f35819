package convert

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLabeler_RemovesLabelsAsItsVersionDoes(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		version, with, config string
		removes               bool
	}{
		{"v5", "", docsConfig, false},
		{"v5", "sync-labels: true", docsConfig, true},
		{"v4", "sync-labels: false", "docs: '*.md'", true},
		{"v4", "", "docs: '*.md'", true},
		{"v4", "sync-labels: ''", "docs: '*.md'", false},
		{"v2.1.0", "", "docs: '*.md'", false},
	} {
		o := run(t, c.config, workflowOf(nightly, "actions/labeler@"+c.version, c.with))
		require.Equal(t, inHello+` && card.pull_request.files.exists(f, glob(f, "*.md"))`, o.specs["label-docs"].When)
		require.Equal(t, c.removes, o.specs["unlabel-docs"].Do != nil, "%+v", c)
	}
}

func TestLabeler_FindsItsConfiguration(t *testing.T) {
	t.Parallel()
	elsewhere := workflowOf(nightly, "actions/labeler@v5", "configuration-path: a.yml, sync-labels: true")
	require.Contains(t, run(t, "", elsewhere).report, "1.yml must stay")
	require.Equal(t, []string{"label-docs", "unlabel-docs"}, run(t, "", docsConfig, elsewhere).names)
	require.Equal(t, []string{"label-docs", "label-jobs", "label-docs-2"}, run(t, "", docsConfig, "jobs: &a [a]\n<<: {docs: *a}").names)
}

func TestLabeler_AcceptsWhatItsVersionAccepts(t *testing.T) {
	t.Parallel()
	const (
		absent   = "no trigger"
		disabled = "disabled"
		rejected = "rejected"
		onFix    = inHello + ` && card.pull_request.head.matches("fix")`
	)
	good := map[string]string{"v4": "docs: '*.md'", "v5": docsConfig}
	for _, c := range []struct{ version, entry, want string }{
		{"v5", "[{all: ['test/**']}]", absent},
		{"v5", "[{any: ['test/**', {head-branch: fix}]}]", onFix},
		{"v5", "[{all: [[a], {head-branch: fix}]}]", onFix},
		{"v5", "[[a], {head-branch: [[fix]]}, {changed-files: false}]", onFix},
		{"v5", "[{<<: {head-branch: fix}, <<: {color: red}}]", onFix},
		{"v5", "[{head-branch: ['']}]", inHello + ` && card.pull_request.head.matches("")`},
		{"v5", "[{changed-files: [{all-globs-to-all-files: ''}]}]", absent},
		{"v5", "[{head-branch: fix}, {changed-files: [{any-glob-to-any-file: [[a]]}]}]", disabled},
		{"v5", "['test/**']", rejected},
		{"v5", "[{changed-files: ['test/**']}]", rejected},
		{"v5", "[{changed-files: [{any-glob: a}]}]", rejected},
		{"v4", "''", absent},
		{"v4", "'*[.|-]js'", inHello + ` && card.pull_request.files.exists(f, glob(f, "*[.|-]js"))`},
		{"v4", "[{any: [a], color: red}]", inHello + ` && card.pull_request.files.exists(f, glob(f, "a"))`},
		{"v4", "[{head-branch: fix}]", inHello},
		{"v4", "[[a]]", inHello},
		{"v4", "[a, {any: b}]", disabled},
		{"v4", "", rejected},
	} {
		o := run(t, good[c.version]+"\nit: "+c.entry, workflowOf(nightly, "actions/labeler@"+c.version, ""))
		got := cmp.Or(o.specs["label-it"].When, absent)
		switch {
		case o.failed:
			got = rejected
		case o.specs["label-it"].Disabled:
			got = disabled
		}
		require.Equal(t, c.want, got, "%+v", c)
		require.Equal(t, !o.failed, slices.Contains(o.names, "label-docs"), "%+v", c)
		require.NotContains(t, o.disabled(), "label-docs")
		require.Equal(t, got == absent, strings.Contains(o.report, `never adds the label "it"`), "%+v", c)
		require.Equal(t, got == inHello, strings.Contains(o.report, `"it" to every pull request`), "%+v", c)
	}
}

func TestLabeler_FollowsFiltersAndOptions(t *testing.T) {
	t.Parallel()
	workflow := workflowOf("{pull_request: {types: [opened], branches: [main, 'v[0-9]+.*', '!v1.**']}}", "actions/labeler@v6", "")
	o := run(t, docsConfig+"\nmax-files-changed: 9", workflow)
	require.Equal(t, inHello+` && event.notice.result == "opened"`+
		` && (card.pull_request.base == "main" || card.pull_request.base.matches("^v[0-9]+\\.[^/]*$"))`+
		` && !card.pull_request.base.matches("^v1\\..*$") && size(card.pull_request.files) <= 9`+
		` && card.pull_request.files.exists(f, glob(f, "*.md"))`, o.specs["label-docs"].When)

	o = run(t, "", docsConfig+"\nfix: [{head-branch: ^fix}]\nchanged-files-labels-limit: 0")
	require.Equal(t, []string{"label-docs"}, o.disabled())
}

func TestLabeler_ReportsWhatItCannotExpress(t *testing.T) {
	t.Parallel()
	for _, pattern := range []string{"src/!(a).go", "*.+(a|b)", "*(a)", "v{1..3}", "{a}", "[[:alpha:]]", "[z-a]", "a[", "a/../b", strings.Repeat("{a,b}", 30)} {
		o := run(t, "", fmt.Sprintf("good: a\nbad: [a, %q]", pattern))
		require.Equal(t, []string{"label-bad"}, o.disabled(), pattern)
		require.Contains(t, o.report, fmt.Sprintf("%q in line 2 is not translated", pattern))
	}
	for _, pattern := range []string{"^(?!main)", `\Afix`} {
		require.Equal(t, []string{"label-bad"}, run(t, "", fmt.Sprintf("bad: [{head-branch: %q}]", pattern)).disabled())
	}
	o := run(t, "", "dead: ./a.go")
	require.Empty(t, o.names)
	require.Contains(t, o.report, `"./a.go" in line 1 matches no path`)
}

func TestLabeler_SplitsALongList(t *testing.T) {
	t.Parallel()
	var config strings.Builder
	for i := range 200 {
		fmt.Fprintf(&config, "- services/number-%d/*\n", i)
	}
	o := run(t, "", "many:\n"+config.String())
	require.Len(t, o.names, 4)
	require.Equal(t, 200, strings.Count(o.text, "services/"))
}
