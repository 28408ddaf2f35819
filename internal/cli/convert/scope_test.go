package convert

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestPermissions_LeaveOutWhatTheJobMayNotChange(t *testing.T) {
	t.Parallel()
	const onlyIssues = "permissions: {issues: write}\n"
	for _, c := range []struct {
		token, rest string
		want        trigger.Cards
	}{
		{"github.token", "", trigger.CardsAll},
		{"github.token", "permissions: write-all", trigger.CardsAll},
		{"github.token", "permissions: read-all", ""},
		{"github.token", "permissions: {}", ""},
		{"github.token", onlyIssues, trigger.CardsIssues},
		{"secrets.GITHUB_TOKEN", "    permissions: {issues: read, pull-requests: write}\n" + onlyIssues, trigger.CardsPullRequests},
		{"env.TOKEN", onlyIssues + "env: {TOKEN: '${{ secrets.github_token }}'}", trigger.CardsIssues},
		{"secrets.BOT_GITHUB_TOKEN", onlyIssues, trigger.CardsAll},
		{"steps.app.outputs.token", "permissions: {}", trigger.CardsAll},
	} {
		converted := func(uses, input string) outcome {
			return run(t, docsConfig, workflowOf(nightly, uses, input+": '${{ "+c.token+" }}'")+c.rest)
		}
		stale := converted("actions/stale@v9", "repo-token")
		require.Equal(t, c.want, stale.specs["stale-close"].On.Cards, "%+v", c)
		require.Equal(t, c.want != trigger.CardsAll, strings.Contains(stale.text, "lacks the permission"), "%+v", c)
		require.Equal(t, c.want, converted("dessant/lock-threads@v6", "github-token").specs["lock"].On.Cards, "%+v", c)
		require.Equal(t, c.want.NamesPulls(), converted("actions/labeler@v5", "repo-token").names != nil, "%+v", c)
	}
}

// Under a new name, the narrower trigger would not replace the one that was applied before.
func TestPermissions_RenameNoTrigger(t *testing.T) {
	t.Parallel()
	lock := workflowOf(nightly, "dessant/lock-threads@v6", "pr-inactive-days: 9")
	o := run(t, "", lock+"permissions: {issues: write}", lock)
	require.Equal(t, []string{"lock-issues", "lock-issues-2", "lock-pull-requests-2"}, o.names)
}

func TestRepositories_ShareTheTriggers(t *testing.T) {
	t.Parallel()
	repositories := []string{"Octo/Hello"}
	for n := range 19 {
		repositories = append(repositories, fmt.Sprintf("Octo/Service-With-A-Long-Name-%d", n))
	}
	workflows := []string{
		workflowOf(nightly, "actions/stale@v9", "stale-issue-message: 'See ${{ github.repository }}, or ${{ github.event.repository.name }}.'"),
		workflowOf(nightly, "actions/labeler@v5", "sync-labels: true"),
		workflowOf(nightly, "dessant/lock-threads@v6", ""),
	}
	o := runFor(t, repositories, docsConfig, workflows...)
	require.Equal(t, run(t, docsConfig, workflows...).names, o.names)
	require.Contains(t, o.specs["lock"].When, `fold(card.external.repo) in ["octo/hello", "octo/service-`)
	require.NotRegexp(t, `(?m)^ +[^# ].{120}`, o.text)
	require.NotContains(t, o.report, "would post")
	require.False(t, o.selects(t, "stale-warn", item{repo: "octo/other"}))
	warn := o.matcher(t, "stale-warn-issues")
	for _, repository := range repositories {
		require.True(t, o.selects(t, "stale-warn", item{repo: repository}))
		card := item{repo: repository}.card()
		warning, err := warn.Action(warn.Subscription().Do, &trigger.Event{BoardEvent: tracker.BoardEvent{After: card.Snapshot()}}, card, nil)
		require.NoError(t, err)
		require.Equal(t, "See "+repository+", or "+strings.TrimPrefix(repository, "Octo/")+".", warning.Comment)
	}
}

func TestRepositories_EachHasItsIf(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		test, want string
		stays      bool
	}{
		{"github.repository == 'octo/b'", `== "octo/b"`, false},
		{"github.repository_owner == 'octo'", `in ["octo/hello", "octo/b"]`, false},
		{`contains(fromJSON('["Other/C", "octo/b", "octo/hello2"]'), github.repository)`, `in ["octo/b", "other/c"]`, false},
		{"github.repository == 'octo/b' || vars.TIDY", `== "octo/b"`, true},
	} {
		o := runFor(t, []string{"octo/hello", "octo/b", "other/c"}, "", workflowOf(nightly, "actions/stale@v9", "")+"    if: "+c.test)
		require.Equal(t, "fold(card.external.repo) "+c.want+" && !card.locked", o.specs["stale-close"].When)
		require.Empty(t, o.disabled())
		require.Equal(t, c.stays, strings.Contains(o.report, "must stay"), c.test)
	}
}
