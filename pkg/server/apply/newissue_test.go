package apply

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const weeklyIssue = `tenants:
  - id: acme
    boards:
      - {name: work, columns: [{id: open}, {id: done}]}
      - {name: local, columns: [{id: open}]}
    hooks:
      - {name: tracker, provider: github, repositories: [octo/hello], token: {env: SECRET}, secret: {env: SECRET}, board: work, columns: {open: open, closed: done}}
    triggers:
      - name: weekly
        on: {schedule: "0 9 * * mon"}
        do: {create: {board: work, issue: true, title: Meeting, assignees: [ana, bo]}}
`

func TestCreateIssueIsCheckedOnSaving(t *testing.T) {
	t.Parallel()
	const github = "github, repositories: [octo/hello]"
	for _, c := range []struct {
		edits []string
		want  string
	}{
		{[]string{`schedule: "0 9 * * mon"`, "kinds: [card.created]"}, "do.create.issue: is allowed only with on.schedule"},
		{[]string{`mon"`, `mon", board: work`}, "do.create.issue: is allowed only with on.schedule"},
		{[]string{"board: work, issue", "board: local, issue"}, "do.create.issue: needs a tracker"},
		{[]string{"token: {env: SECRET}, ", ""}, "do.create.issue: needs a token"},
		{[]string{github + ", token: {env: SECRET}", "jira, server: 'https://acme.atlassian.net'"}, "do.create.issue: is not supported on Jira"},
		{[]string{github, "linear, repositories: [ENG]"}, "do.create.assignees: may name only one"},
		{[]string{"octo/hello", "octo/hello, octo/world"}, "do.create.repository: is required"},
		{[]string{"octo/hello", "octo/*"}, "do.create.repository: is required"},
		{[]string{"issue: true", "issue: true, repository: octo/world"}, "do.create.repository: must be a repository"},
		{[]string{"octo/hello", "octo/*", "issue: true", "issue: true, repository: octo/.."}, "do.create.repository: must be a repository"},
		{[]string{"issue: true", "repository: octo/hello"}, "do.create.repository: needs issue: true"},
	} {
		b := setup(t)
		b.env["SECRET"] = "whsec_0123456789abcdef"
		_, err := b.apply(t, strings.NewReplacer(c.edits...).Replace(weeklyIssue))
		require.ErrorContains(t, err, c.want)
	}
}

func TestCreateIssueInAFile(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.env["SECRET"] = "whsec_0123456789abcdef"
	require.NotContains(t, b.mustApply(t, weeklyIssue).String(), "stays local")

	b.mustApply(t, edit(t, weeklyIssue, "issue: true", "issue: true, repository: 'https://github.com/octo/hello'"))
	exported := b.export(t).File
	require.Contains(t, exported, "repository: octo/hello")
	require.False(t, b.mustApply(t, exported).Changed())

	local := b.mustApply(t, edit(t, weeklyIssue, "issue: true, ", "")).String()
	require.Contains(t, local, "the card stays local, and does not appear on GitHub: to open an issue there, set create.issue: true")
	require.NotContains(t, b.mustApply(t, edit(t, weeklyIssue, "work, issue: true", "local")).String(), "stays local")
}
