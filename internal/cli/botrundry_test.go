package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/testing/acptest"
	"github.com/triggerd/triggerd/internal/testing/sandboxtest"
)

func TestDryRunSaysWhatIsMissing(t *testing.T) {
	t.Parallel()
	sh := startReaderShell(t)
	agent := acptest.New(t, acptest.Script{Dialect: acptest.Claude})
	sh.write(t, "claude-agent-acp", "#!/bin/sh\n[ \"$1\" = --cli ] && echo \"$STATUS\" && exit 1\nexec "+agent.Command+"\n")
	sh.run(t, "chmod +x claude-agent-acp; triggerd tenants create home")
	sh.clone(t, "/origin")
	sh.pushAll(t, "/origin")
	const script = "triggerd bots run --dry-run --bot agent --pull-request --exec true "

	require.Regexp(t, "has passed.*\nwarning: there is no --check", sh.call(t, exit.Done, script))
	require.Regexp(t, "has passed.*\nwarning: the check ran no test.*0 passing", sh.call(t, exit.Done, script+"--setup 'echo 3 passing' --check 'echo 0 passing >&2'"))
	require.NotContains(t, sh.call(t, exit.Done, script+"--check 'echo 3 passing; seq 20000; echo 0 passing'"), "warning")
	require.Regexp(t, "\n42\n.*--check fails on the base", sh.call(t, exit.Failed, script+"--check 'expr 6 \\* 7; false'"))

	const claude = " triggerd bots run --dry-run --bot agent --agent claude --sandbox=false"
	require.Regexp(t, "no login.*claude auth login", sh.call(t, exit.Failed, `STATUS='{"loggedIn": false, "apiProvider": "firstParty"}'`+claude))
	sh.call(t, exit.Done, `STATUS='{"loggedIn": false, "apiProvider": "bedrock"}'`+claude)

	if sandboxtest.Available(t) {
		out := sh.call(t, exit.Done, "SET=1 "+script+"--sandbox --sandbox-env SET --sandbox-env DB_URL --sandbox-env 'APP_*'")
		require.Regexp(t, "warning: .*no value is set for DB_URL:", out)
		require.Contains(t, out, "no variable matches APP_*")

		sh.write(t, ".env", "PORT=3000")
		const copiesEnv = script + `--sandbox --setup "cp '$PWD/.env' .env" --check 'grep PORT .env'`
		require.Contains(t, sh.call(t, exit.Failed, copiesEnv), "--sandbox-read")
		sh.call(t, exit.Done, copiesEnv+" --sandbox-read .env")
	}

	sh.run(t, "git config commit.gpgSign true; git config gpg.program false")
	require.Contains(t, sh.call(t, exit.Failed, script), "can't sign commits")
}
