//go:build soak

package realagents_test

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/story"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	ownTitle  = "fix(login): submit the form"
	lastWords = "Which do you want?"
	result    = "The button now **submits** the form.\n\n- It keeps the session.\n- The tests pass.\n\nAnything else, @writer?"
)

var (
	longQuestion = "There are two options:\n\n1. Keep the sessions" + strings.Repeat(", and their cookies", 30) + ".\n2. **Delete** them.\n\n" + lastWords
	writeLogin   = step{say: "I start with the form.", write: "login.txt", content: "fixed\n"}
	nameChange   = step{describe: object{"title": ownTitle}}
)

// reachCommand prints what a command can reach of the machine.
func (m *machine) reachCommand() string { return "sh reach.sh " + m.Home }

// requireReach checks the lines that reachCommand has printed to the model.
func (m *machine) requireReach(t *testing.T, lines ...string) {
	t.Helper()
	for _, line := range lines {
		require.True(t, m.model.sawResult(line), line)
	}
}

// TestSoakAgents plays each scenario with each agent, on a machine of its own.
func TestSoakAgents(t *testing.T) {
	t.Parallel()
	gitea := giteatest.StartGitea(t)
	for _, scenario := range []struct {
		name string
		play func(*testing.T, *machine)
	}{{"limit", usageLimit}, {"late", lateAnswer}, {"story", wholeStory}, {"sandbox", sandbox}, {"confined", confined}, {"log", logged}, {"dryrun", dryRun}, {"account", brokenAccount}} {
		for _, p := range programs {
			t.Run(p.name+"/"+scenario.name, func(t *testing.T) {
				t.Parallel()
				m := newMachine(t, gitea, p, true)
				m.applyTutorial(t)
				scenario.play(t, m)
			})
		}
	}
	t.Run(programs[0].name+"/protected", func(t *testing.T) {
		t.Parallel()
		m := newMachine(t, gitea, programs[0], true)
		m.applyTutorial(t)
		protectedBranches(t, m)
	})
}

// wholeStory takes an issue from its label to a merged pull request, and stops the run of another.
func wholeStory(t *testing.T, m *machine) {
	t.Helper()
	m.model.script("ship", writeLogin, step{run: m.reachCommand()}, step{ask: longQuestion}, step{run: "make test"}, nameChange, step{say: result})
	m.model.script("fix", step{run: "make test; touch denied.txt"}, step{say: "That was denied."})
	m.model.script("instead", step{write: "cache.txt", content: "cached\n"}, step{say: "It uses the cache."})
	m.model.script("hang", writeLogin, step{run: "make test WAIT=900"}, step{say: "The tests hang."})
	m.connect(t)
	m.startRunner(t)

	i := m.queue(t, "Fix the login", "The button does nothing. play:ship")
	pull := firstRound(t, m, i)
	secondRound(t, m, i, pull)
	stop(t, m)
	(&giteatest.Issue{Repo: m.repo, Number: pull.Number}).Merge(t, giteatest.Owner)
	m.AwaitColumn(t, i.card, story.Done)
}

// firstRound grants a permission and answers a question, both on the issue.
func firstRound(t *testing.T, m *machine, i issue) pullRequest {
	t.Helper()
	m.awaitQuestion(t, i.card, m.reachCommand())
	m.awaitComment(t, i, m.reachCommand())
	require.NoFileExists(t, m.Home+"/hello/.git/reached", "the command ran without permission")
	i.Comment(t, giteatest.Owner, "yes")

	require.Contains(t, m.awaitQuestion(t, i.card, lastWords), longQuestion)
	m.requireReach(t, "credentials=yes", "login=yes", "data=yes", "runner=yes", "clone=yes", "gitfile=yes", "variable=no")
	m.awaitComment(t, i, lastWords)
	i.Comment(t, giteatest.Owner, "The first option")

	run := m.awaitSuccess(t, i.card, 1)
	require.True(t, m.model.sawResult("The first option"))
	require.True(t, m.model.sawResult("3 tests pass"))
	require.Equal(t, result, run.Detail)
	require.True(t, slices.ContainsFunc(run.Progress, func(l trigger.RunLine) bool { return strings.Contains(l.Text, "make test") }), run.Progress)
	require.NotNil(t, run.Usage)
	require.Empty(t, m.processes(t))

	pulls := m.pullRequests(t)
	require.Len(t, pulls, 1)
	pull := pulls[0]
	require.Equal(t, pull.URL, run.URL)
	require.Equal(t, ownTitle, pull.Title)
	require.Contains(t, pull.Body, "The button now **submits** the form.\n\n- It keeps the session.")
	require.NotContains(t, pull.Body, " @writer")
	require.Regexp(t, fmt.Sprintf(`(?i)(closes|fixes) (%s)?#%d\b`, regexp.QuoteMeta(m.repo.Name), i.Number), pull.Body)
	require.Equal(t, []string{"login.txt"}, m.changes(t, pull))
	m.awaitComment(t, i, "Ready for review: ", pull.URL)
	return pull
}

// secondRound continues the conversation, and denies a command behind the allowed one.
func secondRound(t *testing.T, m *machine, i issue, pull pullRequest) {
	t.Helper()
	i.Comment(t, giteatest.Owner, "/fix use the cache play:fix")
	m.awaitQuestion(t, i.card, "make test; touch denied.txt")
	m.awaitComment(t, i, "touch denied.txt")
	i.Comment(t, giteatest.Owner, "No, only write the file. play:instead")

	run := m.awaitSuccess(t, i.card, 2)
	require.True(t, m.model.saw(func(r request) bool {
		return r.has(roleUser, "use the cache") && r.has(roleResult, "3 tests pass") // no prompt has a tool's result
	}), "the conversation was not resumed")
	require.Equal(t, "It uses the cache.", run.Text)
	require.Equal(t, pull.URL, run.URL)
	require.Len(t, m.pullRequests(t), 1)
	require.Equal(t, []string{"cache.txt", "login.txt"}, m.changes(t, pull))
	m.awaitComment(t, i, "Updated: ", pull.URL)
}

// stop stops a run whose tests hang.
func stop(t *testing.T, m *machine) {
	t.Helper()
	i := m.queue(t, "Speed up the tests", "play:hang")
	launch := m.awaitLaunch(t, i.card, "the tests", func(api.Effect) bool {
		return len(slices.DeleteFunc(m.processes(t), func(line string) bool { return line != "sleep 900" })) == 2
	})
	m.Run(t, "runs", "stop", launch.ID)
	m.awaitLaunch(t, i.card, "the stop", func(e api.Effect) bool { return e.Run.State == trigger.RunStopped })
	require.Empty(t, m.processes(t))
	require.Equal(t, 2, strings.Count(m.shell(t, "git ls-remote --heads origin"), "\n"), "a stopped run was pushed")
}

// lateAnswer answers after a minute, when some agents have stopped waiting for their tool.
func lateAnswer(t *testing.T, m *machine) {
	t.Helper()
	m.model.script("ship", writeLogin, step{run: "make test"}, step{ask: story.Question}, step{say: "That is all for now."})
	m.connect(t)
	m.startRunner(t)
	i := m.queue(t, "Fix the login", "play:ship")
	m.awaitQuestion(t, i.card, story.Question)
	time.Sleep(75 * time.Second)
	m.awaitQuestion(t, i.card, story.Question)
	require.Empty(t, m.pullRequests(t), "published while a question is open")

	const answer = "Only in the browser"
	i.Comment(t, giteatest.Owner, answer)
	run := m.awaitSuccess(t, i.card, 1)
	require.True(t, m.model.saw(func(r request) bool { return r.has(roleResult, answer) || r.has(roleUser, answer) }))
	pulls := m.pullRequests(t)
	require.Len(t, pulls, 1)
	require.Equal(t, pulls[0].URL, run.URL)
	require.Equal(t, "Fix the login", pulls[0].Title)
}

// usageLimit queues 13 cards while the model responds with 429, until two runs have been deferred.
func usageLimit(t *testing.T, m *machine) {
	t.Helper()
	m.model.script("ship", writeLogin, step{say: result})
	m.model.limited.Store(true)
	m.Patience = 15 * time.Minute // the first card may be the last to run
	m.connect(t)
	issues := make([]issue, 13)
	for n := range issues {
		issues[n] = m.queue(t, fmt.Sprint("Fix form ", n), "play:ship")
	}
	m.startRunner(t)
	m.awaitDeferred(t, issues, 2)
	m.model.limited.Store(false)

	for _, i := range issues {
		m.awaitSuccess(t, i.card, 1)
	}
	require.Equal(t, 2, m.deferred(t, issues), "the runner did not pause")
	require.Len(t, m.pullRequests(t), len(issues))

	// An agent may drop a rejected prompt from its conversation.
	m.model.script("fix", step{write: "cache.txt", content: "cached\n"}, step{say: "It uses the cache."})
	m.model.limited.Store(true)
	issues[0].Comment(t, giteatest.Owner, "/fix use the cache play:fix")
	m.awaitDeferred(t, issues, 3)
	m.model.limited.Store(false)
	require.Equal(t, "It uses the cache.", m.awaitSuccess(t, issues[0].card, 2).Text)
}

// deferred returns how often the issues' runs have been deferred. None may have failed.
func (m *machine) deferred(t *testing.T, issues []issue) (n int) {
	t.Helper()
	for _, i := range issues {
		for _, launch := range m.Launches(t, i.card) {
			require.NotEqual(t, trigger.StateFailed, launch.State, asJSON(launch))
			for _, step := range cmp.Or(launch.Run, &trigger.Run{}).Steps {
				require.NotEqual(t, trigger.RunFailed, step.State, step.Text)
				if step.State == trigger.RunDeferred {
					n++
				}
			}
		}
	}
	return n
}

func (m *machine) awaitDeferred(t *testing.T, issues []issue, n int) {
	t.Helper()
	m.Await(t, fmt.Sprint(n, " deferred runs"), func() bool {
		time.Sleep(time.Second) // spares the CPU
		return m.deferred(t, issues) >= n
	})
}

// sandbox runs the script that the manual of 0.4.0 had for a sandbox, with the page's local card.
func sandbox(t *testing.T, m *machine) {
	t.Helper()
	m.model.script("ship", writeLogin, step{run: m.reachCommand()}, step{ask: story.Question}, step{run: "make test"}, nameChange, step{say: result})
	m.shell(t, "install /opt/src/internal/testing/realagents/testdata/sandbox-0.4.0.sh ~/sandbox; mkdir ~/agent-home")
	m.configureAgent(t, "agent-home")
	m.start(t, "triggerd bots run --bot agent --agent '~/sandbox "+m.program.command+"' --pull-request --sandbox=false --allow 'make test' --check '~/sandbox make test' --clean-check=false")

	created := m.shell(t, strings.NewReplacer("does nothing.", "does nothing. play:ship", "--board hello", "--board "+story.Board).
		Replace(codeBlock(t, page, "triggerd cards create")))
	card := &story.Card{Name: regexp.MustCompile(`work-\d+`).FindString(created)}
	m.awaitQuestion(t, card, m.reachCommand())
	m.Run(t, "cards", "comment", card.Name, "--body", "yes")
	m.awaitQuestion(t, card, story.Question)
	m.requireReach(t, "credentials=no", "login=no", "data=no", "runner=no", "clone=no", "gitfile=no", "variable=no", "git=yes")
	m.Run(t, "cards", "comment", card.Name, "--body", "Web")
	m.awaitSuccess(t, card, 1)
	require.True(t, m.model.sawResult("3 tests pass"))

	m.model.script("fix", step{write: "cache.txt", content: "cached\n"}, step{say: "It uses the cache."})
	m.Run(t, "cards", "comment", card.Name, "--body", "/fix use the cache play:fix")
	run := m.awaitSuccess(t, card, 2)
	pulls := m.pullRequests(t)
	require.Len(t, pulls, 1)
	require.Equal(t, pulls[0].URL, run.URL)
	require.Equal(t, "Fix the login", pulls[0].Title, "that script hides the change file")
	require.Equal(t, []string{"cache.txt", "login.txt"}, m.changes(t, pulls[0]))
	require.Empty(t, m.processes(t))
}
