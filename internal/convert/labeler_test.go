package convert

import (
	"fmt"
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
	require.Contains(t, runStep(t, "actions/labeler@v4", "").report, `.github/labeler.yml:1: the label "docs" needs the format before v5`)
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
