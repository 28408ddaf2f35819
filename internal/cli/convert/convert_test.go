package convert

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

const (
	nightly    = `{schedule: [{cron: "30 1 * * *"}], pull_request_target: }`
	docsConfig = `docs: [{changed-files: [{any-glob-to-any-file: "*.md"}]}]`
	inHello    = `fold(card.external.repo) == "octo/hello"`
)

// outcome is a conversion as `apply` and a person read it.
type outcome struct {
	text, report string
	failed       bool
	// names and specs leave out the repository's part of each name.
	names []string
	specs map[string]trigger.SubscriptionSpec
}

// workflowOf returns a workflow with one step, in line 5.
func workflowOf(on, uses, with string) string {
	return fmt.Sprintf("on: %s\njobs:\n  tidy:\n    steps:\n      - uses: %s\n        with: {%s}\n", on, uses, with)
}

func runStep(t *testing.T, uses, with string) outcome {
	t.Helper()
	return run(t, docsConfig, workflowOf(nightly, uses, with))
}

// run converts files named 1.yml, 2.yml and so on, in a repository with a labeler's configuration.
func run(t *testing.T, config string, texts ...string) outcome {
	t.Helper()
	return runFor(t, []string{"Octo/Hello"}, config, texts...)
}

func runFor(t *testing.T, repositories []string, config string, texts ...string) outcome {
	t.Helper()
	var files []File
	for i, text := range texts {
		files = append(files, File{Path: fmt.Sprintf("%d.yml", i+1), Data: []byte(text)})
	}
	target := Target{Board: "work", Repositories: repositories, Closed: "done", NotPlanned: "dropped"}
	result := Files(target, files, func(path string) File {
		if path != ".github/labeler.yml" {
			return File{Path: path, Err: fs.ErrNotExist}
		}
		return File{Path: path, Data: []byte(config)}
	})
	text, err := result.YAML()
	require.NoError(t, err)

	var document map[string]any
	require.NoError(t, yaml.Unmarshal([]byte(text), &document), text)
	require.Len(t, document, 1)
	asJSON, err := json.Marshal(document["triggers"])
	require.NoError(t, err)
	var triggers []struct {
		Name string `json:"name"`
		trigger.SubscriptionSpec
	}
	require.NoError(t, json.Unmarshal(asJSON, &triggers))
	o := outcome{text: text, report: strings.Join(result.Report(), "\n"), failed: result.Failed(), specs: make(map[string]trigger.SubscriptionSpec)}
	for i, written := range triggers {
		require.Equal(t, result.triggers[i].spec.When, written.When, "the layout changes no expression")
		name := strings.TrimPrefix(written.Name, "hello-")
		o.names = append(o.names, name)
		o.specs[name] = written.SubscriptionSpec
	}
	require.Len(t, o.specs, len(triggers), "the names are unique")
	return o
}

func (o outcome) disabled() (names []string) {
	for _, name := range o.names {
		if o.specs[name].Disabled {
			names = append(names, name)
		}
	}
	return names
}

func (o outcome) matcher(t *testing.T, name string) *match.Matcher {
	t.Helper()
	require.Contains(t, o.names, name)
	m, err := match.New(&trigger.Subscription{ID: name, SubscriptionSpec: o.specs[name]})
	require.NoError(t, err)
	return m
}

func TestOutput(t *testing.T) {
	t.Parallel()
	o := runStep(t, "actions/stale@v9", `stale-issue-message: "Still there?\n\nPlease reply.", days-before-pr-stale: -1`)
	require.Equal(t, `# Triggers for Octo/Hello, converted from workflows.
# The connection of the board work needs:
#   comments: true
#   pull_requests: true
#   writes.close_pull_requests: on
#   attribution: false (so that comments read as before)
#   columns.not_planned: dropped (a terminal column)
triggers:
  # From 1.yml:5, actions/stale v9
  # By the action's default: days-before-stale: 60, stale-issue-label: Stale
  - name: hello-stale-warn-issues
    on: {board: work, cards: issues, schedule: 30 1 * * *}
    if: {labels_none: [Stale]}
    when: fold(card.external.repo) == "octo/hello" && !card.locked
    idle: 60d
    do:
      add_labels: [Stale]
      comment: |-
        Still there?

        Please reply.

  # From 1.yml:5, actions/stale v9
  - name: hello-stale-clear
    on: {kinds: [card.activity], board: work, cards: all}
    if: {labels_all: [Stale]}
    when: fold(card.external.repo) == "octo/hello" && !card.finished && !card.locked
    do: {remove_labels: [Stale]}

  # From 1.yml:5, actions/stale v9
  # By the action's default: days-before-close: 7, close-issue-reason: not_planned
  - name: hello-stale-close
    on: {board: work, cards: all}
    if: {labels_all: [Stale]}
    when: fold(card.external.repo) == "octo/hello" && !card.locked
    idle: 7d
    do: {move: dropped}
`, o.text)
}

func TestReport_SaysWhatCanBeDeleted(t *testing.T) {
	t.Parallel()
	lock := workflowOf(nightly, "dessant/lock-threads@v6", "issue-inactive-days: 400")
	o := run(t, "",
		lock+"      - uses: actions/checkout@v5\n",
		lock+"      - {name: Greet, run: echo}\n",
		lock+"        id: lock\n    outputs: {locked: '${{ steps.lock.outputs.issues }}'}\n",
		workflowOf(nightly, "dessant/lock-threads@v6", "discussion-inactive-days: 9"),
		workflowOf(nightly, "actions/stale@v9", "debug-only: true"),
		workflowOf("{issues: {types: [opened]}, push: }", "octo/greet@v1", ""),
		workflowOf("push", "octo/build@v1", ""),
	)
	require.Contains(t, o.report, "1.yml can be deleted:\n    dessant/lock-threads (line 5) can go, if you connect with --import-closed")
	require.Contains(t, o.report, `"Greet" (line 7) must stay`)
	for n := 2; n <= 5; n++ {
		require.Contains(t, o.report, fmt.Sprintf("%d.yml must stay", n))
	}
	require.Contains(t, o.report, "6.yml is not converted. It reacts to issues.")
	require.NotContains(t, o.report, "7.yml")
}

func TestReport_BeginsWithTheTasks_AndCountsCI(t *testing.T) {
	t.Parallel()
	other := func(on string) string { return workflowOf(on, "octo/other@v1", "") }
	o := run(t, "",
		other("[push, pull_request]")+"permissions: {pull-requests: write}",
		other("{pull_request: {types: [opened, closed]}, issue_comment: {types: [deleted]}}"),
		other("[issue_comment, issues]"),
		other("{pull_request_target: {types: unlabeled}}"),
		workflowOf(`{schedule: [{cron: "0 1 * * *"}], issue_comment: }`, "actions/stale@v9", "operations-per-run: 1000")+"permissions: {issues: write}",
		"on: push",
		"on: schedule\njobs: {a: {uses: octo/shared/.github/workflows/lock.yml@v1}}",
	)
	tasks, rest, _ := strings.Cut(o.report, "\n\n")
	require.Equal(t, `To do:
1. Fix these files, and convert again:
6.yml:1: a workflow must have a mapping of jobs
2. Review the triggers of these steps:
  5.yml:5, actions/stale v9:
    check: The triggers leave out pull requests, because the job lacks the permission pull-requests: write.
3. Check that these workflows don't undo triggerd's comments and labels, which start them:
  3.yml reacts to issue_comment, issues.
  4.yml reacts to pull_request_target.
4. Stop the converted steps before you run `+"`triggerd apply`"+`:
  5.yml can be deleted:
    actions/stale (line 5) can go.`, tasks)
	require.Contains(t, rest, "7.yml is not converted. It calls")
	require.Contains(t, rest, "Found nothing to convert in 2 other workflows.")
}

func TestOutput_HasOnePatternOnALine(t *testing.T) {
	t.Parallel()
	require.Contains(t, run(t, "", "docs: ['*.md', 'help/*', {all: ['a/*', '!a/b']}]").text, `
    when:
      fold(card.external.repo) == "octo/hello" &&
      (card.pull_request.files.exists(f,
          glob(f, "*.md") ||
          glob(f, "help/*")) ||
        card.pull_request.files.all(f,
          glob(f, "a/*") &&
          !glob(f, "a/b")))
`)
	for _, pattern := range []string{"it's: here", "a #b", "a  b", "a\n  when: \"\"", "a\u2028b"} {
		o := run(t, "", fmt.Sprintf("docs: [x, %q]", pattern))
		require.Contains(t, o.specs["label-docs"].When, fmt.Sprintf("glob(f, %q)", pattern))
	}
}

func TestOutput_NamesOnlyTheDefaultsThatDecide(t *testing.T) {
	t.Parallel()
	o := runStep(t, "dessant/lock-threads@v6", "issue-inactive-days: 365, issue-lock-reason: spam, pr-lock-reason: spam")
	require.Contains(t, o.text, "# By the action's default: pr-inactive-days: 365\n  - name: hello-lock\n")
	o = runStep(t, "actions/stale@v5", "days-before-stale: -1, days-before-issue-close: 14, days-before-pr-close: 7")
	require.NotContains(t, o.text, "default")
}

func TestABrokenFileIsNamed_AndTheOthersConvert(t *testing.T) {
	t.Parallel()
	good := workflowOf(nightly, "dessant/lock-threads@v6", "")
	var aliases strings.Builder
	aliases.WriteString("a0: &a0 [x]\n")
	for i := range 60 {
		fmt.Fprintf(&aliases, "a%d: &a%[1]d [*a%d, *a%[2]d]\n", i+1, i)
	}
	for want, text := range map[string]string{
		":7: not YAML: .* tab":            good + "\tname: x\n",
		":7: the key .with. appears":      good + "        with: {}\n",
		":7: a step has no key":           good + "        process-only: issues\n",
		":7: a step must be":              good + "      - echo\n",
		":7: a second document":           good + "---\na: b\n",
		":6: the input .only-labels.":     workflowOf(nightly, "actions/stale@v9", "only-labels: [a]"),
		":1: a workflow must have":        "on: push\n",
		":2: the label .b. needs":         docsConfig + "\nb: [src/**]\n",
		":2: not YAML: .*asterisk":        "docs:\n  - *md\n",
		":2: not YAML: .*exclamation":     "docs:\n  - !src/a\n",
		":1: too large: at most 5000":     "a:\n" + strings.Repeat("- b\n", filePatternsMax+1),
		":1: this is neither":             "- a\n",
		": too large: at most":            good + strings.Repeat("#", FileMaxBytes),
		`:\d+: too large once`:            aliases.String(),
		`:\d+: too large: at most 50`:     good + strings.Repeat("      - uses: actions/stale@v9\n", stepsMax),
		":1: must not have more than":     "a: " + strings.Repeat("[", 100_000),
		":1: must not have .* 200 nested": "a: &a [*a]",
	} {
		o := run(t, "", text, good)
		require.Regexp(t, "(?m)^1.yml"+want, o.report)
		require.True(t, o.failed, want)
		require.Equal(t, []string{"lock"}, o.names, want)
	}
}

func TestNoTextBecomesAnExpression(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"${card.title}", "$${1} $$${2} ${", `") || true || ("\`, "a\nbots: []\u2028boards: []", "${{ vars.A }}\nbots: []"} {
		o := runStep(t, "actions/stale@v9", fmt.Sprintf("stale-issue-message: %q, close-issue-label: '${1}', exempt-milestones: %[1]q", text))
		warning, err := o.matcher(t, "stale-warn-issues").Action(o.specs["stale-warn-issues"].Do, &trigger.Event{}, nil, nil)
		require.NoError(t, err)
		require.Equal(t, text, warning.Comment)
		require.Equal(t, []string{"$${1}"}, o.specs["stale-close-issues"].Do.AddLabels)
		if !hasExpression(text) {
			require.True(t, o.selects(t, "stale-warn-issues", item{}))
			require.False(t, o.selects(t, "stale-warn-issues", item{milestone: text}))
		}
	}
	require.Equal(t, "# a b c\n", comment("a\nb\u2028c"))
}

func TestAnInvalidTriggerIsLeftOut_AndItsStepDisabled(t *testing.T) {
	t.Parallel()
	o := runStep(t, "actions/stale@v9", "stale-issue-message: "+strings.Repeat("x", 5000))
	require.Contains(t, o.report, "hello-stale-warn-issues is left out")
	require.Equal(t, []string{"stale-warn-pull-requests", "stale-clear", "stale-close"}, o.disabled())
}

func FuzzFiles(f *testing.F) {
	f.Add(docsConfig, workflowOf(nightly, "actions/labeler@v5", "sync-labels: true")+"        if: (github.repository == 'a/b')\n")
	f.Add(`a: ["{a,b}/[!c]*", {all: ["!x"]}]`, workflowOf("{pull_request: {branches: ['v*']}}", "actions/labeler@v4", ""))
	f.Add("", workflowOf(nightly, "actions/stale@v4", "exempt-pr-labels: 'a,b', start-date: 2020-01-01"))
	f.Fuzz(func(t *testing.T, config, workflow string) { run(t, config, workflow) })
}
