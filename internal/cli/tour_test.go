package cli

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

// tutorialPrelude defines `expect COMMAND PATTERN`, which repeats a command until its output matches. Runs of
// white space in the output count as one space.
var tutorialPrelude = `
trap 'kill $(jobs -p) 2>/dev/null || true; wait' EXIT
expect() {
	local deadline=$((SECONDS + ` + fmt.Sprint(wait.Seconds()) + `)) output
	until output=$(eval "$1") && [[ $(tr -s ' \n' ' ' <<<"$output") =~ $2 ]]; do
		if ((SECONDS > deadline)); then
			printf 'no match for %s in:\n%s\n' "$2" "$output"
			return 1
		fi
		sleep 0.1
	done
}
`

// readerShell is the reader's second terminal, set up for a new server with the tenant home.
type readerShell struct {
	dir, server, token string
	env                []string
	// earlierCards is the number of cards that the reader has beyond those that the page's output assumes.
	earlierCards int
}

func newReaderShell(t *testing.T, serveFlags ...string) *readerShell {
	t.Helper()
	sh := startReaderShell(t, append(serveFlags, "--bot-networks", "127.0.0.0/8")...)
	sh.post(t, "/v1/tenants", `{"id":"home","name":"Home"}`)
	return sh
}

// startReaderShell is newReaderShell without the tenant, and without access to private networks.
func startReaderShell(t *testing.T, serveFlags ...string) *readerShell {
	t.Helper()
	sh := &readerShell{dir: t.TempDir()}
	self, err := os.Executable()
	require.NoError(t, err)
	require.NoError(t, os.Symlink(self, filepath.Join(sh.dir, program)))
	sh.write(t, "key", strings.Repeat("ab", 32))
	server := begin(t, append([]string{
		"serve", "--in-memory", "--listen", "127.0.0.1:0", "--seal-key-file", filepath.Join(sh.dir, "key"),
	}, serveFlags...)...)
	t.Cleanup(func() {
		server.end(t)
		require.Zero(t, server.code)
	})
	server.out.await(t, "trg_")
	server.err.await(t, `"listen":"`)
	sh.server = "http://" + regexp.MustCompile(`"listen":"([^"]+)"`).FindStringSubmatch(server.err.String())[1]
	sh.token = regexp.MustCompile(`trg_\S+`).FindString(server.out.String())
	sh.env = []string{
		"GORACE=atexit_sleep_ms=0", "PATH=" + sh.dir + ":" + os.Getenv("PATH"), "HOME=" + sh.dir,
		"TRIGGERD_SERVER=" + sh.server, "TRIGGERD_TOKEN=" + sh.token, "TRIGGERD_TENANT=home",
	}
	return sh
}

func (sh *readerShell) post(t *testing.T, path, body string) {
	t.Helper()
	status, response := ask(t, http.MethodPost, sh.server+path, []byte(body),
		map[string]string{"Authorization": "Bearer " + sh.token, "Content-Type": "application/json"})
	require.Less(t, status, 300, response)
}

func (sh *readerShell) write(t *testing.T, name, text string) {
	t.Helper()
	file := filepath.Join(sh.dir, name)
	require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o700))
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
}

// script turns a page's tutorial into a shell script. A block with a title is saved as that file, and a text block
// is the output that the preceding command must produce.
func (sh *readerShell) script(t *testing.T, page string) string {
	t.Helper()
	var steps []string
	results := 0
	for _, block := range manual.Read(t, page).Blocks {
		switch {
		case !block.Tutorial:
		case block.Title != "":
			sh.write(t, block.Title, block.Text)
		case block.Language == "sh":
			steps = append(steps, block.Text)
		default:
			require.Equal(t, "text", block.Language, "%s: a tutorial's block is a file, commands or output", page)
			last := len(steps) - 1
			steps[last] = expect(steps[last], outputPattern(sh.renumberCards(block.Text)))
			results++
		}
	}
	require.NotZero(t, results, "%s: the tutorial states no result", page)
	return strings.Join(steps, "")
}

// renumberCards returns a page's output with the names that the reader's cards have.
func (sh *readerShell) renumberCards(output string) string {
	return regexp.MustCompile(`work-\d+`).ReplaceAllStringFunc(output, func(name string) string {
		number, _ := strconv.Atoi(strings.TrimPrefix(name, "work-"))
		return "work-" + strconv.Itoa(number+sh.earlierCards)
	})
}

func expect(command, pattern string) string {
	quote := func(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }
	return fmt.Sprintf("expect %s %s\n", quote(command), quote(pattern))
}

// outputPattern matches output as a page shows it, with any event number and relative time.
func outputPattern(output string) string {
	pattern := regexp.QuoteMeta(strings.Join(strings.Fields(output), " "))
	pattern = regexp.MustCompile(` \d+/`).ReplaceAllString(pattern, ` [0-9]+/`)
	return strings.ReplaceAll(pattern, "2 s ago", "([0-9]+ [a-z]+ ago|(just )?now)")
}

// start starts a script, and returns its output and a function that waits for it to succeed.
func (sh *readerShell) start(t *testing.T, script string) (*capture, func()) {
	t.Helper()
	tier.Needs(t, "bash")
	out := newOutput()
	cmd := exec.CommandContext(t.Context(), "bash", "-euo", "pipefail", "-c", tutorialPrelude+script)
	cmd.Dir = sh.dir
	cmd.Env = sh.env
	cmd.Stdout = out
	cmd.Stderr = out
	cmd.WaitDelay = wait
	require.NoError(t, cmd.Start())
	return out, func() {
		t.Helper()
		require.NoError(t, cmd.Wait(), out.String())
	}
}

func (sh *readerShell) run(t *testing.T, script string) {
	t.Helper()
	_, finish := sh.start(t, script)
	finish()
}

// TestTour runs each page's tutorial to the result that the page states.
func TestTour(t *testing.T) {
	tier.Needs(t, "bash, curl, openssl and Python")
	t.Parallel()
	tutorials := map[string]func(t *testing.T, page string){
		"docs/getting-started.md":    tourGettingStarted,
		"docs/bots.md":               tourLocalBoard,
		"docs/triggers.md":           nil, // continues bots.md
		"docs/github.md":             tourGitHub,
		"docs/dev/sample-webhook.md": tourWebhook,
	}
	for _, page := range manual.Pages(t) {
		_, known := tutorials[page.Path]
		require.Equal(t, known, strings.Contains(page.Text, "\n<!-- tutorial -->\n"), page.Path)
	}
	tutorials["docs/reference/api.md"] = tourAPI
	tutorials["docs/recipes.md"] = tourSlack // TestRecipes in pkg/server runs the others
	for page, tour := range tutorials {
		if tour == nil {
			continue
		}
		t.Run(page, func(t *testing.T) {
			t.Parallel()
			tour(t, page)
		})
	}
}

func tourLocalBoard(t *testing.T, page string) {
	t.Helper()
	sh := newReaderShell(t)
	sh.post(t, "/v1/tenants/home/practice", "") // as the sign-in link does
	sh.post(t, "/v1/tenants/home/example", "")  // as the button "Add an example" does
	sh.earlierCards = 5
	sh.run(t, sh.script(t, page)+sh.script(t, "docs/triggers.md"))
}

func TestGettingStartedNeedsNoYAML(t *testing.T) {
	t.Parallel()
	page := manual.Read(t, "docs/getting-started.md")
	require.NotContains(t, page.Text, "```yaml")
}

// tourGitHub connects the stand-in for GitHub, and adds the label when the reader would.
func tourGitHub(t *testing.T, page string) {
	t.Helper()
	hub := githubtest.New(t)
	repo := hub.Repo("octo/hello")
	repo.Grant("robot", "write")
	repo.Grant("mona", "maintain")
	issue := repo.Fill(1, func(int) githubtest.IssueSpec { return githubtest.IssueSpec{By: "mona"} })[0]
	sh := newReaderShell(t, "--github-every", "1s")
	sh.env = append(sh.env, "GH_ENTERPRISE_TOKEN="+hub.NewToken("robot", "repo"))

	script := strings.Replace(sh.script(t, page), "connect octo/hello", "connect "+hub.URL+"/octo/hello", 1)
	out, finish := sh.start(t, strings.Replace(script, "\nexpect ", "\necho the reader adds the label\nexpect ", 1))
	out.await(t, "the reader adds the label")
	issue.Label("mona", "agent")
	finish()
	require.Eventually(t, func() bool { return len(issue.Labels()) == 0 && len(issue.Comments()) == 1 }, wait, 20*time.Millisecond)
}

// tourWebhook runs the example bot on a free port.
func tourWebhook(t *testing.T, page string) {
	t.Helper()
	port := strconv.Itoa(freeport.Port(t))
	sh := newReaderShell(t)
	for _, name := range []string{"docs/examples/bot.py", "docs/examples/triggers.yaml", "internal/provider/githubsync/payloads/issues.opened.json"} {
		text, err := os.ReadFile(filepath.Join(manual.Root(t), name))
		require.NoError(t, err)
		sh.write(t, name, regexp.MustCompile(`\b9000\b`).ReplaceAllString(string(text), port))
	}
	// A reader is slower than Python's start.
	listening := "bot.py &\n" + expect("curl -s -o /dev/null -w '%{http_code}' 127.0.0.1:"+port, "501")
	sh.run(t, strings.NewReplacer("bot.py &\n", listening, "http://127.0.0.1:8080", sh.server).Replace(sh.script(t, page)))
}

// tourAPI runs the calls of the API's introduction against a bot that accepts its launch.
func tourAPI(t *testing.T, page string) {
	t.Helper()
	_, tour, ok := strings.Cut(manual.Read(t, page).Text, "<!-- tour: run by a test -->\n```sh\n")
	require.True(t, ok)
	script, rest, _ := strings.Cut(tour, "```")
	_, rest, _ = strings.Cut(rest, "```sh\n")
	log, _, _ := strings.Cut(rest, "```")
	bot := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(bot.Close)
	newReaderShell(t).run(t, strings.ReplaceAll(script, "http://127.0.0.1:9000", bot.URL)+expect(log, `"outcome":"launched"`))
}

// tourSlack applies the Slack recipe, and holds a launch for approval, which must reach the channel.
func tourSlack(t *testing.T, page string) {
	t.Helper()
	messages := newOutput()
	slack := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		_, _ = fmt.Fprintf(messages, "%s %s\n", r.URL.Path, body)
		_, _ = io.WriteString(w, "ok")
	}))
	t.Cleanup(slack.Close)
	_, recipe, _ := strings.Cut(manual.Read(t, page).Section(t, "Slack"), "```yaml\n")
	recipe, _, _ = strings.Cut(recipe, "```")
	require.Contains(t, recipe, "https://hooks.slack.com/")
	sh := newReaderShell(t)
	sh.write(t, "reader.yaml", readersTenant+"    subscriptions: [{name: ship, on: {board: work, to: ready}, bot: agent, approve: true}]\n")
	sh.write(t, "slack.yaml", strings.ReplaceAll(recipe, "https://hooks.slack.com", slack.URL))
	sh.run(t, `
triggerd apply -f reader.yaml
SLACK_WEBHOOK=T0001/B0001/abcdefghijklmnop triggerd apply -f slack.yaml
triggerd cards create 'Fix the login' --board work --column ready
`)
	messages.await(t, "Fix the login")
	require.Contains(t, messages.String(), "/services/T0001/B0001/abcdefghijklmnop {")
}
