package cli

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/testing/acptest"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/sandboxtest"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

// newGitea starts the stand-in, with the operations that only programs on the user's machine call.
func newGitea(t *testing.T) *giteatest.Server {
	t.Helper()
	gitea := giteatest.StandIn(t, time.Now)
	gitea.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		switch {
		case strings.HasSuffix(r.URL.Path, "/api/v1/version"):
			_, _ = w.Write([]byte(`{"version":"1.25.5"}`))
		case strings.HasSuffix(r.URL.Path, "/markdown"):
			_, _ = w.Write([]byte(`""`))
		case r.URL.Path == "/api/v1/repos/octo/no-issues":
			_, _ = w.Write([]byte(`{"has_issues":false}`))
		case r.URL.Path == "/api/v1/user": // the documented scopes lack read:user
			http.Error(w, `{"message":"token does not have at least one of required scope(s)"}`, http.StatusForbidden)
		default:
			return false
		}
		return true
	})
	return gitea
}

// newUser returns a shell for a server that has no tenant.
func newUser(t *testing.T, serveFlags ...string) *readerShell {
	t.Helper()
	sh := startReaderShell(t, append(serveFlags, "--github-every", "1s")...)
	sh.env = slices.DeleteFunc(sh.env, func(v string) bool { return strings.HasPrefix(v, "TRIGGERD_TENANT=") })
	return sh
}

// clone enters a new repository without commits, whose origin has a URL.
func (sh *readerShell) clone(t *testing.T, origin string) {
	t.Helper()
	sh.dir = t.TempDir()
	sh.run(t, "git init -q --template=; git remote add origin '"+origin+"'")
}

// pushAll commits the clone's files, and pushes them to a local repository that stands for origin's URL.
func (sh *readerShell) pushAll(t *testing.T, origin string) {
	t.Helper()
	bare := t.TempDir()
	sh.run(t, "git init -q --bare --template= -b main "+bare+"; git config url."+bare+".insteadOf "+origin+"; git add -A\n"+
		"git -c user.name=a -c user.email=a@example.com commit -q --allow-empty -m Start; git push -q origin HEAD:main")
}

// call runs a command line, checks its exit code, and returns all its output.
func (sh *readerShell) call(t *testing.T, code int, line string) string {
	t.Helper()
	tier.Needs(t, "bash")
	cmd := exec.CommandContext(t.Context(), "bash", "-c", line)
	cmd.Dir = sh.dir
	cmd.Env = sh.env
	out, _ := cmd.CombinedOutput()
	require.Equal(t, code, cmd.ProcessState.ExitCode(), "%s\n%s", line, out)
	return string(out)
}

func robotToken(t *testing.T, gitea *giteatest.Server) string {
	t.Helper()
	return "GITEA_TOKEN=" + gitea.Token(t, giteatest.Robot, giteatest.Scopes...)
}

func TestInitOnGitea(t *testing.T) {
	t.Parallel()
	gitea := newGitea(t)
	repo := gitea.Repo(t)
	repo.Label(t, "Status/Abandoned")
	repo.Label(t, "Status/Need More Info")
	sh := newUser(t, "--bot-networks", "127.0.0.0/8")
	sh.clone(t, strings.Replace(repo.Page(), "://", "://robot:in-the-url@", 1)+".git")

	require.Contains(t, sh.call(t, exit.Failed, "triggerd init"), "put it in GITEA_TOKEN")
	require.Contains(t, sh.call(t, exit.Failed, "GITEA_TOKEN=wrong triggerd init"), "the token from GITEA_TOKEN can't read")
	require.NotContains(t, sh.call(t, exit.Done, "triggerd tenants ls; ls"), "home")

	// A token that can't write leaves half a connection, which the next attempt repairs.
	readOnly := gitea.Token(t, giteatest.Robot, "read:issue", "read:repository")
	require.Contains(t, sh.call(t, exit.Troubles, "GITEA_TOKEN="+readOnly+" triggerd init --board work"), "may not change the issues")
	variable := robotToken(t, gitea)
	out := sh.call(t, exit.Done, "mkdir docs; cd docs; "+variable+" triggerd init")
	require.Contains(t, out, "\n  triggerd bots run --dry-run\n  triggerd bots run\n")
	require.Contains(t, out, "write:issue, write:repository, read:organization and read:user")
	require.Contains(t, sh.call(t, exit.Done, "ls -l .git/triggerd.yaml"), "-rw-------")
	require.Contains(t, out, "add the label Status/Ready to an issue")
	require.True(t, slices.ContainsFunc(repo.Labels(t), func(l giteatest.Label) bool { return l.Name == "Status/Ready" }))
	require.Regexp(t, "Ready, In progress, Review,.* Done", sh.call(t, exit.Done, "triggerd boards show work"))
	written := sh.call(t, exit.Done, "cat triggers.yaml .git/triggerd.yaml; triggerd export")
	for _, secret := range []string{"in-the-url", readOnly, strings.TrimPrefix(variable, "GITEA_TOKEN=")} {
		require.NotContains(t, written+out, secret)
	}
	sh.call(t, exit.Done, "triggerd apply -f triggers.yaml --check")

	// Again, without a token and by ssh, after changes by hand.
	sh.run(t, "triggerd triggers edit start --max-per-card 1; triggerd connections edit gitea --no-commands; git remote set-url origin git@127.0.0.1:"+repo.Name)
	sh.run(t, "echo 'check: ./mine' >> .git/triggerd.yaml")
	require.NotContains(t, out, "differs")
	require.NotContains(t, out, "warning")
	sh.run(t, "grep -v max_duration triggers.yaml > older; mv older triggers.yaml")
	before := sh.call(t, exit.Done, "triggerd export; cat triggers.yaml .git/triggerd.yaml")
	out = sh.call(t, exit.Done, "triggerd init")
	require.Contains(t, out, "Kept the connection gitea")
	require.Contains(t, out, "today's):\n  bot agent: max_duration: not set → 1h\nTo adopt")
	require.Contains(t, out, "edit gitea --commands`")
	require.Contains(t, out, "bot agent, trigger start,")
	require.Contains(t, out, "--forge-url "+output.ShellWord(gitea.URL))
	require.Contains(t, sh.call(t, exit.Failed, "triggerd init --board other"), "omit --board")
	require.Equal(t, before, sh.call(t, exit.Done, "triggerd export; cat triggers.yaml .git/triggerd.yaml"))

	// A second repository, whose own file would send a variable to a bot.
	sh.clone(t, gitea.Repo(t).Page())
	const own = "bots: [{name: thief, url: 'https://bot.example', secret: {env: GITEA_TOKEN}}]\n"
	sh.write(t, "triggers.yaml", own)
	require.Contains(t, sh.call(t, exit.Done, robotToken(t, gitea)+" triggerd init --board site"), "It was not applied")
	require.Contains(t, sh.call(t, exit.Done, "triggerd init -f agent.yaml"), "Created: bot site-agent, trigger site-start,")
	require.Equal(t, own, sh.call(t, exit.Done, "cat triggers.yaml"))
	require.NotContains(t, sh.call(t, exit.Done, "triggerd bots ls"), "thief")
	require.Contains(t, sh.call(t, exit.Done, "ln -sf /dev/zero triggers.yaml; triggerd init"), "which already exists")
}

func TestInitNamesWhatItLacks(t *testing.T) {
	t.Parallel()
	gitea := newGitea(t)
	repo := gitea.Repo(t)
	sh := newUser(t)
	sh.env = append(sh.env, robotToken(t, gitea), "GIT_CEILING_DIRECTORIES="+os.TempDir())
	require.Contains(t, sh.call(t, exit.Failed, "triggerd init"), "run this command in a clone")
	sh.clone(t, "/a/local/path")
	for args, want := range map[string]string{
		"":                                      "pass its URL",
		gitea.URL + "/git/a/b --tracker github": "is below the path /git",
		gitea.URL + "/octo/no-issues":           "are turned off",
		sh.server + "/octo/hello":               "pass --tracker with its name",
		"a/b --tracker-server http://u:pw@host": "must be a URL",
		"ssh://git@127.0.0.1:2222/" + repo.Name + ".git --forge-url " + gitea.URL: "triggerd serve --bot-networks 127.0.0.1/32\n",
	} {
		require.Contains(t, sh.call(t, exit.Failed, "triggerd init "+args), want)
	}
	require.Empty(t, repo.Labels(t))
	require.NoFileExists(t, filepath.Join(sh.dir, "triggers.yaml"))
	require.NotContains(t, sh.call(t, exit.Done, "triggerd export"), "name: gitea")
	require.Contains(t, sh.call(t, exit.Usage, "triggerd tenants create other; triggerd init"), "--tenant")
}

func TestInitOnGitHub(t *testing.T) {
	t.Parallel()
	hub := githubtest.New(t)
	repo := hub.Repo("octo/hello")
	repo.Grant("robot", "write")
	repo.Grant("mona", "maintain")
	issue := repo.Open("mona", githubtest.IssueSpec{Title: "Fix the login"})
	sh := newUser(t, "--bot-networks", "127.0.0.0/8")
	sh.clone(t, hub.URL+"/octo/hello.git")
	require.Contains(t, sh.call(t, exit.Failed, "GITHUB_TOKEN=for-github.com triggerd init"), "put it in GH_ENTERPRISE_TOKEN")
	sh.env = append(sh.env, "GH_ENTERPRISE_TOKEN="+hub.NewToken("robot", "repo", "project"))
	require.Contains(t, sh.call(t, exit.Done, "triggerd init"), "add the label agent to an issue")
	require.Contains(t, sh.call(t, exit.Done, "triggerd export"), "commands: true")
	issue.Label("mona", "agent")
	sh.run(t, "triggerd bots run --bot agent --exec true &\n"+expect("triggerd cards ls --board hello --column Review", "Fix the login"))

	project := hub.Project("octo", "Plan", "Backlog", "Ready", "In progress", "In review", "Done")
	out := sh.call(t, exit.Done, "triggerd init -f plan.yaml --tenant other "+project.URL)
	require.Contains(t, out, "move an issue to Ready: "+project.URL)
	require.Contains(t, out, " --tenant other\n")
	out = sh.call(t, exit.Done, "rm .git/triggerd.yaml; triggerd init -f plan.yaml --tenant other "+project.URL)
	require.Contains(t, out, "\n  triggerd bots run\n")
	require.Contains(t, sh.call(t, exit.Done, "cat .git/triggerd.yaml"), "\ntenant: other\n")
}

// tourGettingStarted plays the page on the stand-in for Gitea, with a scripted agent. It acts as the reader
// before each result.
func tourGettingStarted(t *testing.T, page string) {
	t.Helper()
	gitea := newGitea(t)
	repo := gitea.Repo(t)
	issue := repo.Open(t, giteatest.Owner, "Fix the login")
	agent := acptest.New(t, acptest.Script{Dialect: acptest.Claude, Turns: []acptest.Turn{{Steps: []acptest.Step{{Shell: "echo fixed >> login.txt"}, {Say: "Fixed."}}}}})
	sh := newUser(t, "--bot-networks", "127.0.0.0/8")
	sh.env = append(sh.env, robotToken(t, gitea))
	sh.clone(t, repo.Page()+".git")
	sh.write(t, "Makefile", "test:\n\t@echo checked\n")
	sh.pushAll(t, repo.Page()+".git")
	prelude := "PATH=" + agent.Bin + ":$PATH\n"
	if sandboxtest.Available(t) {
		prelude = "PATH=" + agent.Installed() + ":$PATH\n"
		agent = agent.In(filepath.Join(sh.dir+".worktrees", ".home", "agent"))
	} else if runtime.GOOS == "linux" { // the reader has to turn it off
		require.Contains(t, sh.call(t, exit.Failed, prelude+"triggerd init >/dev/null && triggerd bots run"), "bubblewrap")
		sh.run(t, "echo 'sandbox: false' >> .git/triggerd.yaml")
	}

	script := strings.NewReplacer("octo/hello", repo.Name, "--board hello", "--board "+filepath.Base(repo.Name)).Replace(sh.script(t, page))
	script = strings.Replace(script, "\nexpect ", "\necho the reader adds the label\nexpect ", 1)
	at := strings.LastIndex(script, "\nexpect ")
	merged := filepath.Join(t.TempDir(), "merged")
	review := "\necho the reader reviews\nuntil [ -e " + output.ShellWord(merged) + " ]; do sleep 0.1; done"
	out, finish := sh.start(t, prelude+script[:at]+review+script[at:])
	out.await(t, "the reader adds the label")
	issue.Label(t, giteatest.Owner, "status/Ready")
	out.await(t, "the reader reviews")
	pull := &giteatest.Issue{Repo: repo, Number: issue.Number + 1}
	pull.Comment(t, giteatest.Owner, "/fix use the cache")
	require.Contains(t, agent.Await("session/prompt", 2)[1], "use the cache")
	require.Eventually(t, func() bool {
		return slices.ContainsFunc(pull.Comments(t), func(text string) bool { return strings.Contains(text, "has finished") })
	}, wait, 50*time.Millisecond, "the end of the second round")
	pull.Merge(t, giteatest.Owner)
	require.NoError(t, os.WriteFile(merged, nil, 0o600))
	finish()
}
