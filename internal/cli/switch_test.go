package cli

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/manual"
)

const (
	switchPage    = "docs/switch-from-actions.md"
	switchWarning = "Is this still relevant?"
)

// switchSweep is the guide's first night.
var switchSweep = time.Date(2027, time.March, 4, 3, 0, 0, 0, time.UTC)

// The guide runs as printed, in virtual time. Only the week before closing is shortened.
func TestSwitchFromActions(t *testing.T) {
	page := manual.Read(t, switchPage)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(switchSweep.AddDate(0, 0, -70)))
		hub, _ := newSwitchHub(t)
		repo := hub.Repo("octo/hello")
		repo.Grant("robot", "write")
		open := func(title string) *githubtest.Issue { return repo.Open("stranger", githubtest.IssueSpec{Title: title}) }
		quiet := open("Crash on start")
		warnedBefore := open("Dark mode")
		longClosed := open("Wrong total")
		answered := open("Slow search")
		answeredBefore := open("Lost draft")
		pinned := open("Roadmap")
		pinned.Label(githubtest.Me, "pinned")
		longClosed.Close(githubtest.Me)

		time.Sleep(time.Until(switchSweep.AddDate(0, 0, -2)))
		justClosed := open("Typo")
		justClosed.Close(githubtest.Me)
		for _, issue := range []*githubtest.Issue{warnedBefore, answeredBefore} {
			issue.Comment("github-actions[bot]", switchWarning)
			issue.Label("github-actions[bot]", "Stale")
		}
		time.Sleep(time.Hour)
		answeredBefore.Comment("stranger", "Yes.")

		time.Sleep(time.Until(switchSweep.Add(-5 * time.Minute)))
		r := newSwitchReader(t, page, hub, "git@github.com:octo/hello.git")
		r.enter("convert")
		r.enter("github connect")
		r.skip("connect gitea")
		time.Sleep(time.Minute)
		r.enter("plan")
		require.Contains(t, r.enter("cards ls"), "Dark mode")
		require.Zero(t, r.writes.Load(), "the trial writes nothing")

		r.editRules("idle: 7d", "idle: 13m")
		require.NotContains(t, r.enter("apply"), "warning")
		pull := repo.OpenPull("stranger", githubtest.IssueSpec{Title: "Fix a typo", Files: []string{"help/guide.md"}})
		time.Sleep(time.Until(switchSweep.Add(2 * time.Minute)))
		require.Equal(t, []string{"docs"}, pull.Labels())
		require.Equal(t, []string{"Stale"}, answered.Labels())
		require.Regexp(t, `^(<!--.*-->\s*)?Is this still relevant\?`, quiet.Comments()[0].Text)
		require.False(t, warnedBefore.Closed())

		answered.Comment("stranger", "Yes.")
		time.Sleep(14 * time.Minute)
		r.run("triggerd triggers run hello-stale-warn-issues --yes") // the next night
		time.Sleep(time.Minute)
		for issue, want := range map[*githubtest.Issue]itemState{
			quiet:          {closed: true, labels: "Stale", warnings: 1},
			warnedBefore:   {closed: true, labels: "Stale", warnings: 1},
			answered:       {warnings: 1},
			answeredBefore: {warnings: 1},
			pinned:         {labels: "pinned"},
			longClosed:     {closed: true, locked: true},
			justClosed:     {closed: true},
		} {
			require.Equal(t, want, stateOnHub(issue), issue.Title())
		}
		require.Equal(t, "not_planned", quiet.StateReason())

		r.enter("triggers pause")
		time.Sleep(2 * time.Minute)
		require.False(t, quiet.Closed())
		require.False(t, warnedBefore.Closed())
		r.enter("connections delete")
		r.skip("convert --repository")
		require.False(t, slices.ContainsFunc(r.blocks, func(b manual.Block) bool { return b.Language == "sh" }))
	})
}

// Nineteen repositories join the one that has switched.
func TestSwitchFromActions_TwentyRepositories(t *testing.T) {
	page := manual.Read(t, switchPage)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(switchSweep.Add(-2 * time.Minute)))
		hub, _ := newSwitchHub(t)
		names := []string{"octo/hello"}
		for n := range 19 {
			names = append(names, fmt.Sprintf("octo/World-%d", n))
		}
		var quiet []*githubtest.Issue
		for _, name := range names {
			repo := hub.Repo(name)
			repo.Grant("robot", "write")
			quiet = append(quiet, repo.Fill(1, quietSinceLastYear)...)
		}
		r := newSwitchReader(t, page, hub, "git@github.com:octo/hello.git")
		r.enter("convert")
		r.enter("github connect")
		r.follow("apply")

		r.names = strings.NewReplacer(
			"--repository octo/world", "--repository "+strings.Join(names[1:], " --repository "),
			"octo/world", strings.Join(names[1:], " "),
		)
		require.Contains(t, r.follow("convert --repository"), "Wrote 8 triggers for 20 repositories.")
		require.NotRegexp(t, `warning|\+ trigger`, r.follow("apply"))
		time.Sleep(time.Until(switchSweep.Add(4 * time.Minute)))
		for i, issue := range quiet {
			require.Equal(t, itemState{labels: "Stale", warnings: 1}, stateOnHub(issue), names[i])
		}
	})
}

func quietSinceLastYear(int) githubtest.IssueSpec {
	return githubtest.IssueSpec{By: "stranger", UpdatedAt: time.Now().AddDate(-1, 0, 0)}
}

// newSwitchHub returns a stand-in that answers for github.com, and the guide's token for it.
func newSwitchHub(t *testing.T) (hub *githubtest.GitHub, token string) {
	t.Helper()
	hub = githubtest.InProcess(t, nil)
	hub.URL = "https://github.com"
	token = hub.NewToken("robot", "metadata:read", "issues:write", "pull_requests:write")
	pasteToken(t, token)
	return hub, token
}

// pasteToken gives a token to the next `connect`, whatever its tracker is.
func pasteToken(t *testing.T, token string) {
	t.Helper()
	t.Setenv("GH_HOST", "")
	for _, name := range []string{"GH_TOKEN", "GITHUB_TOKEN", "GH_ENTERPRISE_TOKEN", "GITEA_TOKEN"} {
		t.Setenv(name, token)
	}
}

// itemState is what has become of an issue or a pull request.
type itemState struct {
	closed, locked bool
	labels         string
	warnings       int
}

func stateOnHub(issue *githubtest.Issue) itemState {
	state := itemState{closed: issue.Closed(), locked: issue.Locked(), labels: strings.Join(issue.Labels(), " ")}
	for _, comment := range issue.Comments() {
		state.warnings += strings.Count(comment.Text, switchWarning)
	}
	return state
}

// switchReader follows the guide in a clone.
type switchReader struct {
	*triageReader
	// names replaces the guide's names by the reader's own.
	names *strings.Replacer
}

func newSwitchReader(t *testing.T, page manual.Page, tracker http.RoundTripper, origin string) *switchReader {
	t.Helper()
	r := &switchReader{triageReader: newTriageReader(t, page, tracker), names: strings.NewReplacer()}
	require.NoError(t, exec.Command("git", "init").Run())
	require.NoError(t, exec.Command("git", "remote", "add", "origin", origin).Run())
	return r
}

// follow runs the first block of commands that starts as given, with the reader's names.
func (r *switchReader) follow(start string) string {
	r.t.Helper()
	i := slices.IndexFunc(r.page.Blocks, func(b manual.Block) bool { return strings.HasPrefix(b.Text, "triggerd "+start) })
	require.NotEqual(r.t, -1, i, start)
	return r.run(r.names.Replace(r.page.Blocks[i].Text))
}

// editRules replaces a text in the converted file.
func (r *switchReader) editRules(from, to string) {
	r.t.Helper()
	rules, err := os.ReadFile("housekeeping.yaml")
	require.NoError(r.t, err)
	require.Contains(r.t, string(rules), from)
	require.NoError(r.t, os.WriteFile("housekeeping.yaml", []byte(strings.ReplaceAll(string(rules), from, to)), 0o600))
}
