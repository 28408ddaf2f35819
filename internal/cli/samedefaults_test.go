package cli

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/listener"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/testing/clitest"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/pipenet"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/server"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	defaultsServer = "http://127.0.0.1:8080"
	defaultsSecret = "defaults-secret-0123456789abcdef"

	// The board has no terminal column.
	defaultsBase = `
boards: [{name: work, columns: [{id: todo}, {id: done}]}]
bots: [{name: ci, url: "https://ci.example.com/run", secret: {env: BOT_SECRET}}]
`
	defaultsFile = defaultsBase + `
connections:
  - name: github
    provider: github
    repositories: [octo/hello]
    pull_requests: true
    board: work
    columns: {open: todo, closed: done}
    secret: {env: HOOK_SECRET}
    token: {env: GITHUB_TOKEN}
triggers:
  - {name: deploy, on: {board: work, to: done}, bot: ci}
  - {name: fix, on: {board: work, command: fix}, bot: ci}
  - {name: greet, on: {board: work, kinds: [card.created]}, do: {add_labels: [new]}}
`
)

// waysToConfigure each create the connection and the triggers of defaultsFile, with no further field.
var waysToConfigure = map[string]func(*defaultsSite){
	"a file": func(s *defaultsSite) { s.apply(defaultsFile) },
	"flags": func(s *defaultsSite) {
		require.NoError(s.t, os.WriteFile("token", []byte(s.gitHubToken), 0o600))
		s.run("connections create github --repository octo/hello --pull-requests --board work --open todo --closed done --github-token-file token")
		s.createTriggers()
	},
	"connect": func(s *defaultsSite) {
		s.run("github connect octo/hello --pull-requests --board work")
		s.createTriggers()
	},
	"a file after connect": func(s *defaultsSite) {
		s.run("github connect octo/hello --pull-requests --board work")
		s.apply(defaultsFile)
	},
	"the API": func(s *defaultsSite) {
		s.post("hooks", fmt.Sprintf(`{"name":"github","provider":"github","repositories":["octo/hello"],"pull_requests":true,`+
			`"board":"work","columns":{"open":"todo","closed":"done"},"token":%q}`, s.gitHubToken))
		s.post("subscriptions", `{"name":"deploy","on":{"board":"work","to":"done"},"bot":"ci"}`)
		s.post("subscriptions", `{"name":"fix","on":{"board":"work","command":"fix"},"bot":"ci"}`)
		s.post("subscriptions", `{"name":"greet","on":{"board":"work","kinds":["card.created"]},"do":{"add_labels":["new"]}}`)
	},
	"the editor": func(s *defaultsSite) {
		s.submit("/sign-in", "token="+url.QueryEscape(s.token))
		s.submit("/w/home/connect", "how=token&follow=octo/hello&pull_requests=on&board=work&token="+url.QueryEscape(s.gitHubToken))
		s.submit("/w/home/triggers/new", "name=deploy&on.board=work&shaped=enters&event=enters&on.to=done&bot=ci")
		s.submit("/w/home/triggers/new", "name=fix&on.board=work&shaped=command&event=command&on.command=fix&bot=ci")
		s.submit("/w/home/triggers/new", "name=greet&on.board=work&shaped=created&event=created&bot=-add_labels&do.add_labels=new")
	},
}

func TestEveryWayToConfigureHasTheSameDefaults(t *testing.T) {
	tier.Slow(t)
	for name, configure := range waysToConfigure {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newDefaultsSite(t)
				configure(s)
				s.play()
				require.ElementsMatch(t, []string{
					"greet stranger's: applied", "fix stranger's: outsider_ignored", "deploy stranger's: outsider",
					"greet completed: applied", "fix completed: launched", "deploy completed: launched",
					"greet abandoned: applied",
					"greet blocked: applied", "wait blocked: not_planned",
				}, s.results())
			})
		})
	}
}

// play lets people use the repository. Each step is followed by a poll.
func (s *defaultsSite) play() {
	s.run("triggers create wait --board work --label go --wait-for-blockers --bot ci")
	time.Sleep(time.Minute)
	open := func(by, title string) *githubtest.Issue { return s.repo.Open(by, githubtest.IssueSpec{Title: title}) }
	strangers := open("stranger", "stranger's")
	completed := open("mona", "completed")
	abandoned := open("mona", "abandoned")
	blocked := open("mona", "blocked")
	pull := s.repo.OpenPull("mona", githubtest.IssueSpec{Title: "pull request"})
	blocked.BlockBy("mona", abandoned)
	time.Sleep(2 * time.Minute)
	strangers.Comment("stranger", "/fix it")
	completed.Comment("mona", "/fix it")
	blocked.Label("mona", "go")
	time.Sleep(2 * time.Minute)
	strangers.Close("stranger")
	completed.Close("mona")
	abandoned.CloseAs("mona", "not_planned")
	pull.Close("mona")
	time.Sleep(2 * time.Minute)
}

// defaultsSite is a server without a socket, with defaultsBase. It changes the process's variables, directory and
// default transport, so its test can't be parallel.
type defaultsSite struct {
	t                  *testing.T
	store              trigger.Store
	repo               *githubtest.Repo
	browser            *http.Client
	token, gitHubToken string
}

func newDefaultsSite(t *testing.T) *defaultsSite {
	t.Helper()
	hub := githubtest.InProcess(t, nil)
	hub.URL = "https://github.com"
	s := &defaultsSite{t: t, store: boardmem.New(), repo: hub.Repo("octo/hello")}
	s.repo.Grant("robot", "write")
	s.repo.Grant("mona", "maintain")
	s.repo.Grant("stranger", "none")
	s.gitHubToken = hub.NewToken("robot", "metadata:read", "issues:write", "pull_requests:write")

	timing := server.TimingDefault()
	timing.GitHubPoll = poll.FastDefault
	accept := func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) { return trigger.Launched{}, nil }
	replica, err := server.New(server.Params{
		Store: s.store, Sealer: clitest.NewSealer(t), Launcher: servertest.LaunchFunc(accept), Trackers: hub, Timing: timing,
		Listen: "127.0.0.1:8080", Name: "defaults", Logger: zerolog.New(t.Output()).Level(zerolog.ErrorLevel),
	})
	require.NoError(t, err)
	socket, transport := pipenet.Listen(t)
	require.NoError(t, replica.Start(listener.With(t.Context(), socket)))
	t.Cleanup(replica.Stop)
	_, s.token, err = api.TokenCreate(t.Context(), s.store, api.TokenParams{Name: "local", Role: trigger.RoleAdmin})
	require.NoError(t, err)
	jar, err := cookiejar.New(nil)
	require.NoError(t, err)
	s.browser = &http.Client{Jar: jar, Transport: transport}

	sockets := http.DefaultTransport
	http.DefaultTransport = transport // which each command clones
	t.Cleanup(func() { http.DefaultTransport = sockets })
	for name, value := range map[string]string{
		"TRIGGERD_SERVER": defaultsServer, "TRIGGERD_TOKEN": s.token, "GH_HOST": "", "GH_TOKEN": "", "GITHUB_TOKEN": s.gitHubToken,
		"HOOK_SECRET": defaultsSecret, "BOT_SECRET": servertest.BotSecret,
	} {
		t.Setenv(name, value)
	}
	t.Chdir(t.TempDir())
	s.apply(defaultsBase)
	return s
}

func (s *defaultsSite) run(line string) {
	s.t.Helper()
	r := command(s.t, strings.Fields(line)...)
	require.Zero(s.t, r.code, "%s: %s%s", line, r.out, r.err)
}

func (s *defaultsSite) apply(file string) {
	s.t.Helper()
	require.NoError(s.t, os.WriteFile("triggers.yaml", []byte(file), 0o600))
	s.run("apply -f triggers.yaml")
}

func (s *defaultsSite) createTriggers() {
	s.t.Helper()
	s.run("triggers create deploy --board work --to done --bot ci")
	s.run("triggers create fix --board work --command fix --bot ci")
	s.run("triggers create greet --board work --kind card.created --do add_labels=new")
}

func (s *defaultsSite) post(path, body string) {
	s.t.Helper()
	s.send("/v1/tenants/home/"+path, body, http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer " + s.token}})
}

func (s *defaultsSite) submit(path, form string) {
	s.t.Helper()
	s.send(path, form, http.Header{"Content-Type": {"application/x-www-form-urlencoded"}})
}

func (s *defaultsSite) send(path, body string, header http.Header) {
	s.t.Helper()
	request, err := http.NewRequestWithContext(s.t.Context(), http.MethodPost, defaultsServer+path, strings.NewReader(body))
	require.NoError(s.t, err)
	request.Header = header
	response, err := s.browser.Do(request)
	require.NoError(s.t, err)
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	require.NoError(s.t, err)
	require.Less(s.t, response.StatusCode, http.StatusMultipleChoices, "%s: %s", path, text)
}

// results returns the trigger, the card's title and the result of each launch and action.
func (s *defaultsSite) results() (all []string) {
	s.t.Helper()
	rows, err := s.store.EffectList(s.t.Context(), trigger.EffectQuery{TenantID: "home", Limit: 100})
	require.NoError(s.t, err)
	for i := range rows {
		if row := &rows[i]; row.Job().ForBot() || row.Job().IsAction() {
			all = append(all, fmt.Sprintf("%s %s: %s%s", tracker.NameOf(row.SubscriptionID), row.Event.After.Title, row.Reason, row.Outcome))
		}
	}
	return all
}
