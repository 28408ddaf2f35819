//go:build unix

package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

func TestScript_CommandsMaskTheRunnersSecrets(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := newScriptSite(t, "--may", "read,label,comment")
	s.card("Fix")
	// The second secret is also the name of a column, which a command must still find.
	s.ok(t, "boards", "edit", "work", "--column", "ready", "--column", "staging2")
	const setup = `export DB_PASSWORD='hunter2"<hunter3' PGPASSWORD=staging2 LIST_TOKEN='hunter4, hunter5'`
	runner, out := spawn(t, setup, s.runner(`set -e
triggerd cards label work-1 --add "db:$DB_PASSWORD" --add "a:$LIST_TOKEN:b"
triggerd cards comment work-1 "comment $DB_PASSWORD"
(cd `+t.TempDir()+`; echo 'export MAIL_SECRET="hunter66"' > .env.local; triggerd cards comment work-1 "quoted hunter66")
export TRIGGERD_TOKEN=$(cat `+s.flags[3]+`)
triggerd cards create "title $DB_PASSWORD" --board work --column staging2 --body "body $DB_PASSWORD" --label "$DB_PASSWORD" --assignee "a$LIST_TOKEN" --link "link:$DB_PASSWORD"
triggerd cards edit work-1 --title "edited $DB_PASSWORD" --body "$DB_PASSWORD" --link "$DB_PASSWORD"
triggerd cards label work-1 work-2 --add "bulk:$DB_PASSWORD"
triggerd cards assign work-1 --add "$DB_PASSWORD"
triggerd events send ci.failed --id "id-$DB_PASSWORD" --event-data '{"z": 9007199254740993, "log": ["a <b> hunter2\"<hunter3"]}'
triggerd triggers pause ship --note "note $DB_PASSWORD"
triggerd bots create other --url https://bot.example --body 'env=staging2'`)...)
	out.await(t, "work-1: done")
	stopRunner(t, runner)

	var outputs []string
	for _, list := range [][]string{{"events", "ls"}, {"cards", "show", "work-1"}, {"cards", "show", "work-2"}, {"cards", "comments", "work-1"}, {"triggers", "show", "ship"}} {
		outputs = append(outputs, s.ok(t, append(list, "-o", "json")...))
	}
	stored := strings.Join(outputs, "")
	require.NotContains(t, stored, "hunter")
	for _, want := range []string{"db:***", "a:***", "***:b", "comment ***", "quoted ***", "title ***", "body ***", "edited ***", "bulk:***", "link:***", "note ***", "9007199254740993"} {
		require.Contains(t, stored, want)
	}
	require.Contains(t, s.ok(t, "bots", "show", "other", "-o", "json"), "env=staging2", "configuration is stored as written")
}

func TestMCP_ToolsMaskTheRunnersSecrets(t *testing.T) {
	t.Parallel()
	s := newScriptSite(t)
	tools := connectTools(t, []string{"DB_PASSWORD=hunter2hunter2", call.ReportURLEnv + "=" + s.flags[1] + "/r/acme/1/ship/0/mac"}, s.flags...)
	tools.expect(
		toolCall{"create_card", toolArgs{"board": "work", "column": "ready", "title": "t hunter2hunter2", "body": "b hunter2hunter2", "labels": []string{"l hunter2hunter2"}}, "created"},
		toolCall{"label_card", toolArgs{"card": "work-1", "add": []string{"x hunter2hunter2"}}, `x \*\*\*`},
	)
	require.NotContains(t, s.ok(t, "cards", "show", "work-1", "-o", "json"), "hunter")
}
