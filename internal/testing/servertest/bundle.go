package servertest

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/npm"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// These secrets belong to every Bundle. No answer and no log line may contain them.
const (
	HookSecret   = "hook-Zk3x9-of-acme"
	SecondSecret = "hook-Qp71m-of-acme"
	OtherSecret  = "hook-Wt52n-of-other"
	BotSecret    = "bot-Rv84k-of-acme"
)

// These are the ids of every Bundle's hooks and bot.
const (
	HookID   = "hook-1"
	SecondID = "hook-2"
	OtherID  = "hook-3"
	BotID    = "implementer"
)

// Wait limits how long a test waits for a signal. It is far more than any test needs.
const Wait = wait.Deadline

// Tick is how often a test polls if there is no signal to wait for.
const Tick = 5 * time.Millisecond

// Bundle is what a test of the HTTP API works with: a store with the tenants "acme" and
// "other", a client of the server at URL, and what bots and log received. The test
// starts the server and sets URL.
type Bundle struct {
	Store  *Store
	Mem    *boardmem.Store // the same store, without faults
	Sealer *seal.Sealer
	URL    string
	Client *http.Client
	// Launch is called for each launch. By default it sends the request to Launched.
	Launch   LaunchFunc
	Launched chan trigger.LaunchRequest
	Settled  chan trigger.Settle // results that the worker has stored
	Logs     *Log
	// Hidden are the texts that no answer and no log line may contain.
	Hidden []string
}

// LaunchFunc is a function as a trigger.Launcher.
type LaunchFunc func(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error)

// Launch implements trigger.Launcher.
func (f LaunchFunc) Launch(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	return f(ctx, r)
}

// New returns a Bundle with its tenants, boards, hooks and bot.
func New(t *testing.T) *Bundle {
	t.Helper()
	b := &Bundle{
		Mem: boardmem.New(), Logs: &Log{}, Client: &http.Client{Transport: &http.Transport{}},
		Launched: make(chan trigger.LaunchRequest, 100), Settled: make(chan trigger.Settle, 100),
	}
	b.Store = &Store{Store: b.Mem}
	b.Launch = func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
		b.Launched <- r
		return trigger.Launched{RunID: "run-1"}, nil
	}
	t.Cleanup(func() {
		b.Client.CloseIdleConnections()
		b.Store.checkInjected(t)
		b.CheckHidden(t, "the log", b.Logs.String())
	})
	key, err := seal.ParseKey(seal.NewKey())
	require.NoError(t, err)
	b.Sealer, err = seal.New(key)
	require.NoError(t, err)
	b.configure(t, b.Sealer)
	return b
}

func (b *Bundle) configure(t *testing.T, sealer *seal.Sealer) {
	t.Helper()
	ctx := t.Context()
	sealed := func(owner, secret string) trigger.Sealed {
		out, err := sealer.Seal(owner, []byte(secret))
		require.NoError(t, err)
		b.Hidden = append(b.Hidden, string(out), secret)
		return out
	}
	b.Hidden = append(b.Hidden, ErrFault.Error(), "s3cret")
	for tenant, hooks := range map[string]map[string]string{
		"acme":  {HookID: HookSecret, SecondID: SecondSecret},
		"other": {OtherID: OtherSecret},
	} {
		require.NoError(t, b.Mem.Tenants().Save(ctx, &trigger.Tenant{ID: tenant, Name: tenant, Revision: 1}))
		board := map[string]string{"acme": "issues", "other": "board-o"}[tenant]
		require.NoError(t, b.Mem.Boards().Save(ctx, &tracker.Board{
			TenantID: tenant, ID: board, Revision: 1,
			BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "todo", Name: "To do"}, {ID: "done", Name: "Done", Terminal: true}}},
		}))
		for id, secret := range hooks {
			require.NoError(t, b.Mem.Hooks().Save(ctx, &trigger.Hook{
				TenantID: tenant, ID: id, HookSpec: trigger.HookSpec{Provider: githubsync.Provider, BoardID: board, Columns: trigger.HookColumns{Open: "todo", Closed: "done"}},
				Secret: sealed(trigger.HookOwner(tenant, id), secret), Revision: 1,
			}))
		}
	}
	require.NoError(t, b.Mem.Bots().Save(ctx, &trigger.Bot{
		TenantID: "acme", ID: BotID, BotSpec: trigger.BotSpec{URL: "http://127.0.0.1:1/launch", Replay: trigger.ReplaySafe},
		Secret: sealed(trigger.BotOwner("acme", BotID), BotSecret), Revision: 1,
	}))
}

// Subscribe saves a subscription that launches the bot for each new card of acme.
func (b *Bundle) Subscribe(t *testing.T) {
	t.Helper()
	require.NoError(t, b.Mem.Subscriptions().Save(t.Context(), &trigger.Subscription{
		TenantID: "acme", ID: "greet", Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: BotID, On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindCreated}}},
	}))
}

// Answer is an HTTP response.
type Answer struct {
	Status int
	Header http.Header
	Body   string
}

// CheckHidden fails the test if the text contains a secret.
func (b *Bundle) CheckHidden(t *testing.T, where, text string) {
	t.Helper()
	for _, h := range b.Hidden {
		if where == "the log" && h == ErrFault.Error() {
			continue // the log may contain the database's error
		}
		assert.NotContains(t, text, h, where)
	}
}

// Do sends a request and checks that the answer contains no secret.
func (b *Bundle) Do(t *testing.T, req *http.Request) Answer {
	t.Helper()
	resp, err := b.Client.Do(req)
	require.NoError(t, err)
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	var header bytes.Buffer
	require.NoError(t, resp.Header.Write(&header))
	b.CheckHidden(t, "an answer", header.String()+string(body))
	return Answer{resp.StatusCode, resp.Header, string(body)}
}

// Get sends a GET request, with the token unless it is empty.
func (b *Bundle) Get(t *testing.T, token, path string) Answer {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, b.URL+path, http.NoBody)
	require.NoError(t, err)
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	return b.Do(t, req)
}

// Send sends a request, with an If-Match header unless match is empty.
func (b *Bundle) Send(t *testing.T, token, method, path, match, body string) Answer {
	t.Helper()
	return b.Do(t, b.Request(t, token, method, path, match, body))
}

// Request returns the request that Send sends.
func (b *Bundle) Request(t *testing.T, token, method, path, match, body string) *http.Request {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, b.URL+path, strings.NewReader(body))
	require.NoError(t, err)
	req.Header.Set("Authorization", "Bearer "+token)
	if match != "" {
		req.Header.Set("If-Match", match)
	}
	if body != "" {
		req.Header.Set("Content-Type", "application/json")
	}
	return req
}

// Raw sends a request whose answer may contain a new secret. From then on, no answer
// may contain that secret.
func (b *Bundle) Raw(t *testing.T, token, method, path, text string) (status int, secret string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, b.URL+"/v1/tenants/"+path, strings.NewReader(text))
	require.NoError(t, err)
	req.Header.Set("Authorization", "Bearer "+token)
	if text != "" {
		req.Header.Set("Content-Type", "application/json")
	}
	resp, err := b.Client.Do(req)
	require.NoError(t, err)
	defer func() { _ = resp.Body.Close() }()
	answer, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	b.CheckHidden(t, "an answer", string(answer))
	var v struct {
		Secret string `json:"secret"`
	}
	require.NoError(t, json.Unmarshal(answer, &v))
	if v.Secret != "" {
		b.Hidden = append(b.Hidden, v.Secret, strings.TrimPrefix(v.Secret, "whsec_"))
	}
	return resp.StatusCode, v.Secret
}

// Payload returns a real delivery, from Octokit's examples.
func Payload(t *testing.T, name string) []byte {
	t.Helper()
	return npm.Payload(t, name)
}

// Changed returns such a delivery with some values replaced. The keys are paths, like
// "issue.title".
func Changed(t *testing.T, name string, values map[string]any) []byte {
	t.Helper()
	dec := json.NewDecoder(bytes.NewReader(Payload(t, name)))
	dec.UseNumber()
	var root map[string]any
	require.NoError(t, dec.Decode(&root))
	for path, v := range values {
		at, keys := root, strings.Split(path, ".")
		for _, k := range keys[:len(keys)-1] {
			at = at[k].(map[string]any)
		}
		at[keys[len(keys)-1]] = v
	}
	out, err := json.Marshal(root)
	require.NoError(t, err)
	return out
}

// IssueCard returns the id of the card for the issue in these deliveries.
func IssueCard() string {
	d := githubsync.IssueDelivery{Issue: &githubsync.Issue{Number: 1}, Repository: &githubsync.Repository{ID: 186853002, HTMLURL: "https://github.com/Codertocat/Hello-World"}}
	return d.CardID("acme")
}

// Events returns acme's log, without voids.
func (b *Bundle) Events(t *testing.T) (out []trigger.Event) {
	t.Helper()
	all, err := b.Mem.EventList(t.Context(), "acme", 0, 10_000)
	require.NoError(t, err)
	for _, e := range all {
		if e.Source != trigger.SourceVoid {
			out = append(out, e)
		}
	}
	return out
}

// AwaitTail waits until all changes of acme are in its log, and the tail has matched them.
func (b *Bundle) AwaitTail(t *testing.T) {
	t.Helper()
	wait.Until(t, "the tail", func() bool {
		pending, err := b.Mem.CardsPending(t.Context(), time.Now().Add(time.Hour), 1)
		require.NoError(t, err)
		head, err := b.Mem.HeadGet(t.Context(), "acme")
		return len(pending) == 0 && err == nil && head.Cursor == head.Seq
	})
}

// Kinds returns the kinds of acme's events, in order.
func (b *Bundle) Kinds(t *testing.T) (out []tracker.Kind) {
	t.Helper()
	for _, e := range b.Events(t) {
		out = append(out, e.Kind)
	}
	return out
}

// Card returns the card with the id IssueCard.
func (b *Bundle) Card(t *testing.T) *tracker.Card {
	t.Helper()
	card, err := tracker.CardGet(t.Context(), b.Mem, "acme", IssueCard())
	require.NoError(t, err)
	return card
}

// Recv receives a value, or fails the test after Wait.
func Recv[T any](t *testing.T, c <-chan T) T {
	t.Helper()
	return wait.Receive(t, "a value", c)
}

// Log is a log that a test can read while the server writes to it.
type Log struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (s *Log) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.buf.Write(p)
}

func (s *Log) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.buf.String()
}
