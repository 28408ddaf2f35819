package cli

import (
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/sandboxtest"
)

func TestTwoRepositories(t *testing.T) {
	t.Parallel()
	gitea := newGitea(t)
	app := newUser(t, "--bot-networks", "127.0.0.0/8")
	app.env = append(app.env, robotToken(t, gitea))
	site := *app
	repo := gitea.Repo(t)
	app.clone(t, gitea.Repo(t).Page())
	app.run(t, "triggerd init --board app")
	site.clone(t, repo.Page())
	site.pushAll(t, repo.Page())
	require.Contains(t, site.call(t, exit.Done, "triggerd init --board site"), "bot: site-agent")

	app.run(t, `sed 's/kind: pull/&\n    daily_budget: {cost: 20}/' triggers.yaml > budget.yaml; triggerd apply budget.yaml`)
	site.run(t, "sed -i 's/rounds: 3/rounds: 4/' triggers.yaml; triggerd apply")
	require.NotContains(t, app.call(t, exit.Done, "triggerd apply budget.yaml --check"), "warning")
	require.Contains(t, app.call(t, exit.Done, "triggerd apply"), "warning: daily_budget.cost: this file removes the limit of 20 USD a day")

	site.write(t, ".git/triggerd.yaml", "bot: site-agent\npull-request: true\nexec: echo \"${GREETING:?}\" > greeting\n")
	if sandboxtest.Available(t) {
		site.run(t, `printf 'sandbox: true\nsandbox-env: [GREETING]\n' >> .git/triggerd.yaml`)
	}
	require.Contains(t, site.call(t, exit.Failed, "GREETING=hello GITEA_TOKEN= triggerd bots service"), "export GITEA_TOKEN")
	out := site.call(t, exit.Done, "GREETING=hello GITHUB_TOKEN=unused triggerd bots service")
	require.NotContains(t, out, "GITHUB_TOKEN")
	unit, err := os.ReadFile(find(t, out, `Wrote (.*\.service)`))
	require.NoError(t, err)
	setting := func(name string) string { return find(t, string(unit), `\n`+name+`=(.*)`) }
	service := "set -a; . " + setting("EnvironmentFile") + "; cd " + setting("WorkingDirectory") + "; exec " + setting("ExecStart")

	for range 10 {
		app.post(t, "/v1/tenants/home/cards", `{"board": "app", "column": "ready", "title": "Ask"}`)
	}
	app.run(t, "triggerd bots run --bot agent --parallel 10 --exec 'triggerd runs ask Which' &\n"+
		expect("triggerd runs ls | grep -c Which", "10")+
		"env -i sh -c "+output.ShellWord(service)+" &\ntriggerd cards create Greet --board site --column Ready\n"+
		expect("triggerd cards ls --board site --column Review", "Greet"))
	var pulls []giteatest.Object
	repo.Do(t, giteatest.Owner, http.MethodGet, repo.Path("pulls"), nil, &pulls)
	require.Len(t, pulls, 1)

	site.clone(t, gitea.Repo(t).Page())
	require.Contains(t, site.call(t, exit.Done, "triggerd init --board site && test ! -e triggers.yaml"), "share the bot site-agent")
}

func TestServiceSavesOnlyTheRunnersVariables(t *testing.T) {
	t.Parallel()
	sh := newUser(t)
	sh.clone(t, "/a/local/path")
	require.Contains(t, sh.call(t, exit.Failed, "triggerd bots service"), "run `triggerd init`")
	sh.write(t, ".git/triggerd.yaml", "bot: agent\nagent: claude\nsandbox-env: [DB_URL, 'APP_*', MODE=test]\n")
	require.Contains(t, sh.call(t, exit.Failed, "triggerd bots service"), "triggerd.yaml:3: sandbox-env: no value is set for DB_URL")
	sh.run(t, "test ! -e ~/.config/systemd")

	const unused = "MODE OPENAI_API_KEY ANTHROPIC_ADMIN_KEY AWS_SECRET_ACCESS_KEY GITHUB_TOKEN TRIGGERD_SEAL_KEY SSH_AUTH_SOCK GOFLAGS"
	for name := range strings.FieldsSeq("DB_URL APP_A CLAUDE_CODE_OAUTH_TOKEN JAVA_HOME HTTPS_PROXY DATABASE_URL " + unused) {
		sh.env = append(sh.env, name+"=its-value")
	}
	example := manual.Example(t, "docs/agents.md", "bots service")
	require.NotContains(t, sh.call(t, exit.Done, example+"; cat ~/.config/systemd/user/*"), "its-value")
	saved := sh.call(t, exit.Done, "cd ~/.config/triggerd/runners; stat -c %a *; cut -d= -f1 * | xargs")
	require.Equal(t, "600\nAPP_A CLAUDE_CODE_OAUTH_TOKEN DATABASE_URL DB_URL HOME HTTPS_PROXY JAVA_HOME PATH TRIGGERD_SERVER TRIGGERD_TOKEN\n", saved)
}
