//go:build unix

package publish_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/forgetest"
)

// inShell returns the output of a script in `bots shell`, with the settings of the clone's file.
func (s *site) inShell(clone, script string, env ...string) string {
	s.Helper()
	shell := s.command(clone, env...)
	shell.Args = []string{"triggerd", "bots", "shell", "--", script + "; true"}
	out, err := shell.CombinedOutput()
	require.NoError(s, err, "%s", out)
	return string(out)
}

func TestW25_ToolsGetTheirSettingsButNoLogins(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	if s.refusesSandbox(clone) {
		return
	}
	forgetest.Shell(t, clone, `echo '{bot: coder, agent: claude, sandbox: true, sandbox-host: [old.example], sandbox-env: [JAVA_TOOL_OPTIONS=-Xss2m]}' > .git/triggerd.yaml`)
	forgetest.Shell(t, s.dir, `echo DECOY-GOOGLE > key.json; mkdir -p .nvm/versions/node; cd .nvm/versions/node; mkdir -p v1/etc v2/etc
		echo //old.example/:_authToken=DECOY > v1/etc/npmrc; echo fund=false > v2/etc/npmrc`)
	env := []string{
		"CLAUDE_CODE_USE_BEDROCK=0", "CLAUDE_CODE_USE_VERTEX=0",
		"ANTHROPIC_ADMIN_KEY=DECOY", "AWS_SECRET_ACCESS_KEY=DECOY", "GOOGLE_APPLICATION_CREDENTIALS=" + s.dir + "/key.json",
	}
	out := s.inShell(clone, `env; getent passwd "$(id -u)"; cat ~/.nvm/versions/node/*/etc/npmrc /run/triggerd/*.json; curl -s http://new.example`, env...)
	require.NotContains(t, out, "DECOY")
	for _, want := range []string{
		":/run/triggerd/home:", "NODE_USE_ENV_PROXY=1", "JAVA_TOOL_OPTIONS=.*-Dhttps.proxyPort=22128 .* -Xss2m\n", "fund=false",
		`\.git/triggerd.yaml.*sandbox-host: \[old.example, new.example\]`,
	} {
		require.Regexp(t, want, out)
	}
	require.Equal(t, "DECOY-GOOGLE\n", s.inShell(clone, `cat "$GOOGLE_APPLICATION_CREDENTIALS"`, append(env, "CLAUDE_CODE_USE_VERTEX=1")...))
}

func TestSandbox_GitHasNewTagsAndTheUsersIgnoreRules(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	if s.refusesSandbox(clone) {
		return
	}
	settings := t.TempDir()
	forgetest.Shell(t, settings, "mkdir git; printf '*.swp' > git/ignore")
	forgetest.Shell(t, clone, "mkdir -p .git/info; echo '!kept.swp' > .git/info/exclude; git tag own")
	s.runner(clone, append([]string{"XDG_CONFIG_HOME=" + settings}, s.confine(clone, "--pull-request")...)...)
	s.repo.Git(t, "tag", "v2.0.0", "main")
	branch := s.round(succeeded, "git describe --tags --match 'v*' > version; touch a.swp kept.swp; "+commit).Work.Branch
	require.Equal(t, []string{"kept.swp", "version"}, s.files(branch))
	require.Equal(t, "v2.0.0", s.show(branch, "version"))

	s.repo.Git(t, "tag", "own/unstorable", "main")
	s.round(succeeded, "touch b")
}

func TestW26_AFailedLookupInTheSandboxIsNoOutage(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	if s.refusesSandbox(clone) {
		return
	}
	const lookup = "curl -sS --noproxy '*' http://packages.example"
	require.Contains(t, s.refusal(clone, "--dry-run", "--pull-request", "--sandbox", "--check", lookup), "ignores the proxy")
	s.runner(clone, s.confine(clone, "--pull-request", "--setup", lookup)...)
	require.Contains(t, s.failure("true"), "ignores the proxy")
}
