package convert

import (
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Each input must change the triggers, be declared needless, or be named in a remark.
func TestEveryInputIsTranslatedNeedlessOrReported(t *testing.T) {
	t.Parallel()
	list, err := os.ReadFile("testdata/inputs.txt")
	require.NoError(t, err)
	for _, line := range strings.Split(strings.TrimSpace(string(list)), "\n")[1:] {
		uses, name, _ := strings.Cut(line, " ")
		base := ""
		if strings.HasPrefix(uses, "actions/stale") && !strings.HasPrefix(name, "stale-") {
			base = "stale-issue-message: a, stale-pr-message: a, " // without which early versions do nothing
		}
		without := runStep(t, uses, base)
		if name == "operations-per-run" { // its default is reported too
			without = runStep(t, uses, base+name+": 1000")
			without.report = strings.Replace(without.report, "needless: "+name, "", 1)
		}
		with := runStep(t, uses, base+name+": "+exampleOf(name))
		require.NotRegexp(t, "ignores the input|lacks it|which is not|left out", with.report, line)

		needless := slices.ContainsFunc(actions, func(a *action) bool { return slices.Contains(a.needless, name) })
		require.Equal(t, needless, strings.Contains(with.report, "needless: "+name), line)
		translated := !reflect.DeepEqual(without.specs, with.specs) && len(with.disabled()) == 0
		reported := strings.Count(with.report, name) > strings.Count(without.report, name)
		require.True(t, translated || reported, line)
	}
}

// exampleOf returns a valid value that is not the input's default.
func exampleOf(name string) string {
	for _, example := range [][2]string{
		{"days", "3"},
		{"between", "2020-01-01/2021-01-01"},
		{"-before", "2020-01-01"},
		{"-after", "2020-01-01"},
		{"start-date", "2020-01-01"},
		{"when-updated", "false"},
		{"dot", "false"},
		{"lock-reason", "spam"},
		{"issue-reason", "completed"},
		{"process-only", "prs"},
	} {
		if strings.Contains(name, example[0]) {
			return example[1]
		}
	}
	return "true"
}

func TestVersions(t *testing.T) {
	t.Parallel()
	const commit = "actions/stale@0123456789abcdef0123456789abcdef01234567"
	for uses, want := range map[string]string{
		"actions/stale@v9 # v3":                    "stale v9:",
		"Actions/Stale@5.1.1":                      "stale v5.1.1:",
		"https://example.com/actions/stale@v8.0.0": "stale v8.0.0:",
		commit + " # v4.1.1":                       "stale v4.1.1:",
		commit + " # tag=v6":                       "stale v6:",
		commit + " #7.0.0":                         "stale v7.0.0:",
		commit + " # 2024-01-05":                   "the newest is assumed: v10",
		commit:                                     "the newest is assumed: v10",
		"actions/stale@main":                       "the newest is assumed: v10",
		"actions/stale@v99":                        "newest known version is v10.3.0",
	} {
		require.Contains(t, runStep(t, uses, "").report, want, uses)
	}
}

func TestWhatCouldNarrowARuleDisablesIt(t *testing.T) {
	t.Parallel()
	lock := func(with string) string { return workflowOf(nightly, "dessant/lock-threads@v6", with) }
	labeler := func(on, with string) string { return workflowOf(on, "actions/labeler@v5", with) }
	guarded := func(test string) string { return lock("") + "    if: " + test + "\n" }
	byVariable := lock("pr-inactive-days: '${{ env.DAYS }}'") + "    env: {DAYS: 5}\n"
	for _, c := range []struct{ workflow, disabled string }{
		{lock("pr-inactive-days: '${{ vars.DAYS }}'"), "lock-pull-requests"},
		{lock("pr-inactive-days: soon"), "lock-pull-requests"},
		{lock("pr-inactive-days: 1000"), "lock-pull-requests"},
		{lock("exclude-issue-closed-after: 2020-01-01"), "lock-issues"},
		{lock("exclude-issue-created-after: 01/02/2020"), "lock-issues"},
		{lock("only-mine: true"), "lock"},
		{lock("issue-lock-inactive-days: 9, github-token: '${{ secrets.A }}', pr-comment: '${{ vars.A }}'"), ""},
		{byVariable, ""},
		{byVariable + "    name: GITHUB_ENV\n", "lock-pull-requests"},
		{lock("") + "    needs: check\n", "lock"},
		{lock("") + "        if: false\n", "lock"},
		{guarded("github.repository_owner == 'octo'"), ""},
		{guarded("${{ vars.A || (github.event_name == 'schedule' && !(gitea.repository != 'octo/hello')) }}"), ""},
		{guarded("github.event_name != 'schedule' || github.repository == 'octo/other'"), "lock"},
		{guarded("github.repository == 'octo/hello' && vars.A != 'off'"), "lock"},
		{guarded("github.event.repository.fork == false && !github.event.repository.fork"), ""},
		{guarded("github.event.repository.fork == 'false'"), "lock"},
		{guarded("startsWith(github.repository, 'OCTO/') && inputs.dry-run != true"), ""},
		{guarded("endsWith(github.repository, vars.A)"), "lock"},
		{lock("pr-inactive-days: '${{ inputs.days || 30 }}'"), ""},
		{lock("pr-inactive-days: '${{ vars.DAYS || 30 }}'"), "lock-pull-requests"},
		{lock("pr-inactive-days: '${{ env.DAYS && 30 }}'") + "    env: {DAYS: '${{ vars.A }}'}\n", "lock-pull-requests"},
		{workflowOf(nightly, "actions/stale@v9", `debug-only: "${{ github.event_name != 'schedule' }}"`), ""},
		{workflowOf(nightly, "actions/stale@v9", `debug-only: "${{ inputs.dry || true }}"`), "stale-warn stale-clear stale-close"},
		{workflowOf(nightly, "actions/stale@v9", "start-date: 'May 1, 2020', days-before-pr-close: 99999"), ""},
		{labeler("[pull_request, pull_request_target]", "") + "    if: github.event_name == 'pull_request'\n", ""},
		{workflowOf("workflow_dispatch", "dessant/lock-threads@v6", ""), "lock"},
		{workflowOf(nightly, "actions/stale@v9", "debug-only: True"), "stale-warn stale-clear stale-close"},
		{workflowOf(nightly, "actions/stale@v9", "only-labels: 'a,'"), "stale-warn stale-clear stale-close"},
		{workflowOf(nightly, "actions/stale@v9", "remove-stale-when-updated: false"), "stale-close"},
		{workflowOf(nightly, "actions/stale@v9", "debug-only: false, delete-branch: true"), ""},
		{labeler("pull_request", "dot: false, pr-number: '${{ github.event.number }}'"), ""},
		{labeler("pull_request", "pr-number: 7"), "label-docs"},
		{labeler("{pull_request: {paths: [a]}}", ""), "label-docs"},
		{labeler("{pull_request: {types: [labeled]}}", ""), "label-docs"},
		{labeler("pull_request", "") + "    if: github.event.action == 'labeled'\n", "label-docs"},
		{lock("") + "        id: lock\n      - run: echo ${{ steps.lock.outputs.issues }}\n", "lock"},
		{labeler("push", ""), "label-docs"},
	} {
		o := run(t, docsConfig, c.workflow)
		require.NotEmpty(t, o.names, c.workflow)
		require.Equal(t, c.disabled, strings.Join(o.disabled(), " "), c.workflow)
		require.Equal(t, c.disabled != "", strings.Contains(o.text, "# Disabled: "), c.workflow)
	}
}

func TestALowLimitOfOperationsIsATask(t *testing.T) {
	t.Parallel()
	for with, isTask := range map[string]bool{
		"": true, "operations-per-run: 20": true, "operations-per-run: '${{ vars.N }}'": true, "operations-per-run: 1000": false,
	} {
		report := runStep(t, "actions/stale@v9", with).report
		require.Equal(t, isTask, strings.Contains(report, "check: operations-per-run"), with)
		require.Equal(t, !isTask, strings.Contains(report, "needless: operations-per-run"), with)
	}
}

func TestAnIfSelectsTheTypesOfAnEvent(t *testing.T) {
	t.Parallel()
	labeler := func(on string) string { return workflowOf(on, "actions/labeler@v5", "") }
	for test, types := range map[string]string{
		"github.event.action == 'opened' || github.event.action == 'synchronize'": "opened, synchronize",
		"github.event.action == 'opened'":                                         "opened",
		"github.event.action != 'opened'":                                         "synchronize",
	} {
		want := run(t, docsConfig, labeler("{pull_request: {types: ["+types+"]}}"))
		require.Equal(t, want.specs, run(t, docsConfig, labeler("pull_request")+"    if: "+test).specs, test)
	}
}

func TestAnIfHidesNoTypeThatIsLost(t *testing.T) {
	t.Parallel()
	workflow := workflowOf("{pull_request: {types: [opened, reopened, synchronize]}}", "actions/labeler@v5", "")
	report := run(t, docsConfig, workflow+"    if: github.event.action != 'synchronize'").report
	require.Contains(t, report, "only opened and synchronize can fire a trigger")
}
