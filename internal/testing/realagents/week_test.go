//go:build soak

package realagents_test

import (
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/story"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// workScript does the task that its argument names. Doing one twice changes nothing.
const workScript = `set -e
case $1 in
start) echo fixed > login.txt ;;
lint) echo clean > lint.txt ;;
review) echo fixed, with session > login.txt ;;
resolve) grep -q 'main' login.txt; echo fixed, with session, on main > login.txt ;;
try*) echo "$1" > tries.txt ;;
esac
echo "did $1"
`

// way is how triggerd learns of changes, and whether its processes are killed.
type way struct{ webhooks, kills bool }

func (w way) String() string {
	name := "polling"
	if w.webhooks {
		name = "webhooks"
	}
	if w.kills {
		name += "-kills"
	}
	return name
}

// week is a team's work on one issue.
type week struct {
	*machine
	way
	issue issue
	pull  *giteatest.Issue
	// said counts people's comments on both, and replies the commands among them that triggerd answers.
	said, replies int
	// retryCommits counts the commits for feedback that only the retry of a round received.
	retryCommits int

	runnerCommand string

	random       *rand.Rand
	nextKill     time.Time
	replicaKills int
	// interrupted has the launches during which the runner was killed.
	interrupted map[string]bool
}

func newWeek(t *testing.T, gitea *giteatest.Server, p program, way way) *week {
	t.Helper()
	w := &week{machine: newMachine(t, gitea, p, way.webhooks), way: way, interrupted: make(map[string]bool)}
	w.random = rand.New(rand.NewPCG(random.Seed(t), uint64(len(p.name))))

	token := gitea.Token(t, giteatest.Robot, "write:issue", "read:repository", "read:organization")
	if way.webhooks { // only an owner can create one
		token = gitea.Token(t, giteatest.Owner, giteatest.Scopes...)
	}
	printed := w.shell(t, "GITEA_TOKEN="+token+" triggerd init")
	t.Log(printed)
	require.Contains(t, printed, map[bool]string{true: "sends webhooks to", false: "triggerd polls Gitea"}[way.webhooks])
	if way.kills { // a runner that is killed just before its last report leaves its run silent
		w.Run(t, "bots", "edit", "agent", "--silent-after", "2m")
	}
	// A moved base sends no webhook, and the usual interval is then five minutes.
	w.serveFlags = append(w.serveFlags, "--github-every", "15s")
	w.replica.Stop(t)
	w.serve(t)

	w.runnerCommand = "triggerd bots run --bot agent --agent " + p.name + " --pull-request --sandbox=false --allow 'sh work.sh'"
	return w
}

// task is something that the model does once its prompt has all cues, and after is closed.
type task struct {
	name   string
	cues   []string
	after  <-chan struct{}
	result string
}

// expect makes the model do these tasks, if it is asked to.
func (w *week) expect(tasks ...task) {
	w.model.decide.Store(new(func(r request) step {
		last := step{say: "I see nothing to do."}
		for _, task := range tasks {
			switch {
			case slices.ContainsFunc(task.cues, func(cue string) bool { return !r.has(roleUser, cue) }):
			case r.has(roleResult, "did "+task.name):
				last.say = task.result
			default:
				if task.after != nil {
					<-task.after
				}
				return step{run: "sh work.sh " + task.name}
			}
		}
		return last
	}))
}

func (w *week) prompted(text string) bool {
	return w.model.saw(func(r request) bool { return r.has(roleUser, text) })
}

// await waits for a condition, and meanwhile kills processes at random.
func (w *week) await(t *testing.T, what string, cond func() bool) {
	t.Helper()
	w.Await(t, what, func() bool {
		time.Sleep(200 * time.Millisecond) // spares the CPU
		if w.kills && time.Now().After(w.nextKill) {
			w.kill(t)
			w.nextKill = time.Now().Add(time.Duration(w.random.Int64N(int64(16 * time.Second))))
		}
		return cond()
	})
}

// kill kills the runner, at most once in each launch because retries are limited, or else the replica.
func (w *week) kill(t *testing.T) {
	t.Helper()
	launches := w.Launches(t, w.issue.card)
	if at := slices.IndexFunc(launches, isWorking); at >= 0 && !w.interrupted[launches[at].ID] && w.random.IntN(3) > 0 {
		w.interrupted[launches[at].ID] = true
		require.NoError(t, w.runner.Process.Kill())
		w.start(t, w.runnerCommand)
		return
	}
	if slices.ContainsFunc(w.Claimed(t), isNearItsLastLease) {
		return
	}
	w.replicaKills++
	w.replica.Kill()
	w.serve(t)
}

// isNearItsLastLease reports whether further kills could fail a row, which five lost leases do. On a busy machine, an attempt
// can take longer than the time between two kills.
func isNearItsLastLease(row api.Effect) bool { return row.Attempts >= 3 }

func isWorking(launch api.Effect) bool {
	return launch.Run != nil && launch.Run.State == trigger.RunGoing
}

// rounds returns how many launches of the issue have run.
func (w *week) rounds(t *testing.T) int {
	t.Helper()
	return len(slices.DeleteFunc(w.Launches(t, w.issue.card), func(launch api.Effect) bool { return launch.Run == nil }))
}

// awaitRest waits until every run has succeeded, and the issue is back in Review.
func (w *week) awaitRest(t *testing.T) {
	t.Helper()
	w.await(t, "all runs to succeed", func() bool {
		return !slices.ContainsFunc(w.Launches(t, w.issue.card), func(launch api.Effect) bool {
			return launch.State != trigger.StateDone || launch.Run != nil && launch.Run.State != trigger.RunSucceeded
		})
	})
	w.await(t, "the label of Review", func() bool { return slices.Contains(w.issue.State(t).Labels, "status/"+story.Review) })
}

func (w *week) branch(t *testing.T) string {
	t.Helper()
	branch, _ := w.pull.Head(t)
	return branch
}

// git runs a command in a fresh copy of the server's repository.
func (w *week) git(t *testing.T, args string) string {
	t.Helper()
	return w.shell(t, "cd "+t.TempDir()+"; git clone -q --bare "+w.repo.Page()+".git .; git "+args)
}

// awaitFile waits until the pull request has a file with one line.
func (w *week) awaitFile(t *testing.T, name, line string) {
	t.Helper()
	var seen string
	w.await(t, strconv.Quote(line)+" in "+name, func() bool {
		_, commit := w.pull.Head(t)
		if commit == seen {
			return false
		}
		seen = commit
		return w.git(t, "show "+commit+":"+name+" || true") == line+"\n"
	})
}

func (w *week) say(t *testing.T, on *giteatest.Issue, by, text string) {
	t.Helper()
	on.Comment(t, by, text)
	w.said++
}

// review requests changes, with a comment on the first line of login.txt.
func (w *week) review(t *testing.T, pull *giteatest.Issue, by, text, inline string) {
	t.Helper()
	w.repo.Do(t, by, http.MethodPost, w.repo.Path("pulls/"+strconv.FormatInt(pull.Number, 10)+"/reviews"), giteatest.Object{
		"event": giteatest.RequestChanges, "body": text, "comments": []giteatest.Object{{"path": "login.txt", "new_position": 1, "body": inline}},
	}, nil)
}

// awaitReply waits for a comment that contains all texts.
func (w *week) awaitReply(t *testing.T, on *giteatest.Issue, texts ...string) {
	t.Helper()
	w.await(t, strconv.Quote(strings.Join(texts, " … "))+" on "+on.Name(), func() bool { return hasComment(t, on, texts...) })
	require.False(t, w.prompted(strangersWords))
}
