package pages_test

import (
	"fmt"
	"html"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/acptest"
	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/sandboxtest"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// runnerScopes are those that the runner asks for.
var runnerScopes = []string{"write:repository", "read:user"}

func TestFromGiteaToAPullRequestWithoutYAML(t *testing.T) {
	t.Parallel()
	repo := giteatest.StandIn(t, time.Now).Repo(t)
	addGitAndPages(t, repo)
	withoutYAML(t, repo)
}

// withoutYAML lets a person connect Gitea, pick the workflow and invite a colleague. She is notified of the agent's
// question in a hidden tab, answers it, and opens the pull request. Nobody calls triggerd's API or writes a file.
func withoutYAML(t *testing.T, repo *giteatest.Repo) {
	t.Helper()
	const (
		title    = "The bell is silent"
		question = "Should it ring once or twice?"
		// streamKept is how long each hidden tab keeps its stream, in live.js.
		streamKept = 5 * time.Second
	)
	issue := repo.Open(t, giteatest.Owner, title)
	home := t.TempDir()
	address := freeport.Address(t)
	s := &site{URL: "http://" + address}
	s.Replica = chaos.Serve(t, []string{"HOME=" + home}, "pages",
		"--data", filepath.Join(home, "triggerd.db"), "--sign-in-link", "--listen", address, "--public-url", s.URL)

	mona := browser.Open(t, s.link(t))
	mona.Click(`[popovertarget="me"]`, "")
	mona.Click("#me a", "Connections")
	mona.Click("a.btn", "Gitea")
	mona.See("h1", "Connections / Gitea")
	mona.Fill("What should become cards?", repo.Page())
	mona.Fill("Token", repo.Token(t, giteatest.Owner, giteatest.Scopes...))
	mona.Click("button", "Continue")
	mona.See("#lately", "1 issue imported")

	mona.Click("a", "Let an agent work on it")
	mona.Click("button", "Add the workflow")
	command := mona.Text("#command-claude")
	mona.See(".workflow", "add the label status/Ready to an issue")

	mona.Click(`[popovertarget="me"]`, "")
	mona.Click("#me a", "Invite people")
	mona.Fill("Name", "Maria")
	mona.Click("button", "Invite")
	maria := browser.Open(t, mona.Text("#new-link"))
	maria.Click("button", "Accept the invitation")
	maria.Click("a", "Continue")
	maria.Click("nav a", "Needs attention")
	maria.See("h2", "Nothing needs attention")
	maria.See(".live", "Live")
	maria.AllowNotifications()
	maria.Click("button", "Notify me")
	maria.See("button", "Stop notifying me")
	maria.Hide()
	longHidden := time.After(streamKept)

	agent := acptest.New(t, acptest.Script{Dialect: acptest.Claude, Turns: []acptest.Turn{{When: title, Steps: []acptest.Step{
		{Tool: "ask", Args: map[string]string{"question": question}},
		{Write: "bell.txt", Text: "ring ring"},
		{Write: "Makefile", Text: "test:\n\tgrep ring bell.txt\n"},
		{Say: "It rings twice now."},
	}}}})
	clone := filepath.Join(t.TempDir(), "clone")
	forgetest.Shell(t, home, `git clone -q "$1.git" "$2"`, repo.Page(), clone)
	path := filepath.Dir(chaos.Binary) + ":" + agent.Bin + ":" + os.Getenv("PATH")
	env := []string{"HOME=" + home, "PATH=" + path, "GITEA_TOKEN=" + repo.Token(t, giteatest.Robot, runnerScopes...)}
	if sandboxtest.Available(t) {
		env = append(env, "PATH="+agent.Installed()+":"+path)
		agent = agent.In(filepath.Join(clone+".worktrees", ".home", "agent"))
	} else {
		require.Contains(t, forgetest.Shell(t, clone, `! env -i "$@" `+command+" 2>&1", env...), "--sandbox=false")
		command += " --sandbox=false"
	}
	startRunner(t, clone, command, env...)
	<-longHidden
	issue.Label(t, giteatest.Owner, "status/Ready")

	note := maria.Notified("agent asks: " + question)
	require.Equal(t, title, note.Title)
	require.Equal(t, "hidden", note.Visibility)
	require.Equal(t, "(1) Needs attention · triggerd", maria.Title())
	note.Click()
	maria.See(".panel .question", question)
	maria.Fill("Your answer", "Twice")
	maria.Click("button", "Answer")
	maria.See(".panel .work", "It rings twice now.")
	require.Equal(t, []string{"Twice"}, agent.Texts("tool"))

	maria.Click("nav a", "Needs attention")
	maria.Allow("slow init functions took") // Gitea's page logs that as an error on a busy machine
	maria.Click(".inbox a.btn", "Review")
	maria.At("/" + repo.Name + "/pulls/2")
	maria.See("h1", title)
	branch, _ := (&giteatest.Issue{Repo: repo, Number: 2}).Head(t)
	require.Equal(t, "ring ring", forgetest.Shell(t, clone, `git fetch -q origin "$1"; git show FETCH_HEAD:bell.txt`, branch))
}

// startRunner runs a command line in a shell that has only these variables, until the test ends.
func startRunner(t *testing.T, dir, command string, env ...string) {
	t.Helper()
	var output strings.Builder
	runner := exec.CommandContext(t.Context(), "sh", "-c", "exec "+command)
	runner.Dir = dir
	runner.Env = slices.Concat(env, []string{"GIT_CONFIG_NOSYSTEM=1"})
	runner.Stdout = &output
	runner.Stderr = &output
	runner.Cancel = func() error { return runner.Process.Signal(syscall.SIGTERM) }
	runner.WaitDelay = wait.Deadline
	require.NoError(t, runner.Start())
	t.Cleanup(func() {
		_ = runner.Wait()
		if t.Failed() {
			t.Logf("%s:\n%s", command, &output)
		}
	})
}

// addGitAndPages completes the stand-in of Gitea: forgetest serves git and what only a runner asks, and a pull
// request has a page. Issues and pull requests stay with the stand-in, which sends their webhooks.
func addGitAndPages(t *testing.T, repo *giteatest.Repo) {
	t.Helper()
	forge := forgetest.Start(t, forgetest.Gitea)
	forge.Repo(t, repo.Name)
	target, err := url.Parse(forge.URL)
	require.NoError(t, err)
	token := repo.Token(t, giteatest.Robot, runnerScopes...)
	proxy := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(target)
		if login, password, _ := r.In.BasicAuth(); password == token {
			r.Out.SetBasicAuth(login, forgetest.Token)
		} else if r.In.Header.Get("Authorization") == "token "+token {
			r.Out.Header.Set("Authorization", "token "+forgetest.Token)
		}
	}}
	mux := http.NewServeMux()
	for _, pattern := range []string{"/" + repo.Name + ".git/", "/api/v1/version", "/api/v1/user", "/api/v1" + repo.Path("markdown")} {
		mux.Handle(pattern, proxy)
	}
	mux.HandleFunc("/"+repo.Name+"/pulls/", func(w http.ResponseWriter, r *http.Request) {
		var pull struct{ Title string }
		repo.Do(t, giteatest.Owner, http.MethodGet, repo.Path("pulls/"+path.Base(r.URL.Path)), nil, &pull)
		fmt.Fprintf(w, `<!doctype html><link rel="icon" href="data:,"><h1>%s</h1>`, html.EscapeString(pull.Title))
	})
	mux.HandleFunc("/", repo.Serve)
	repo.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		mux.ServeHTTP(w, r)
		return true
	})
}
