// Package githubtest is a stand-in for GitHub that remembers what was done, by Go calls and by
// API. It sends webhooks for each change. The test fails if a request, an answer or a webhook is
// not as GitHub's own descriptions want it, or if requests come while the client was told to wait.
//
// People, repositories and labels exist from their first use. The first argument of an action is
// the login of the one who acts: "mona" is a person, "hubot[bot]" a bot.
//
//	gh := githubtest.New(t)
//	issue := gh.Repo("octo/hello").Open("mona", githubtest.IssueSpec{Title: "A bug"})
//	gh.Hook("octo", triggerd+"/v1/tenants/acme/hooks/issues", secret)
//	issue.Label("mona", "ready")
//	gh.Wait() // until triggerd has answered the webhook
//	require.Equal(t, []string{"ready"}, issue.Labels())
//
// Hold, Held and OnDelivery lose, double, delay and reorder webhooks. Down, UseUp, SlowDown,
// LoseAnswer and Intercept make the APIs fail.
package githubtest

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/testing/npm"
)

const (
	// FineToken is a fine-grained token of Me with the documented permissions. Prefer it to Token, whose
	// scope repo allows much more.
	FineToken = "github_pat_0123456789abcdefghijABCDEFGHIJ012345" //nolint:gosec // made up
	// Token is a classic token of Me with the documented scopes.
	Token = "ghp_0123456789abcdefghijABCDEFGHIJ012345"
	// Me is the login of the person to whom Token belongs.
	Me = "octocat"
)

// object is a JSON object.
type object = map[string]any

// GitHub is a stand-in for GitHub. It is safe for concurrent use.
type GitHub struct {
	// URL is the address, as of a GitHub Enterprise Server.
	URL string

	t      testing.TB
	server *httptest.Server // nil in process
	logs   *httptest.Server // nil until a log is requested
	client *http.Client
	divert atomic.Pointer[func(http.ResponseWriter, *http.Request) bool]

	mu       sync.Mutex // guards all below, and all that repositories, issues and so on contain
	clock    func() time.Time
	id       int64                // the latest id
	eventAt  time.Time            // the time in the latest event's id
	accounts map[string]*account  // by login, in lower case
	repos    []*Repo              // in the order of their ids
	renamed  map[string]*Repo     // by the name that they had, in lower case
	nodes    map[string]any       // by node id
	tokens   map[string]*identity // by token
	hooks    []*Hook
	projects []*Project
	apps     []*App
	// manifests are of Apps that are not made yet, by their code.
	manifests map[string]*manifest

	omitted        []string // kinds of history entries
	historyDelay   time.Duration
	itemDelay      time.Duration
	noStatusEvents bool // the schema lacks them
	timelines      timelineCut
	noDependencies bool
	sso            map[*account]bool // organizations for which no classic token is authorized

	numberedPages bool

	faults
	outbox
}

// New starts a GitHub that has only the account Me. It ends with the test.
func New(t testing.TB) *GitHub {
	t.Helper()
	gh := newGitHub(t)
	gh.server = httptest.NewServer(http.HandlerFunc(gh.serve))
	gh.URL = gh.server.URL
	return gh
}

func newGitHub(t testing.TB) *GitHub {
	t.Helper()
	npm.Require(t)
	gh := &GitHub{
		t: t, clock: time.Now, id: 1000, client: &http.Client{
			Transport: &http.Transport{}, Timeout: deliveryTimeout,
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
		accounts: map[string]*account{}, renamed: map[string]*Repo{}, nodes: map[string]any{}, tokens: map[string]*identity{}, manifests: map[string]*manifest{},
	}
	gh.idle.L = &gh.mu
	gh.ctx, gh.stop = context.WithCancel(context.Background())
	gh.start()
	gh.tokens[Token] = gh.newIdentity(Me, "admin:org_hook", "admin:repo_hook", "project", "repo")
	gh.tokens[FineToken] = gh.newIdentity(Me)
	t.Cleanup(func() {
		gh.stopSending()
		if gh.server != nil {
			gh.server.Close()
		}
		if gh.logs != nil {
			gh.logs.Close()
		}
		gh.client.CloseIdleConnections()
		if gh.mustLose && gh.lost == 0 {
			t.Errorf("githubtest: LoseAnswer injected nothing: there was no request for %v", gh.lose)
		}
	})
	return gh
}

// Clock sets the clock of GitHub, for tests that have their own.
func (gh *GitHub) Clock(now func() time.Time) {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	gh.clock = now
}

// now returns the time of a change. GitHub tells times in seconds.
func (gh *GitHub) now() time.Time { return gh.clock().UTC().Truncate(time.Second) }

// web returns the address of a page.
func (gh *GitHub) web(path string) string { return gh.URL + "/" + path }

// api returns an address in the REST API.
func (gh *GitHub) api(path string) string { return gh.URL + restPath + "/" + path }

// newID returns the id of something new.
func (gh *GitHub) newID() int64 {
	gh.id++
	return gh.id
}

// nodeID remembers something under its id in the GraphQL API. The ids contain those of the REST
// API, as GitHub's do: of what something belongs to, and its own.
func (gh *GitHub) nodeID(kind string, v any, ids ...int64) string {
	raw := []byte{0x91 + byte(len(ids)), 0} // MessagePack: an array that begins with 0
	for _, id := range ids {
		raw = binary.BigEndian.AppendUint32(append(raw, 0xce), uint32(id))
	}
	id := kind + "_" + base64.RawURLEncoding.EncodeToString(raw)
	gh.nodes[id] = v
	return id
}

// eventID returns the id of an event, a UUID of version 1 that has the event's time. GitHub's
// often have whole milliseconds.
func (gh *GitHub) eventID() string {
	at := gh.clock().Truncate(time.Millisecond)
	if !at.After(gh.eventAt) {
		at = gh.eventAt.Add(100 * time.Nanosecond)
	}
	gh.eventAt = at
	const gregorian = 122192928000000000 // from 1582 to 1970, in 100 ns
	ticks := uint64(at.UnixNano()/100 + gregorian)
	id := uuid.UUID{8: 0x80, 9: 1, 10: 2, 15: 3}
	binary.BigEndian.PutUint32(id[0:], uint32(ticks))
	binary.BigEndian.PutUint16(id[4:], uint16(ticks>>32))
	binary.BigEndian.PutUint16(id[6:], uint16(ticks>>48)&0xfff|1<<12)
	return id.String()
}

// account is a person, a bot or an organization.
type account struct {
	gh     *GitHub
	id     int64
	nodeID string
	login  string
	kind   string // User, Bot, Organization
	form   json.RawMessage
}

// account returns the account of a login.
func (gh *GitHub) account(login string) *account {
	kind := "User"
	if strings.HasSuffix(login, "[bot]") {
		kind = "Bot"
	}
	return gh.accountOf(login, kind)
}

// accountOf returns the account of a login. If it is new, it has the kind.
func (gh *GitHub) accountOf(login, kind string) *account {
	a := gh.accounts[strings.ToLower(login)]
	if a == nil {
		a = &account{gh: gh, id: gh.newID(), login: login, kind: kind}
		a.nodeID = gh.nodeID(map[string]string{"User": "U", "Bot": "BOT", "Organization": "O"}[kind], a, a.id)
		gh.accounts[strings.ToLower(login)] = a
	}
	return a
}

// json returns the account as the REST API and webhooks have it.
func (a *account) json() json.RawMessage {
	if a.form == nil {
		a.form = encode(a.object())
	}
	return a.form
}

// Copilot is the login by which Copilot's coding agent is assigned. REST responses and webhooks call it
// "Copilot", and GraphQL omits the suffix.
const Copilot = "copilot-swe-agent[bot]"

func (a *account) object() object {
	login := a.login
	if login == Copilot {
		login = "Copilot"
	}
	at := a.gh.api("users/" + a.login)
	return object{
		"login": login, "id": a.id, "node_id": a.nodeID, "type": a.kind, "site_admin": false, "user_view_type": "public",
		"avatar_url": a.gh.web(fmt.Sprintf("avatars/u/%d?v=4", a.id)), "gravatar_id": "",
		"url": at, "html_url": a.gh.web(a.login), "followers_url": at + "/followers",
		"following_url": at + "/following{/other_user}", "gists_url": at + "/gists{/gist_id}",
		"starred_url": at + "/starred{/owner}{/repo}", "subscriptions_url": at + "/subscriptions",
		"organizations_url": at + "/orgs", "repos_url": at + "/repos",
		"events_url": at + "/events{/privacy}", "received_events_url": at + "/received_events",
	}
}

// organization returns an organization as webhooks have it.
func (a *account) organization() object {
	at := a.gh.api("orgs/" + a.login)
	return object{
		"login": a.login, "id": a.id, "node_id": a.nodeID, "url": at, "repos_url": at + "/repos",
		"events_url": at + "/events", "hooks_url": at + "/hooks", "issues_url": at + "/issues",
		"members_url": at + "/members{/member}", "public_members_url": at + "/public_members{/member}",
		"avatar_url": a.gh.web(fmt.Sprintf("avatars/u/%d?v=4", a.id)), "description": "",
	}
}

func encode(v any) json.RawMessage {
	out, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return out
}
