package cli

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/listener"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/testing/clitest"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/pipenet"
	"github.com/triggerd/triggerd/internal/testing/slacktest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/server"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const triagePage = "docs/triage.md"

// The tutorial runs as printed, and each command prints what the page shows. Writes to GitHub are paced, so the
// test runs in virtual time.
func TestTriageTutorial(t *testing.T) {
	page := manual.Read(t, triagePage)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2027, time.March, 3, 14, 0, 0, 0, time.UTC))) // a Wednesday
		hub := githubtest.InProcess(t, nil)
		hub.URL = "https://github.com"
		repo := hub.Repo("octo/hello")
		repo.Grant("robot", "write")
		repo.Grant("mona", "maintain")
		backlog := repo.Fill(90, triageIssue)
		original := labelsOf(backlog)
		t.Setenv("GH_HOST", "")
		t.Setenv("GH_TOKEN", "")
		t.Setenv("GITHUB_TOKEN", hub.NewToken("robot", "metadata:read", "issues:write"))
		r := newTriageReader(t, page, hub)

		r.enter("github connect")
		r.skip("connect gitea")
		r.enter("apply triage.yaml --dry-run")
		r.enter("apply triage.yaml")
		time.Sleep(time.Minute)
		require.Zero(t, r.writes.Load(), "nothing is written until a rule fires")

		crash := repo.Open("stranger", githubtest.IssueSpec{Title: "Crash on start"})
		time.Sleep(25 * time.Second)
		require.Equal(t, []string{"bug"}, crash.Labels())
		r.enter("triggers log crashes")

		r.enter("triggers run unsorted")
		began := time.Now()
		for !strings.Contains(command(t, "status").out, " 35 of ") { // the next paced write is then seconds away
			require.Less(t, time.Since(began), time.Minute+15*time.Second)
			time.Sleep(time.Second)
		}
		require.Greater(t, time.Since(began), time.Minute-15*time.Second)
		r.enter("status")
		beforePause := needingTriage(backlog)
		require.True(t, slices.ContainsFunc(beforePause, isAssigned), "the reader sees the mistake")

		r.enter("triggers pause unsorted")
		time.Sleep(3 * time.Minute)
		changed := needingTriage(backlog)
		require.LessOrEqual(t, len(changed), len(beforePause)+10)
		writes := r.writes.Load()
		time.Sleep(5 * time.Minute)
		plan := r.enter("triggers undo unsorted --since 1h --dry-run")
		require.Equal(t, writes, r.writes.Load(), "the writes have stopped")
		require.Equal(t, len(changed), strings.Count(plan, "remove the label needs-triage"))

		r.enter("triggers undo unsorted --since 1h --yes")
		time.Sleep(5 * time.Second) // the tail has yet to queue the writes
		require.Contains(t, command(t, "status").out, "left to write")
		time.Sleep(10 * time.Minute)
		require.NotContains(t, command(t, "status").out, "left to write")
		require.Equal(t, original, labelsOf(backlog))
		require.Equal(t, []string{"bug"}, crash.Labels(), "the other trigger's change stays")

		r.correctPolicy()
		r.enter("apply triage.yaml")
		r.enter("triggers resume unsorted")
		time.Sleep(15 * time.Minute)
		require.Len(t, needingTriage(backlog), 48)
		require.False(t, slices.ContainsFunc(needingTriage(backlog), isAssigned))

		r.enter("triggers delete")
		requests := hub.Count("")
		time.Sleep(time.Minute)
		require.Equal(t, requests, hub.Count(""), "triggerd has disconnected")
		require.Empty(t, r.blocks)
	})
}

// triageIssue describes the tutorial's repository: every fifth issue has a label, and every third an assignee.
func triageIssue(i int) githubtest.IssueSpec {
	spec := githubtest.IssueSpec{By: "stranger"}
	if i%5 == 4 {
		spec.Labels = []string{"enhancement"}
	}
	if i%3 == 2 {
		spec.Assignees = []string{"mona"}
	}
	return spec
}

func isAssigned(issue *githubtest.Issue) bool { return len(issue.Assignees()) > 0 }

func labelsOf(issues []*githubtest.Issue) (labels [][]string) {
	for _, issue := range issues {
		labels = append(labels, issue.Labels())
	}
	return labels
}

func needingTriage(issues []*githubtest.Issue) []*githubtest.Issue {
	return slices.DeleteFunc(slices.Clone(issues), func(issue *githubtest.Issue) bool {
		return !slices.Contains(issue.Labels(), "needs-triage")
	})
}

func TestTriageTutorial_ConnectingGiteaWritesNothing(t *testing.T) {
	page := manual.Read(t, triagePage)
	connect := manual.Example(t, triagePage, "connect gitea")
	synctest.Test(t, func(t *testing.T) {
		gitea := giteatest.InProcess(t)
		repo := gitea.Repo(t)
		repo.Open(t, giteatest.Outsider, "Fix the login")
		t.Setenv("GITEA_TOKEN", gitea.Token(t, giteatest.Robot, "write:issue", "read:repository", "read:organization"))
		r := newTriageReader(t, page, gitea)

		r.run(strings.Replace(connect, "octo/hello", repo.Name, 1))
		time.Sleep(time.Minute)
		require.Contains(t, r.run("triggerd cards ls"), "Fix the login")
		require.Zero(t, r.writes.Load())
	})
}

// triageReader enters the tutorial's commands, after the start of the server.
type triageReader struct {
	t      *testing.T
	page   manual.Page
	blocks []manual.Block // those that are left
	// tracker gets the server's requests, and writes counts those that change something.
	tracker http.RoundTripper
	writes  atomic.Int64
}

// newTriageReader starts a server without a socket. It changes the process's variables, directory and default
// transport, so its test can't be parallel.
func newTriageReader(t *testing.T, page manual.Page, tracker http.RoundTripper) *triageReader {
	t.Helper()
	start := page.Section(t, "Start the server")
	r := &triageReader{t: t, page: page, tracker: tracker}
	r.blocks = slices.DeleteFunc(slices.Clone(page.Blocks), func(b manual.Block) bool { return strings.Contains(start, b.Text) })

	timing := server.TimingDefault()
	timing.GitHubPoll = poll.FastDefault
	store := boardmem.New()
	replica, err := server.New(server.Params{
		Store: store, Sealer: clitest.NewSealer(t), Launcher: new(slacktest.Channel), Trackers: r, Timing: timing,
		Listen: "127.0.0.1:8080", Name: "tutorial", Logger: zerolog.New(t.Output()).Level(zerolog.ErrorLevel),
	})
	require.NoError(t, err)
	socket, transport := pipenet.Listen(t)
	require.NoError(t, replica.Start(listener.With(t.Context(), socket)))
	t.Cleanup(replica.Stop)
	_, token, err := api.TokenCreate(t.Context(), store, api.TokenParams{Name: "local", Role: trigger.RoleAdmin})
	require.NoError(t, err)

	sockets := http.DefaultTransport
	http.DefaultTransport = transport // which each command clones
	t.Cleanup(func() { http.DefaultTransport = sockets })
	t.Setenv("TRIGGERD_SERVER", "http://127.0.0.1:8080")
	t.Setenv("TRIGGERD_TOKEN", token)
	t.Chdir(t.TempDir())
	return r
}

// RoundTrip implements http.RoundTripper. The server's GraphQL requests are queries, unless a board is a project.
func (r *triageReader) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := r.tracker.RoundTrip(request)
	isWrite := request.Method != http.MethodGet && request.URL.Path != "/graphql"
	if isWrite && err == nil && response.StatusCode < http.StatusBadRequest {
		r.writes.Add(1)
	}
	return response, err
}

// skip saves the files before the next block of commands, and returns that block, which must start as given.
func (r *triageReader) skip(start string) string {
	r.t.Helper()
	for r.blocks[0].Title != "" {
		require.NoError(r.t, os.MkdirAll(filepath.Dir(r.blocks[0].Title), 0o700))
		require.NoError(r.t, os.WriteFile(r.blocks[0].Title, []byte(r.blocks[0].Text), 0o600))
		r.blocks = r.blocks[1:]
	}
	commands := r.blocks[0].Text
	r.blocks = r.blocks[1:]
	require.True(r.t, strings.HasPrefix(commands, "triggerd "+start), "the next block is not %q:\n%s", start, commands)
	return commands
}

// enter runs the next block of commands, and compares their output with the text block after it, if there is one.
func (r *triageReader) enter(start string) string {
	r.t.Helper()
	printed := r.run(r.skip(start))
	if len(r.blocks) > 0 && r.blocks[0].Language == "text" {
		require.Regexp(r.t, shortenedPattern(r.blocks[0].Text), varying.ReplaceAllString(printed, "X"), "the output of %s", start)
		r.blocks = r.blocks[1:]
	}
	return printed
}

// varying matches what differs between runs: times, and the order in which a sweep takes the issues.
var varying = regexp.MustCompile(`\d+ m?s ago|T[\d:.]+Z|\d\d:\d\d:\d\d UTC|#\d+ +remove`)

// shortenedPattern matches the whole output that a page shows. … stands for lines, or for the end of a line.
func shortenedPattern(shown string) string {
	pattern := regexp.QuoteMeta(varying.ReplaceAllString(shown, "X"))
	return "^" + strings.NewReplacer(" …\n", ` .+\n`, "…\n", `(.*\n)+`).Replace(pattern) + "$"
}

// run runs one command for each line, and returns what a terminal would show.
func (r *triageReader) run(commands string) string {
	r.t.Helper()
	screen := newOutput()
	for line := range strings.Lines(commands) {
		line, file, redirects := strings.Cut(line, " > ")
		out := screen
		if redirects {
			out = newOutput()
		}
		code := runContext(r.t.Context(), words(line)[1:], output.Streams{Out: out, Err: screen})
		require.Zero(r.t, code, "%s%s", line, screen)
		if redirects {
			require.NoError(r.t, os.WriteFile(strings.TrimSpace(file), []byte(out.String()), 0o600))
		}
	}
	return screen.String()
}

// correctPolicy replaces the last condition in the reader's file with the one in the page's text.
func (r *triageReader) correctPolicy() {
	r.t.Helper()
	i := slices.IndexFunc(r.page.Spans, func(span string) bool { return strings.HasPrefix(span, "when: ") })
	require.NotEqual(r.t, -1, i)
	policy, err := os.ReadFile("triage.yaml")
	require.NoError(r.t, err)
	corrected := strings.Replace(string(policy), `when: "!has(card.labels)"`, r.page.Spans[i], 1)
	require.NoError(r.t, os.WriteFile("triage.yaml", []byte(corrected), 0o600))
}
