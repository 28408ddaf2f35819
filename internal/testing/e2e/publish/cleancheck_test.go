//go:build unix

package publish_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/forgetest"
)

func TestW21_ACleanCheckSeesOnlyTheCommit(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	require.Contains(t, s.refusal(clone, "--pull-request", "--clean-check"), "--clean-check: requires --check")
	s.repo.Push(t, "main", "echo true > test.sh; echo true > install.sh")
	const setup = `mkdir dependencies; echo "MAIL_SECRET=swordfish$$" > .env; sh install.sh`
	a := s.agent(clone, "--clean-check", "--setup", setup, "--check", "cat .env; rmdir dependencies && sh test.sh")
	s.write("repair", "mv build/lib lib; echo cat lib > test.sh")
	s.round(succeeded, "mkdir build; echo x > build/lib; echo cat build/lib > test.sh")
	require.Regexp(t, `(?s)MAIL_SECRET=.*build/lib.*no file that git ignores`, lastPrompt(a))
	require.NotRegexp(t, "swordfish|fails too", lastPrompt(a))
	pull := s.repo.Pulls()[0]
	require.Equal(t, []string{"lib", "test.sh"}, s.files(pull.Head))
	require.Regexp(t, "In a fresh checkout, .* passed on "+s.repo.Git(t, "rev-parse", pull.Head)+`\. \[`, pull.Body)

	s.write("repair", "")
	s.round(succeeded, `touch "$SITE/flaky"; echo '! rm "$SITE/flaky"' > install.sh`)
	require.Regexp(t, `the check's set-up .* failed \(exit status 1\)`, lastPrompt(a))
	require.Contains(t, s.repo.Pulls()[0].Body, "It took two tries")
	require.NotContains(t, forgetest.Shell(t, clone, "git worktree list"), "trial")
}

func TestW21_AKilledCleanCheckLeavesNothing(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	args := []string{"--pull-request", "--clean-check", "--check", `set -e; pwd >> "$SITE/dirs"; mkdir out out/x; chmod 500 out; sh "$SITE/check"`}
	r := s.runner(clone, args...)
	s.write("check", pause)
	s.start("ship", "echo x > a")
	s.whilePaused(func() {
		require.NoError(t, r.Process.Kill())
		s.require(failed, s.ended(0))
	})
	s.write("check", "")
	s.runner(clone, args...)
	s.require(succeeded, s.retry())
	dirs := strings.Split(s.read("dirs"), "\n")
	require.Equal(t, dirs[0], dirs[1], "build caches need the same path")
	require.NoDirExists(t, filepath.Dir(dirs[0]))
	require.Equal(t, "\n", s.read("runs"))
	require.Len(t, s.repo.Pulls(), 1)
}

// homeReport prints what a command has, and then leaves a setting and an entry in a cache.
const homeReport = `has() { name=$1; shift; if "$@" >/dev/null 2>&1; then printf '%s ' "$name"; fi; }
printf 'has: '
has setting test -e ~/.config/go/env
has cache test -e ~/.cache/go-build/entry
has setup test -e ~/of-setup
has npmrc test -s ~/.npmrc
has key test -n "$ANTHROPIC_API_KEY"
has model sh -c 'git ls-remote "$MODEL" 2>&1 | grep "not found"'
has registry sh -c 'git ls-remote "$REGISTRY" 2>&1 | grep "not found"'
echo .
mkdir -p ~/.config/go ~/.cache/go-build
touch ~/.config/go/env ~/.cache/go-build/entry
`

func TestW25_ACleanCheckSharesNothingWithTheAgent(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	if s.refusesSandbox(clone) {
		return
	}
	s.repo.Push(t, "main", "cat > report.sh <<'END'\n"+homeReport+"END")
	model := httptest.NewServer(http.NotFoundHandler())
	defer model.Close()
	registry := httptest.NewServer(http.NotFoundHandler())
	defer registry.Close()
	require.NoError(t, os.WriteFile(filepath.Join(s.dir, ".npmrc"), []byte("fund=false"), 0o600))
	dryRun := func(flags ...string) string {
		args := []string{
			"ANTHROPIC_API_KEY=made-up-key", "ANTHROPIC_BASE_URL=" + model.URL, "--pull-request", "--dry-run", "--sandbox",
			"--sandbox-env", "ANTHROPIC_API_KEY", "--sandbox-env", "MODEL=" + model.URL, "--sandbox-env", "REGISTRY=" + registry.URL,
			"--sandbox-host", model.URL, "--sandbox-host", registry.URL, "--sandbox-read", "~/.npmrc",
			"--setup", "touch ~/of-setup", "--check", "sh report.sh",
		}
		out, err := s.command(clone, append(args, flags...)...).CombinedOutput()
		require.NoError(t, err, "%s", out)
		return string(out)
	}
	require.Contains(t, dryRun(), "has: setup npmrc key model registry .")
	require.Contains(t, dryRun("--clean-check"), "has: setup npmrc registry .")
	require.Contains(t, dryRun("--clean-check"), "has: cache setup npmrc registry .")

	s.runner(clone, s.confine(clone, "--pull-request", "--clean-check", "--check", "sh report.sh; git diff --quiet $LAUNCH_BASE HEAD")...)
	s.round(failed, "sh report.sh > a")
	require.Regexp(t, `The check \(exit status 1\)\W*has: cache \.`, s.logs())
}
