//go:build unix

package publish_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/acptest"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/manual"
)

// example returns a code block of a guide, with the site's bot in place of the reader's.
func (s *site) example(page, containing string) string {
	s.Helper()
	text := manual.Example(s.T, "docs/"+page, containing)
	return strings.NewReplacer("bot: agent", "bot: coder", "--bot agent", "--bot coder").Replace(text)
}

// pasted returns a shell for lines whose last one calls triggerd. That call replaces the shell, and so gets its signals.
func (s *site) pasted(clone, lines string, env ...string) *runner {
	r := s.command(clone, env...)
	r.Path = "/bin/sh"
	r.Args = []string{"sh", "-ec", `triggerd() { exec "$0" "$@"; }; ` + lines, chaos.Binary}
	return r
}

func (r *runner) succeeds() (output string) {
	r.site.Helper()
	out, err := r.CombinedOutput()
	require.NoError(r.site, err, "%s", out)
	return string(out)
}

func (s *site) writeRunnerFile(clone, text string) {
	s.Helper()
	require.NoError(s, os.WriteFile(filepath.Join(clone, ".git/triggerd.yaml"), []byte(text), 0o600))
}

// install puts a script into a directory. A child process writes it, because a file that this process has open during
// another test's fork can't be executed.
func (s *site) install(dir, name, script string) {
	s.Helper()
	forgetest.Shell(s, dir, `rm -f "$1"; printf '#!/bin/sh\n%s\n' "$2" > "$1"; chmod +x "$1"`, name, script)
}

func pathWith(dir string) string { return "PATH=" + dir + ":" + os.Getenv("PATH") }

func TestTheManualsWrapper(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.repo.Push(t, "main", "echo 'exit 1' > wrapper; chmod +x wrapper") // the agent's copy
	clone := s.repo.Clone(t)
	s.install(clone, "wrapper", `WRAPPED=yes exec "$@"`)
	a := acptest.Does(t, acptest.Step{Shell: `echo "$WRAPPED $GEMINI_CLI_TRUST_WORKSPACE" > a`}, acptest.Step{Say: "Done."})
	if s.refusesSandbox(clone) {
		return
	}
	bin := a.Installed()
	s.startRunner(s.pasted(clone, s.example("agents.md", "./wrapper"), pathWith(bin), "HOME="+filepath.Dir(bin)))
	branch := s.round(succeeded, "").Work.Branch
	require.Equal(t, "yes true", forgetest.Shell(t, clone, `git show "$1:a"`, branch))
}

// Scripts stand in for npm and commitlint.
func TestTheManualsCheck(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	a := acptest.New(t, acptest.Script{Dialect: acptest.Claude, Turns: []acptest.Turn{
		{Steps: []acptest.Step{{Shell: "touch a; mkdir build; touch build/ignored"}, {Say: "Done."}}},
	}})
	s.install(a.Bin, "npm", `echo "$* with" * >> "$SITE/calls"`)
	s.install(a.Bin, "npx", `echo "$1 $2: $(git log --format=%s "$3..")" >> "$SITE/calls"`)
	s.writeRunnerFile(clone, s.example("pull-requests.md", "commitlint --from \"$LAUNCH_BASE\"\n"))
	s.startRunner(s.pasted(clone, "triggerd bots run --pull-request --sandbox=false", pathWith(a.Bin)))
	branch := s.round(succeeded, "").Work.Branch
	require.Equal(t, "ci with README.md\nci with README.md a\ntest with README.md a\ncommitlint --from: Fix the login\n", s.read("calls"))
	line := regexp.MustCompile(`[0-9a-f]{40}`).ReplaceAllString(s.example("pull-requests.md", "passed on"), s.repo.Git(t, "rev-parse", branch))
	require.Regexp(t, regexp.QuoteMeta(line)+` \[See the run\]\S+$`, s.repo.Pulls()[0].Body)
}

func TestTheManualsSandbox(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	if s.refusesSandbox(clone) {
		return
	}
	// This server is the database and, as the network's proxy, every other host.
	network := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprintln(w, "reached", r.Host) }))
	defer network.Close()
	database := strings.Replace(network.URL, "http://127.0.0.1", "localhost", 1)
	bin := acptest.New(t, acptest.Script{Dialect: acptest.Claude}).Installed()
	env := []string{pathWith(bin), "HTTP_PROXY=" + network.URL, "AWS_BEARER_TOKEN_BEDROCK=made-up-key"}

	s.write(".npmrc", "fund=false\n")
	s.writeRunnerFile(clone, strings.Replace(s.example("sandbox.md", "localhost:5432"), "localhost:5432", database, 1))
	s.install(bin, "opencode", `echo "$*" > ~/login`)
	s.pasted(clone, s.example("sandbox.md", "auth login"), env...).succeeds()
	out := s.inShell(clone, "cat ~/login ~/.npmrc; echo $NODE_ENV; curl -sS packages.example.com "+database, env...)
	require.Equal(t, "auth login\nfund=false\ntest\nreached packages.example.com\nreached "+database+"\n", out)

	const bedrock = "bedrock-runtime.us-east-1.amazonaws.com"
	const check = `test -n "$AWS_BEARER_TOKEN_BEDROCK" && curl -sS packages.example.com ` + bedrock
	s.writeRunnerFile(clone, "bot: coder\nagent: claude\nclean-check: false\ncheck: "+check)
	out = s.pasted(clone, s.example("sandbox.md", "USE_BEDROCK"), env...).succeeds()
	require.Contains(t, out, "reached "+bedrock)
	require.Contains(t, out, s.example("sandbox.md", "refused connections"))
}
