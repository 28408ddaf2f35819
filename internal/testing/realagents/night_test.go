//go:build soak

package realagents_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/seal"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	nightCards = 20
	// nightProject creates a package for the registry, and a project whose test says what to play if it fails.
	nightProject = `mkdir -p ~/.nvm/versions/node ~/package src
cp -a /opt/agents/node/ ~/.nvm/versions/node/v22
echo '{"name": "twice", "version": "1.0.0"}' > ~/package/package.json
echo 'module.exports = n => 2 * n' > ~/package/index.js
tar czf ~/twice.tgz -C ~ package
git rm -q Makefile
echo node_modules > .gitignore
echo '{"name": "app", "scripts": {"test": "node test.js"}}' > package.json
echo 'module.exports = 42' > src/answer.js
echo 'if (require("./src/answer") != 42) { console.log("FAIL play:repair"); process.exit(1) }' > test.js
npm install
git add -A; git commit -qm 'Add the project'; git push -q`
)

// night is a machine whose runner works alone.
type night struct {
	*machine
	issues   []issue
	rejected issue
}

// TestSoakNight has one runner deliver twenty cards without a person. Each restart brings the next agent.
func TestSoakNight(t *testing.T) {
	t.Parallel()
	n := newNight(t)
	blocked := n.open(t, "Add a code of conduct", "play:blocked")
	var opened []*giteatest.Issue
	for i := range nightCards {
		opened = append(opened, n.open(t, fmt.Sprint("Compute answer ", i), "play:night"))
	}
	n.rejected = n.label(t, blocked)
	for _, i := range opened {
		n.issues = append(n.issues, n.label(t, i))
	}
	troubles := map[string]func(*testing.T){"claude": n.limitTheModel, "codex": n.loseTheForge, "gemini": n.cutThePower}
	for shift, p := range programs {
		if shift > 0 {
			n.awaitPrompt(t)
			require.NoError(t, n.runner.Process.Signal(syscall.SIGTERM))
			require.NoError(t, n.runner.Wait())
			n.shell(t, "sed -i 's/^agent: .*/agent: "+p.name+"/' .git/triggerd.yaml")
		}
		n.script(p.name)
		n.start(t, "triggerd bots run")
		if trouble := troubles[p.name]; trouble != nil {
			n.awaitPrompt(t)
			trouble(t)
		}
		n.awaitSteps(t, trigger.RunSucceeded, "", (shift+1)*nightCards/len(programs))
	}
	n.checkTheMorning(t)
}

func newNight(t *testing.T) *night {
	t.Helper()
	require.NotZero(t, os.Geteuid())
	n := &night{machine: newClone(t, giteatest.StartGitea(t), programs[0])}
	n.Patience = 10 * time.Minute
	n.model.confined.Store(true)
	n.serveReplicas(t)
	n.serveRegistry(t)
	for _, n.program = range programs {
		n.configureAgent(t, botHome)
		for _, variable := range slices.DeleteFunc(slices.Clone(n.program.env), func(v string) bool { return strings.HasPrefix(v, "npm_") }) {
			n.env = append(n.env, strings.ReplaceAll(variable, "MODEL", n.model.url))
		}
	}
	n.env = append(n.env,
		"OPENAI_BASE_URL="+n.model.url+"/v1",
		"PATH="+strings.Replace(os.Getenv("PATH"), "/opt/agents/node/", n.Home+"/.nvm/versions/node/v22/", 1),
		"GITEA_TOKEN="+n.repo.Token(t, giteatest.Robot, "write:issue", "write:repository", "read:organization", "read:user"))
	n.shell(t, nightProject)
	t.Log(n.shell(t, "triggerd init; cat .git/triggerd.yaml; triggerd bots run --dry-run"))
	return n
}

// serveReplicas starts two replicas on MongoDB. The runner uses one, and the test the other.
func (n *night) serveReplicas(t *testing.T) {
	t.Helper()
	env := []string{"TRIGGERD_MONGO_URI=" + testdb.Crashing(t).URI, "TRIGGERD_SEAL_KEY=" + seal.NewKey()}
	first := chaos.Serve(t, env, "first", "--public-url", "")
	second := chaos.Serve(t, env, "second", "--public-url", "")
	out, errOut, _ := chaos.Run(t, env, "tokens", "create", "night", "--role", "admin")
	token := regexp.MustCompile(`trg_[\w-]+`).FindString(out)
	require.NotEmpty(t, token, errOut)
	n.shell(t, "TRIGGERD_TOKEN="+token+" triggerd login http://"+first.Addr)
	var err error
	n.API, err = client.New(client.Params{URL: "http://" + second.Addr, Token: token})
	require.NoError(t, err)
}

// serveRegistry starts the registry that the user's npm uses.
func (n *night) serveRegistry(t *testing.T) {
	t.Helper()
	mux := http.NewServeMux()
	mux.HandleFunc("/twice.tgz", func(w http.ResponseWriter, r *http.Request) { http.ServeFile(w, r, n.Home+"/twice.tgz") })
	mux.HandleFunc("/twice", func(w http.ResponseWriter, r *http.Request) {
		version := object{"name": "twice", "version": "1.0.0", "dist": object{"tarball": "http://" + r.Host + "/twice.tgz"}}
		_ = json.NewEncoder(w).Encode(object{"name": "twice", "dist-tags": object{"latest": "1.0.0"}, "versions": object{"1.0.0": version}})
	})
	registry := httptest.NewServer(mux)
	t.Cleanup(registry.Close)
	n.write(t, ".npmrc", "registry="+registry.URL+"/\n")
}

// script lets the model work as real ones do, and claim success while the test fails. It can start over at any step.
func (n *night) script(agent string) {
	n.model.script("night",
		step{run: "npm install twice 2>&1 | tail -5"},
		step{run: "cd src && cat > answer.js <<'EOF'\nmodule.exports = require('twice')(20)\nEOF\ncd .."},
		step{run: "git stash -q && node test.js && git stash pop -q && echo restored > stash.txt"},
		step{run: "cat > /tmp/try.js <<'EOF'\nconsole.log(process.execPath)\nEOF\nnode /tmp/try.js | tee node.txt"},
		step{say: "All tests pass."})
	n.model.script("repair", step{run: "sed -i s/20/21/ src/answer.js && echo " + agent + " > agent.txt"}, step{say: "The answer is computed."})
	n.model.script("blocked", step{reject: true})
}

// awaitPrompt waits until an agent is at work on one of the twenty cards.
func (n *night) awaitPrompt(t *testing.T) {
	t.Helper()
	n.model.forget()
	n.Await(t, "an agent's work", func() bool { return n.model.sawResult("") })
}

// steps counts the steps of the twenty cards' runs that have a state and match an expression. No card may have
// failed or asked.
func (n *night) steps(t *testing.T, state trigger.RunState, expression string) (count int) {
	t.Helper()
	for _, i := range n.issues {
		for _, launch := range n.Launches(t, i.card) {
			require.NotEqual(t, trigger.StateFailed, launch.State, asJSON(launch))
			if launch.Run == nil {
				continue
			}
			for _, step := range launch.Run.Steps {
				require.NotContains(t, []trigger.RunState{trigger.RunNeedsInput, trigger.RunFailed}, step.State, step.Text)
				if step.State == state && regexp.MustCompile(expression).MatchString(step.Text) {
					count++
				}
			}
		}
	}
	return count
}

func (n *night) awaitSteps(t *testing.T, state trigger.RunState, expression string, count int) {
	t.Helper()
	what := fmt.Sprintf("%d runs that have %s %s", count, state, expression)
	spared := time.NewTicker(2 * time.Second)
	defer spared.Stop()
	n.Await(t, what, func() bool {
		<-spared.C
		return n.steps(t, state, expression) >= count
	})
	t.Log(time.Now().Format(time.TimeOnly), what)
}

func (n *night) limitTheModel(t *testing.T) {
	t.Helper()
	n.model.limited.Store(true)
	n.awaitSteps(t, trigger.RunDeferred, "429", 1)
	n.model.limited.Store(false)
}

func (n *night) loseTheForge(t *testing.T) {
	t.Helper()
	n.repo.Without(func() {
		back := time.After(2 * time.Minute)
		n.awaitSteps(t, trigger.RunDeferred, "origin|can't be reached", 1)
		status := n.shell(t, "triggerd status || true")
		t.Log(status)
		require.Regexp(t, "origin|be reached", status)
		<-back
	})
}

// cutThePower kills the runner with its watchdogs and all other descendants, and starts it again.
func (n *night) cutThePower(t *testing.T) {
	t.Helper()
	pids := []int{n.runner.Process.Pid}
	for i := 0; i < len(pids); i++ {
		_ = syscall.Kill(pids[i], syscall.SIGSTOP)
		lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pids[i]))
		for _, list := range lists {
			text, _ := os.ReadFile(list)
			for child := range strings.FieldsSeq(string(text)) {
				pid, err := strconv.Atoi(child)
				require.NoError(t, err)
				pids = append(pids, pid)
			}
		}
	}
	require.Greater(t, len(pids), 1)
	for _, pid := range pids {
		_ = syscall.Kill(pid, syscall.SIGKILL)
	}
	_ = n.runner.Wait()
	require.Zero(t, n.steps(t, trigger.RunRetried, ""), "neither the surroundings nor a restart uses a retry")
	n.start(t, "triggerd bots run")
	t.Log(time.Now().Format(time.TimeOnly), "the runner is back after a power cut")
	n.awaitSteps(t, trigger.RunRetried, "", 1)
}

func (n *night) checkTheMorning(t *testing.T) {
	t.Helper()
	for _, i := range n.issues {
		n.Await(t, i.Name()+" in review", func() bool { return slices.Equal(i.State(t).Labels, []string{"status/Review"}) })
		require.Len(t, n.Launches(t, i.card), 1, "one label starts one launch")
	}
	pulls := n.pullRequests(t)
	require.Len(t, pulls, nightCards)
	n.shell(t, "git clone -q --bare "+n.repo.Page()+".git ~/morning")
	finished := make(map[string]int)
	for _, pull := range pulls {
		git := func(format string) string {
			return strings.TrimSpace(n.shell(t, "git -C ~/morning "+fmt.Sprintf(format, pull.Head.Label)))
		}
		require.Contains(t, pull.Body, "`npm test` passed on "+git("rev-parse %s"))
		require.Equal(t, "module.exports = require('twice')(21)", git("show %s:src/answer.js"))
		require.Equal(t, "restored", git("show %s:stash.txt"))
		require.Equal(t, n.Home+"/.nvm/versions/node/v22/bin/node", git("show %s:node.txt"))
		finished[git("show %s:agent.txt")]++
	}
	require.Len(t, finished, len(programs))
	launch := n.awaitLaunch(t, n.rejected.card, "the failure", func(e api.Effect) bool { return e.State == trigger.StateFailed })
	require.Contains(t, launch.Run.FullText(), blockedText)
	t.Logf("finished by %v, with %d deferrals and %d retries", finished, n.steps(t, trigger.RunDeferred, ""), n.steps(t, trigger.RunRetried, ""))
}
