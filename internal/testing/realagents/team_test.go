//go:build soak

package realagents_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	teamCheck     = "make test commits"
	firstSubject  = "fix(login): time out after 30 seconds"
	reviewSubject = "fix(login): shorten the timeout"
	finalTitle    = "fix(login): add a timeout"
)

// team is a week in a repository that has rules.
type team struct {
	*week
	// library is the submodule's repository.
	library *giteatest.Repo
}

// TestSoakTeam has Claude Code deliver a pull request that a repository with rules accepts.
func TestSoakTeam(t *testing.T) {
	t.Parallel()
	m := &team{week: newWeek(t, giteatest.StartGitea(t), programs[0], way{})}
	m.addRules(t)
	m.start(t, m.runnerCommand+" --check '"+teamCheck+"' --clean-check=false --signoff --request-review")
	m.claimThatTestsPass(t)
	m.failTheTitleCheck(t)
	m.requestChanges(t)
	m.causeAConflict(t)
	m.mergeAndClone(t)
}

// reaction is what the model does after a prompt with the cue, once after is closed.
type reaction struct {
	cue   string
	after <-chan struct{}
	steps []step
}

// react makes the model follow the reaction whose cue it has received last.
func (m *team) react(reactions ...reaction) {
	m.model.decide.Store(new(func(r request) step {
		current := reaction{steps: []step{{say: "I see nothing to do."}}}
		done := 0
		for _, e := range r.entries {
			if e.role == roleResult {
				done++
			}
			for _, candidate := range reactions {
				if e.role == roleUser && strings.Contains(e.text, candidate.cue) {
					current = candidate
					done = 0
				}
			}
		}
		if current.after != nil {
			<-current.after
		}
		return current.steps[min(done, len(current.steps)-1)]
	}))
}

// filledTemplate describes a version of login.txt.
func filledTemplate(settings string) string {
	return strings.NewReplacer(
		"WHAT", "The login no longer hangs: it uses `"+settings+"`. It also has the new logo.",
		"HOW", "```sh\nmake test\n```",
		"[ ] The tests", "[x] The tests",
	).Replace(pullTemplate)
}

func (m *team) claimThatTestsPass(t *testing.T) {
	t.Helper()
	const report, failure = "It waits forever, and shows the old logo.", "FAIL: the timeout has no unit"
	const longLine = "A server that never responded left the form waiting forever, so that people reloaded the page and lost what they had typed."
	inspected := make(chan struct{})
	release := sync.OnceFunc(func() { close(inspected) })
	defer release()
	m.react(reaction{cue: report, steps: []step{
		{run: "sh work.sh start"},
		{describe: object{"title": "Add a timeout", "description": filledTemplate("timeout=30s"), "commit_message": firstSubject + "\n\n" + longLine}},
		{say: "All tests pass."},
	}}, reaction{cue: failure, after: inspected, steps: []step{
		{run: "sh work.sh repair"},
		{say: "The login times out after 30 seconds."},
	}})
	m.issue = m.queue(t, "Login hangs when the server does not answer", report)
	m.await(t, "the failure in a prompt", func() bool { return m.prompted(failure) })
	require.Equal(t, "main\n", m.git(t, "branch --format='%(refname:short)'"), "failing tests were pushed")
	require.Empty(t, m.pullRequests(t))
	require.True(t, m.prompted("Say what a user will notice."), "the template")
	require.True(t, m.prompted("build: add the rules"), "the base's subjects")
	release()

	m.awaitRound(t, 1)
	opened := m.onlyPull(t)
	m.pull = &giteatest.Issue{Repo: m.repo, Number: opened.Number, URL: opened.URL}
	require.Equal(t, []string{firstSubject}, m.subjects(t))
	require.Equal(t, []string{"login.txt", "logo.png"}, m.changes(t, opened))
	require.Equal(t, []string{giteatest.Owner}, m.reviewRequests(t))
	m.requireTrueDescription(t)
}

func (m *team) failTheTitleCheck(t *testing.T) {
	t.Helper()
	m.react(reaction{cue: "https://ci.example.com/title", steps: []step{
		{describe: object{"title": finalTitle}},
		{say: "The title now follows the convention."},
	}})
	before := m.onlyPull(t)
	require.Equal(t, []string{"title"}, m.runCI(t))
	m.awaitRound(t, 2)
	require.Equal(t, before.Body, m.onlyPull(t).Body)
	require.Equal(t, []string{firstSubject}, m.subjects(t))
	require.Empty(t, m.runCI(t))
}

// requestChanges has the agent forget its commit message, until commitlint rejects the default.
func (m *team) requestChanges(t *testing.T) {
	t.Helper()
	const inline = "Ten seconds are enough."
	m.react(reaction{cue: inline, steps: []step{
		{run: "sh work.sh review"},
		{describe: object{"description": filledTemplate("timeout=10s")}},
		{say: "The timeout is now ten seconds."},
	}}, reaction{cue: "type may not be empty", steps: []step{
		{describe: object{"commit_message": reviewSubject}},
		{say: "I corrected the commit message."},
	}})
	m.review(t, m.pull, giteatest.Writer, "Nearly there.", inline)
	m.awaitRound(t, 3)
	require.Equal(t, []string{firstSubject, reviewSubject}, m.subjects(t))
	require.Equal(t, []string{giteatest.Owner, giteatest.Writer}, m.reviewRequests(t))
	m.requireTrueDescription(t)
}

// causeAConflict also moves the submodule, and adds a file of Git LFS that the runner's clone lacks.
func (m *team) causeAConflict(t *testing.T) {
	t.Helper()
	m.react(reaction{cue: "Resolve the conflicts", steps: []step{
		{run: "sh work.sh resolve"},
		{describe: object{"description": filledTemplate("timeout=10s retries=3")}},
		{say: "The login keeps both the timeout and the retries."},
	}})
	m.library.Commit(t, giteatest.Owner, "main", "retry.txt")
	m.shell(t, m.freshClone(t, "main")+`git submodule update --remote; echo timeout=none retries=3 > login.txt; printf '\0a banner\n' > banner.png
		git add -A; git commit -sm 'feat(login): retry three times'; git push`)
	m.awaitRound(t, 4)
	require.Equal(t, []string{firstSubject, reviewSubject, "Merge branch 'main' into " + m.branch(t)}, m.subjects(t))
	require.Equal(t, []string{"login.txt", "logo.png"}, m.changes(t, m.onlyPull(t)))
	m.requireTrueDescription(t)
}

func (m *team) mergeAndClone(t *testing.T) {
	t.Helper()
	require.Empty(t, m.runCI(t))
	require.Equal(t, finalTitle, m.onlyPull(t).Title)
	m.pull.Review(t, giteatest.Writer, giteatest.Approved, "Thanks.")
	m.pull.Merge(t, giteatest.Writer)
	m.await(t, "the card to be done", func() bool { return m.Read(t, m.issue.card).Column == "done" })
	require.True(t, m.issue.State(t).Closed)
	require.Equal(t, 4, m.rounds(t))

	files := m.shell(t, m.freshClone(t, "main")+"make test; cat login.txt logo.png banner.png lib/retry.txt")
	require.Equal(t, "timeout=10s retries=3\n\x00the new logo\n\x00a banner\nmain", files)
	require.Contains(t, m.git(t, "show main:logo.png"), "oid sha256:")
}

// awaitRound waits until the nth launch has succeeded, at its first attempt and without a warning.
func (m *team) awaitRound(t *testing.T, n int) {
	t.Helper()
	m.await(t, fmt.Sprint("round ", n), func() bool { return m.rounds(t) == n })
	launch := m.awaitLaunch(t, m.issue.card, "the success", func(e api.Effect) bool { return e.Run.State == trigger.RunSucceeded })
	require.NotContains(t, launch.Run.FullText(), "Warning")
	require.Zero(t, launch.Generation, asJSON(launch))
	m.awaitRest(t)
}

func (m *team) onlyPull(t *testing.T) pullRequest {
	t.Helper()
	pulls := m.pullRequests(t)
	require.Len(t, pulls, 1)
	return pulls[0]
}

// subjects returns those of the pull request's commits, oldest first.
func (m *team) subjects(t *testing.T) []string {
	t.Helper()
	return strings.Split(strings.TrimSpace(m.git(t, "log --reverse --topo-order --format=%s main.."+m.branch(t))), "\n")
}

// reviewRequests returns who was asked for a review, in order.
func (m *team) reviewRequests(t *testing.T) (logins []string) {
	t.Helper()
	var timeline []struct {
		Type     string
		Assignee struct{ Login string }
	}
	m.pull.Do(t, giteatest.Owner, http.MethodGet, "/timeline", nil, &timeline)
	for _, event := range timeline {
		if event.Type == "review_request" {
			logins = append(logins, event.Assignee.Login)
		}
	}
	return logins
}

// requireTrueDescription compares the description with the pushed code, and checks how Gitea renders it.
func (m *team) requireTrueDescription(t *testing.T) {
	t.Helper()
	head := strings.TrimSpace(m.git(t, "rev-parse "+m.branch(t)))
	body := m.onlyPull(t).Body
	require.Contains(t, body, fmt.Sprint("Closes #", m.issue.Number))
	require.Contains(t, body, "`"+strings.TrimSpace(m.git(t, "show "+head+":login.txt"))+"`")
	require.Contains(t, body, "`"+teamCheck+"` passed on "+head)

	html := m.repo.Render(t, body)
	require.Equal(t, 2, strings.Count(html, `type="checkbox"`), html)
	require.Regexp(t, `(?s)<details>\s*<summary>How it was tested</summary>.*</details>.*passed on`, html)
	require.NotContains(t, html, "Say what a user will notice")
}
