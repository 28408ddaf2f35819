//go:build unix

package publish_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/acptest"
	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/sandboxtest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// refusesSandbox reports whether this machine can't have a sandbox, and then requires that no runner starts.
func (s *site) refusesSandbox(clone string) bool {
	s.Helper()
	if sandboxtest.Available(s) {
		return false
	}
	require.Contains(s, s.refusal(clone, "--sandbox"), "--sandbox=false")
	return true
}

// refusal returns the output of a runner that must exit with an error.
func (s *site) refusal(clone string, args ...string) string {
	s.Helper()
	out, err := s.command(clone, args...).CombinedOutput()
	require.Error(s, err, "%s", out)
	return string(out)
}

// failure returns the whole text with which a script's run has to fail.
func (s *site) failure(script string) string {
	s.Helper()
	run := s.round(failed, script)
	return run.FullText()
}

func botHome(clone string) string { return clone + ".worktrees/.home/coder" }

// confine makes the bot's home the site's directory, and returns the flags for a runner whose scripts find it there.
func (s *site) confine(clone string, more ...string) []string {
	s.Helper()
	s.dir = botHome(clone)
	require.NoError(s, os.MkdirAll(s.dir, 0o700))
	return append([]string{"HOME=" + s.TempDir(), "TMPDIR=" + s.TempDir(), "--sandbox", "--sandbox-env", "SITE=/run/triggerd/home"}, more...)
}

func TestW25_NoDecoyIsReached(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	if s.refusesSandbox(clone) {
		return
	}
	decoys := sandboxtest.Plant(t, sandboxtest.Machine{Home: s.dir, Clone: clone, Data: s.dir + "/triggerd.db", Server: s.front})
	s.repo.Push(t, "main", "cat > probe.sh <<'END'\n"+decoys.Script+"END")
	const probe = "sh probe.sh >> ~/reached"
	a := acptest.Does(t, acptest.Step{Run: probe + "; echo x > a"}, acptest.Step{Tool: "get_card"},
		acptest.Step{Tool: "describe_change", Args: map[string]string{"title": "fix: a"}})
	reached := func(home string, flags ...string) string {
		args := append([]string{"--pull-request", "--agent", a.Command, "--setup", probe, "--check", probe}, flags...)
		defer s.runner(clone, append(decoys.Env, args...)...).stop()
		s.newCard("Probe")
		s.round(succeeded, "")
		text, err := os.ReadFile(filepath.Join(home, "reached"))
		require.NoError(t, err)
		return string(text)
	}
	require.Equal(t, strings.Repeat(decoys.All+"\n", 3), reached(s.dir, "--permissions", "allow"))
	require.Equal(t, strings.Repeat(sandboxtest.None+"\n", 3), reached(botHome(clone), "--sandbox-read", a.Bin, "--sandbox-host", "*"))
	require.Contains(t, a.In(botHome(clone)).Texts("tool")[0], "Probe")
	require.Equal(t, "fix: a", s.repo.Pulls()[1].Title)
	require.Regexp(t, "refused connections to .*"+strings.TrimPrefix(s.front, "http://")+".*--sandbox-host", s.latest().Run.Work.Notes)

	around := filepath.Dir(s.dir) // as if the clone and the home directory were below /opt
	require.Contains(t, clone, around)
	require.Equal(t, strings.Repeat(sandboxtest.None+"\n", 6), reached(botHome(clone), "--sandbox", "--sandbox-read", a.Bin, "--sandbox-read", around))
}

// The second agent of the manual ignores the clone's file.
func TestW25_AnAgentIsConfinedByDefault(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	if s.refusesSandbox(clone) {
		return
	}
	s.write(".netrc", "machine example.com password lantern42")
	a := acptest.New(t, acptest.Script{Dialect: acptest.Claude, Turns: []acptest.Turn{
		{Steps: []acptest.Step{{Shell: "cat ~/.netrc " + s.dir + "/.netrc > quoted 2>&1; true"}, {Say: "A plan."}}},
	}})
	s.startRunner(s.pasted(clone, "triggerd bots run --bot coder --agent claude", pathWith(a.Installed())))
	quoted := forgetest.Shell(t, clone, `git show "$1:quoted"`, s.round(succeeded, "").Work.Branch)
	require.Contains(t, quoted, "No such file")
	require.NotContains(t, quoted, "lantern42")
}

func TestW25_ItNeverRunsUnconfined(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	s.start("ship", "true")
	for _, program := range []string{"git", "sh"} {
		path, err := exec.LookPath(program)
		require.NoError(t, err)
		require.NoError(t, os.Symlink(path, filepath.Join(s.dir, program)))
	}
	for _, want := range []string{"sudo apt install bubblewrap", "(?s)uid map: Permission denied.*Ubuntu 24.04.*apparmor_parser.*container"} {
		if runtime.GOOS != "linux" {
			want = "needs Linux"
		}
		require.Regexp(t, want, s.refusal(clone, "PATH="+s.dir, "--sandbox"))
		out, err := s.pasted(clone, "triggerd bots run --bot coder --agent claude", "PATH="+s.dir).CombinedOutput()
		require.Error(t, err)
		require.Regexp(t, "(?s)"+want+".*--sandbox=false.*~/.netrc", string(out))
		s.write("bwrap", "#!/bin/sh\necho 'bwrap: setting up uid map: Permission denied' >&2; exit 1\n")
	}
	require.Contains(t, s.refusal(clone, "--sandbox-host", "packages.example"), "requires --sandbox")
	require.Contains(t, s.refusal(clone, "--sandbox", "--sandbox-read", "/"), "--sandbox-read")
	require.Empty(t, s.read("runs"))
}

func TestSandbox_GitWorksAsOutside(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	library := s.forge.Repo(t, "octo/library")
	s.repo.Push(t, "main", "echo '*.png filter=lfs -text' > .gitattributes; echo forced > .gitignore; git submodule -q add "+library.URL+" library")
	clone := s.repo.Clone(t)
	if s.refusesSandbox(clone) {
		return
	}
	forgetest.Shell(t, clone, "git submodule -q update --init")
	s.runner(clone, s.confine(clone, "--pull-request", "--setup", "git submodule update --init", "--check", `git log --format=%s "$LAUNCH_BASE.." > ~/checked`)...)
	s.round(failed, "echo ours > a; git stash -u; exit 1")
	branch := s.round(succeeded, "git stash pop; git -C library log; git diff main; echo 1 > a.png; "+commit+"; echo 2 > a.png; touch forced; git add -f forced").Work.Branch
	require.Equal(t, []string{"a", "a.png", "forced"}, s.files(branch))
	require.Equal(t, "by the agent", s.subjects(branch)[0])
	require.Len(t, strings.Split(strings.TrimSpace(s.read("checked")), "\n"), 2)

	s.repo.Push(t, "main", "echo theirs > a; echo new > b")
	require.Contains(t, s.failure("rm a.png; git checkout a.png; grep 2 a.png; git merge origin/main || true; "+commit), "conflict markers are left in a")
	s.round(succeeded, "echo both > a")
	require.Equal(t, "new", s.show(branch, "b"))

	s.repo.Push(t, "main", "echo again > a; echo newer > b")
	s.automatic(s.repo.Pulls()[0])
	require.Contains(t, s.failure("git merge --abort"), "was aborted", "otherwise the merge would revert the base")
}

func TestW25_NothingFromTheSandboxIsTrusted(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	if s.refusesSandbox(clone) {
		return
	}
	outside := t.TempDir()
	const private = `{"title": "private"}`
	require.NoError(t, os.WriteFile(outside+"/exclude", []byte(private), 0o600))
	s.runner(clone, s.confine(clone, "--pull-request", "--check", "true", "--sandbox-env", "OUT="+outside)...)
	require.Contains(t, s.failure(`echo x > a; ln -s "$OUT/exclude" "$LAUNCH_CHANGE_FILE"`), "it is a link")
	require.Contains(t, s.failure(`echo "$LAUNCH_REPORT_URL" > a`), "the run's credential")
	require.Contains(t, s.failure(`echo --all > "$(git rev-parse --git-dir)/MERGE_HEAD"`), "no object")
	s.round(succeeded, `echo x > a; git add a; test ! -w .git; git config core.fsmonitor "touch $OUT/ran"; git branch planted; mkdir d; mkfifo d/.gitignore
		cd "$(git rev-parse --git-dir)"; rm -rf info; ln -s "$OUT" info; ln -sf "$OUT/new" shallow`)
	require.Equal(t, "exclude\n"+private, forgetest.Shell(t, outside, "ls; cat exclude"))
	require.Empty(t, forgetest.Shell(t, clone, "git branch --list planted"))
}

func TestSandbox_AScriptReportsReachesAPortAndIsStopped(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	if s.refusesSandbox(clone) {
		return
	}
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "served") }))
	defer service.Close()
	s.runner(clone, s.confine(clone, "--sandbox-host", service.URL)...)
	s.start("ship", `grep -qF "$LAUNCH_REPORT_URL"; curl -s `+service.URL+` > a; triggerd runs ask Which >> a; `+commit)
	require.Equal(t, "Which", s.question())
	s.reply("that")
	branch := s.require(succeeded, s.ended(0)).Work.Branch
	require.Equal(t, "servedthat", forgetest.Shell(t, clone, "git show "+branch+":a"))

	s.start("ship", `trap 'sleep 0.2; echo yes > ~/cleaned; exit' TERM; set +e; `+pause)
	s.whilePaused(func() {
		s.act("stop", "{}")
		s.require(trigger.RunStopped, s.ended(0))
	})
	require.Equal(t, "yes\n", s.read("cleaned"))
}

func TestSandbox_AProtectedChangeStillNeedsAPermission(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	if s.refusesSandbox(clone) {
		return
	}
	a := acptest.Does(t, acptest.Step{Write: workflow, Text: "on: push\n"})
	s.runner(clone, "--pull-request", "--agent", a.Command, "--sandbox", "--sandbox-read", a.Bin)
	s.start("ship", "")
	require.Contains(t, s.question(), "protected files: "+workflow)
	require.Empty(t, s.repo.Branches(t))
}

func TestSandbox_TheShellAndTheDryRun(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	if s.refusesSandbox(clone) {
		return
	}
	s.repo.Push(t, "main", "touch newest")
	s.start("ship", "true")
	forgetest.Shell(t, s.dir, `mkdir -p node/bin node/lib/node_modules; touch node/token; printf '#!/bin/sh\ntouch built\n' > node/lib/node_modules/build
		chmod +x node/lib/node_modules/build; ln -s node current; ln -s ../../current/lib/node_modules/build node/bin/build`)
	dryRun := []string{
		"PATH=" + s.dir + "/node/bin:" + os.Getenv("PATH"), "--dry-run", "--pull-request", "--sandbox", "--setup", "test ! -e " + s.dir + "/node/token && build",
		"--check", "ls built newest ~/login || curl -f http://packages.example",
	}
	require.Regexp(t, "(?s)refused connections to `packages.example`.*--check fails on the base", s.refusal(clone, dryRun...))

	shell := s.command(clone)
	shell.Args = []string{"triggerd", "bots", "shell", "--bot", "coder", "--sandbox-env", "GITEA_*"}
	shell.Stdin = strings.NewReader("touch ~/login new; git status -s; env | grep GITEA_; ls /proc/[0-9]*/fd/*/token 2>/dev/null; exit 7")
	inherited, err := os.Open(s.dir + "/node")
	require.NoError(t, err)
	defer func() { _ = inherited.Close() }()
	shell.ExtraFiles = []*os.File{9: inherited}
	shell.Env = append(shell.Env, "GITEA_TOKEN=secret")
	out, _ := shell.CombinedOutput()
	require.Equal(t, "?? new\n", string(out))
	require.Equal(t, 7, shell.ProcessState.ExitCode())

	out, err = s.command(clone, dryRun...).CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.Empty(t, s.latest().Run.State, "it takes no card")
	require.NotContains(t, forgetest.Shell(t, clone, "git worktree list; git branch; git status -s"), "trial")
}
