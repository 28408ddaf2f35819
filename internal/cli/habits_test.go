package cli

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/testing/clitest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// pullServer is a server with the board work, on which a card in ready launches the bot coder.
type pullServer struct {
	*operator
	url, token string
	bot        string
	fetches    int
}

func newPullServer(t *testing.T) *pullServer {
	t.Helper()
	data := filepath.Join(t.TempDir(), "triggerd.db")
	empty, err := boardmem.Open(data)
	require.NoError(t, err)
	require.NoError(t, empty.Close())
	require.Contains(t, command(t, "apply", "--data", data, clitest.WriteTriggers(t, `tenants:
  - id: acme
    boards: [{name: work, columns: [{id: todo}, {id: ready}]}]
    bots: [{name: coder, kind: pull}]
    triggers:
      - {name: fix, on: {board: work, to: ready}, bot: coder, then: {succeeded: {add_labels: [fixed]}}}
      - {name: stale, on: {board: work}, if: {columns: [ready]}, for: 3d, do: {comment: Stale}}
`)).out, "5 created")
	skipBackfill(t, data, "stale")
	key := filepath.Join(t.TempDir(), "key")
	require.NoError(t, os.WriteFile(key, []byte(strings.Repeat("ab", 32)), 0o600))
	p := begin(t, "serve", "--data", data, "--seal-key-file", key, "--listen", "127.0.0.1:0")
	t.Cleanup(func() { p.end(t) })
	p.out.await(t, "admin token")
	p.err.await(t, `"ready"`)
	s := &pullServer{bot: "coder", url: "http://" + find(t, p.err.String(), `"listen":"([^"]+)"`), token: find(t, p.out.String(), `(trg_\S+)`)}
	file := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(file, []byte(s.token), 0o600))
	s.operator = &operator{flags: []string{"--server", s.url, "--token-file", file}}
	return s
}

// skipBackfill marks a new timer as started for all cards. The scheduler would otherwise add events for those
// that a test has created by its next round.
func skipBackfill(t *testing.T, data, name string) {
	t.Helper()
	store, err := boardmem.Open(data)
	require.NoError(t, err)
	sub, err := store.Subscriptions().Get(t.Context(), "acme", name)
	require.NoError(t, err)
	moved, err := store.ScheduleMove(t.Context(), sub, trigger.ScheduleStatus{Backfill: trigger.Backfill{Done: true}})
	require.NoError(t, err)
	require.True(t, moved)
	require.NoError(t, store.Close())
}

// fetch takes the next launch as a runner, and returns its report URL.
func (s *pullServer) fetch(t *testing.T) string {
	t.Helper()
	s.fetches++
	header := map[string]string{"Authorization": "Bearer " + s.token, "Content-Type": "application/json"}
	body := fmt.Appendf(nil, `{"fetch":"fetch-%03d","instance":"laptop","wait":30}`, s.fetches)
	_, launch := ask(t, http.MethodPost, s.url+"/v1/tenants/acme/bots/"+s.bot+"/fetch", body, header)
	reportURL := strings.Replace(find(t, launch, `"report_url":"([^"]+)"`), "localhost", "127.0.0.1", 1)
	sendReport(t, reportURL, trigger.Report{State: trigger.RunGoing})
	return reportURL
}

func sendReport(t *testing.T, reportURL string, r trigger.Report) {
	t.Helper()
	body, err := json.Marshal(r)
	require.NoError(t, err)
	status, response := ask(t, http.MethodPost, reportURL, body, nil)
	require.Equal(t, http.StatusOK, status, response)
}

// expect runs a command line, and checks its exit code and what it prints on either stream.
func (s *pullServer) expect(t *testing.T, line string, code int, pattern string) {
	t.Helper()
	r := s.run(t, words(line)...)
	assert.Equal(t, code, r.code, "%s: %s%s", line, r.out, r.err)
	assert.Regexp(t, pattern, r.out+r.err, line)
}

func TestHabits_FirstGuesses(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := newPullServer(t)
	s.expect(t, "cards create Foo", 0, "card work-1 created in todo")
	s.expect(t, "cards create --title Bar --column ready", 0, "card work-2 created in ready")
	s.expect(t, "issue create -t Baz -b Text -l bug --board work", 0, "card work-3 created in todo")
	s.expect(t, "cards create Foo --title Bar", exit.Usage, "either <title> or --title")
	s.expect(t, "cards create", exit.Usage, "expected <title> or --title\nFor example: triggerd cards create")
	s.expect(t, "cards create Foo --board wrok", exit.Missing, "Did you mean work") //nolint:misspell // a typo on purpose
	s.expect(t, "triggers list", 0, "\nfix ")
	s.expect(t, "trigger list", 0, "\nfix ")
	s.expect(t, "card ls", 0, "work-2 +Bar")
	s.expect(t, "issue list --search baz", 0, "^CARD.*\nwork-3 .*\n$")
	s.expect(t, "board ls", 0, "\nwork ")
	s.expect(t, "cards view work-1", 0, "title +Foo")
	s.expect(t, "cards close work-1", exit.Usage, "Its commands are: ls, show, create, edit, move")
	s.expect(t, "cards move work-1", exit.Usage, "--to")
	s.expect(t, "bots run --bot coder", exit.Usage, "^triggerd: bots run: missing flags")
	s.expect(t, "cards list --json title", exit.Usage, "jq")
	for _, line := range []string{"triggers ls", "cards show work-1", "bots ls", "tenants ls"} {
		assert.JSONEq(t, s.ok(t, words(line+" -o json")...), s.ok(t, words(line+" --json")...), line)
	}

	reportURL := s.fetch(t)
	s.expect(t, "triggers explain work-2 --trigger fix", 0, "^fix ")
	s.expect(t, "triggers explain --card work-2 --trigger fix", 0, "^fix ")
	s.expect(t, "runs show work-2", 0, "^launch +2/fix\n")
	s.expect(t, "runs logs work-2", 0, "2/fix has no output")
	s.expect(t, "runs show work-1", exit.Missing, "work-1 has no launch: `triggerd triggers explain work-1`")
	s.expect(t, "runs show work-99", exit.Missing, "there is no card work-99")
	s.expect(t, "runs show fix", 1, "not a launch id")
	s.expect(t, "launches retry work-2", exit.Missing, "work-2 has no failed launch")
	s.expect(t, "runs answer work-2 Yes", exit.Missing, "work-2 has no open question")
	sendReport(t, reportURL, trigger.Report{State: trigger.RunNeedsInput, Text: "May I?"})
	s.expect(t, "runs answer work-2 Yes", 0, "coder gets your answer")
	sendReport(t, reportURL, trigger.Report{State: trigger.RunFailed, Text: "No luck"})
	s.expect(t, "runs stop work-2", exit.Missing, "work-2 has no run in progress")
	s.expect(t, "launches retry work-2", 0, "^2/fix is pending")
	s.fetch(t)
	s.expect(t, "runs stop work-2", 0, "coder will be asked to stop")

	s.bot = "reviewer"
	s.ok(t, "bots", "create", s.bot, "--kind", "pull")
	s.ok(t, "triggers", "create", "review", "--bot", s.bot, "--command", "/review")
	s.ok(t, "cards", "comment", "work-2", "/review")
	s.fetch(t)
	for _, line := range []string{"runs stop work-2", "runs view work-2"} {
		s.expect(t, line, 1, `several such launches; name one by its id:\n  \d+/review  running\n  2/fix  running\n$`)
	}
	s.expect(t, "triggers rm stale", 0, "trigger stale deleted")
	s.ok(t, "boards", "create", "plan", "--columns", "later")
	s.expect(t, "cards create Foo", exit.Usage, "--board=BOARD, because the tenant has 2 boards")
}

func TestLaunchesLs_ShowsAgentsFirst(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := newPullServer(t)
	s.ok(t, "cards", "create", "Slow", "--column", "ready")
	s.fetch(t)
	s.ok(t, "cards", "create", "Broken", "--column", "ready")
	sendReport(t, s.fetch(t), trigger.Report{State: trigger.RunFailed})
	s.ok(t, "cards", "create", "Queued", "--column", "ready")
	require.Eventually(t, func() bool { return strings.Count(s.ok(t, "launches", "ls", "--all"), "/stale ") == 3 }, wait, 50*time.Millisecond)

	s.expect(t, "launches ls", 0, `^LAUNCH.*\n1/fix .*running.*\n\d+/fix +work-3 .*\n\d+/fix +work-2 +failed.*\n3 left out .* --all lists them.\n$`)
	s.expect(t, "launches ls --limit 1", 0, `^LAUNCH.*\n1/fix .*\nThere may be more`)
	s.expect(t, "launches ls --card work-1", 0, `^LAUNCH.*\n1/fix .*\n1 left out`)
	s.expect(t, "launches ls --card work-99", exit.Missing, "there is no card work-99")
	s.expect(t, "launches ls --state waiting", 0, `^LAUNCH.*\n(\d+/stale .* due at \d\d:\d\d \S+ on \w+ \d+ \w+\n){3}$`)
	first := s.run(t, "launches", "ls", "--limit", "2")
	require.Regexp(t, `^LAUNCH.*\n1/fix .*\n\d+/fix +work-3 .*\n$`, first.out)
	require.Regexp(t, `^LAUNCH.*\n\d+/fix +work-2 .*\n$`, s.ok(t, "launches", "ls", "--after", cursorIn(t, first.err)))

	_, response := ask(t, http.MethodGet, s.url+"/v1/tenants/acme/effects", nil, map[string]string{"Authorization": "Bearer " + s.token})
	var listed, served struct{ Items []struct{ ID string } }
	require.NoError(t, json.Unmarshal([]byte(response), &served))
	require.NoError(t, json.Unmarshal([]byte(s.ok(t, "launches", "ls", "--json")), &listed))
	require.Len(t, listed.Items, 6)
	require.Equal(t, served, listed)

	for line, want := range map[string]string{"runs stop ": "1/fix\nwork-1\n", "launch retry w": "work-2\n", "triggers explain ": "work-1\nwork-2\nwork-3\n"} {
		args := strings.Split(line, " ")
		require.Equal(t, want, command(t, append(append([]string{completeCommand, args[0], args[1]}, s.flags...), args[2])...).out, line)
	}
}

func TestRunsWatch(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := newPullServer(t)
	put := func(reportURL, text string) {
		t.Helper()
		status, response := ask(t, http.MethodPut, reportURL, []byte(text), map[string]string{"Content-Type": "text/plain"})
		require.Less(t, status, 300, response)
	}
	s.ok(t, "cards", "create", "Fix it", "--column", "ready")
	reportURL := s.fetch(t)
	watch := begin(t, append([]string{"runs", "watch", "work-1"}, s.flags...)...)
	put(reportURL, "one\ntw")
	watch.out.await(t, "one\n")
	sendReport(t, reportURL, trigger.Report{State: trigger.RunNeedsInput, Text: "Which\nbranch?"})
	watch.err.await(t, "Which\nbranch?\n\nAnswer: triggerd runs answer 1/fix")
	put(reportURL, "one\ntwo\nthree")
	sendReport(t, reportURL, trigger.Report{State: trigger.RunSucceeded, Text: "Fixed", URL: "https://git.example/pull/7"})
	watch.end(t)
	r := watch.result(t)
	require.Equal(t, result{0, "one\ntwo\nthree\n", r.err}, r)
	require.Contains(t, r.err, "Fixed\nhttps://git.example/pull/7\n")
	require.Equal(t, "one\ntwo\nthree", s.ok(t, "runs", "logs", "work-1"))

	s.ok(t, "launches", "rerun", "work-1")
	sendReport(t, s.fetch(t), trigger.Report{State: trigger.RunFailed, Text: "No luck"})
	s.expect(t, "runs watch 1/fix", 1, "No luck")
	s.expect(t, "runs watch 1/fix --json", 1, `"state": "failed"`)
}

// Not parallel: the environment names the browser.
func TestViewWeb(t *testing.T) {
	t.Setenv("BROWSER", filepath.Join(t.TempDir(), "missing"))
	s := newPullServer(t)
	s.ok(t, "cards", "create", "Fix it", "--column", "ready")
	s.fetch(t)
	s.expect(t, "runs view work-1 --web", 0, "^"+s.url+"/w/acme/runs/1,fix\nOpen that address")
	s.expect(t, "cards view work-1 --web", 0, "^"+s.url+"/w/acme/cards/work-1\n")
}
