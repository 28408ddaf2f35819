package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

func TestInitInAForkAndThroughAnSSHAlias(t *testing.T) {
	tier.Needs(t, "ssh")
	t.Parallel()
	gitea := newGitea(t)
	upstream := gitea.Repo(t)
	sh := newUser(t, "--bot-networks", "127.0.0.0/8")
	sh.env = append(sh.env, robotToken(t, gitea))
	sh.clone(t, gitea.URL+"/octo/no-issues.git")
	sh.run(t, "mkdir docs; git remote add upstream "+upstream.Page())

	require.Contains(t, sh.call(t, exit.Failed, "triggerd init octo/no-issues"), "are turned off")
	out := sh.call(t, exit.Done, "cd docs; triggerd init && test -f ../triggers.yaml")
	require.Contains(t, out, "Using upstream, "+upstream.Name)
	require.Contains(t, out, upstream.Page()+"/issues")
	require.NotRegexp(t, "--forge-url|--repository|turn them on", out)

	sh.write(t, "ssh_config", "Host localhost\nHostName 127.0.0.1\n")
	sh.run(t, "git config core.sshCommand 'ssh -F ssh_config'; git remote set-url origin git@localhost:octo/no-issues.git")
	for _, args := range []string{"", upstream.Name, "git@localhost:" + upstream.Name} {
		out = sh.call(t, exit.Done, "cd docs; triggerd init "+args)
		require.Contains(t, out, upstream.Page()+"/issues")
		require.Contains(t, out, " --forge-url "+output.ShellWord(gitea.URL)+"\n")
	}

	withIssues := gitea.Repo(t)
	out = sh.call(t, exit.Done, "git remote set-url origin git@localhost:"+withIssues.Name+"; triggerd init")
	require.Contains(t, out, withIssues.Page()+"/issues")
	require.Contains(t, out, "`triggerd init "+output.ShellWord(upstream.Page())+"`")

	require.Contains(t, sh.call(t, exit.Done, "git remote rename origin mine; triggerd init"), "git remote rename mine origin")
}
