// Package e2e tests the built binary: processes, signals, a real database.
package e2e_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/npm"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestMain(m *testing.M) {
	remove := chaos.Build()
	goleak.VerifyTestMain(m, goleak.Cleanup(func(code int) {
		remove()
		os.Exit(code)
	}))
}

const secret = chaos.Secret

// bot holds each launch until released.
type bot struct {
	*chaos.Bot
	arrived chan string
	release chan struct{}
}

func newBot(t *testing.T) *bot {
	t.Helper()
	b := &bot{arrived: make(chan string, 1000), release: make(chan struct{})}
	b.Bot = chaos.NewBot(t, func(r *http.Request, key string, _ int) int {
		b.arrived <- key
		select {
		case <-b.release:
		case <-r.Context().Done():
		}
		return http.StatusOK
	})
	return b
}

// request builds a signed delivery.
func request(t *testing.T, addr, hook string, p githubsync.Payload, id string, body io.Reader) *http.Request {
	t.Helper()
	req, err := newRequest(t.Context(), addr, hook, p, id, body)
	require.NoError(t, err)
	return req
}

func newRequest(ctx context.Context, addr, hook string, p githubsync.Payload, id string, body io.Reader) (*http.Request, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+addr+hook, body)
	if err != nil {
		return nil, err
	}
	req.ContentLength = int64(len(p.Body))
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set(githubsync.HeaderEvent, p.Event)
	req.Header.Set(githubsync.HeaderDelivery, id)
	req.Header.Set(githubsync.HeaderSignature, githubsync.Sign([]byte(secret), p.Body))
	return req, nil
}

var client = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: wait.Deadline}

// deliver sends a delivery and returns the answer's status and body.
func deliver(t *testing.T, addr, hook string, p githubsync.Payload, id string) (int, map[string]any) {
	t.Helper()
	resp, err := client.Do(request(t, addr, hook, p, id, bytes.NewReader(p.Body)))
	require.NoError(t, err)
	defer func() { _ = resp.Body.Close() }()
	var answer map[string]any
	require.NoError(t, json.NewDecoder(resp.Body).Decode(&answer))
	return resp.StatusCode, answer
}

// payloads returns Octokit's examples with the names of the demo's payloads.
func payloads(t *testing.T) map[string]githubsync.Payload {
	t.Helper()
	list, err := githubsync.Payloads()
	require.NoError(t, err)
	out := make(map[string]githubsync.Payload)
	for _, p := range list {
		p.Body = npm.Payload(t, p.Name)
		out[p.Name] = p
	}
	return out
}

const triggers = `tenants:
  - id: acme
    boards:
      - name: issues
        columns: [{id: open, name: Open}, {id: closed, name: Closed, terminal: true}]
    bots:
      - {name: implementer, url: "%s", secret: {env: E2E_SECRET}}
    hooks:
      - {name: github, provider: github, board: issues, comments: false, columns: {open: open, closed: closed}, secret: {env: E2E_SECRET}}
    subscriptions:
      - {name: greet, on: {kinds: [card.created], board: issues}, bot: implementer, max_per_minute: 0}
      - {name: fix-once, if: {labels_all: [bug]}, bot: implementer, consume: [bug], max_per_minute: 0}
`

// configured applies the triggers to a fresh database and returns the flags
// for it, the environment, and the hook's path.
func configured(t *testing.T, botURL string) (flags, env []string, hook string, store *boardmongo.Store) {
	t.Helper()
	store = testdb.Store(t)
	name := store.Database().Name()
	flags = []string{"--mongo-uri", testdb.URI(t), "--database", name}
	env = []string{"TRIGGERD_SEAL_KEY=" + seal.NewKey(), "E2E_SECRET=" + secret}
	return flags, env, apply(t, flags, env, fmt.Sprintf(triggers, botURL)), store
}

// apply applies a triggers.yaml twice, and returns the hook's path.
func apply(t *testing.T, flags, env []string, config string) (hook string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "triggers.yaml")
	require.NoError(t, os.WriteFile(file, []byte(config), 0o600))
	out, errOut, code := chaos.Run(t, env, append([]string{"apply", "-f", file}, flags...)...)
	require.Zero(t, code, errOut)
	require.NotContains(t, out+errOut, secret)
	again, errOut, code := chaos.Run(t, env, append([]string{"apply", "-f", file}, flags...)...)
	require.Zero(t, code, errOut)
	require.Contains(t, again, "nothing to change")
	_, rest, ok := strings.Cut(out, "POST ")
	require.True(t, ok, out)
	return strings.Fields(rest)[0]
}

// Two replicas, one killed with a request half sent to it and a launch under
// way: every accepted delivery has its effects, each key is launched, and the
// one-shot label is spent once.
func TestTwoReplicasOneKilled(t *testing.T) {
	t.Parallel()
	b := newBot(t)
	flags, env, hook, store := configured(t, b.URL)
	serveFlags := slices.Concat(patient, flags)
	replicas := map[string]*chaos.Replica{}
	for _, name := range []string{"alpha", "beta"} {
		replicas[name] = chaos.Serve(t, env, name, serveFlags...)
	}
	ps := payloads(t)
	ids := map[string]string{}
	for name := range ps {
		ids[name] = uuid.NewString()
	}
	status, _ := deliver(t, replicas["alpha"].Addr, hook, ps["ping"], ids["ping"])
	require.Equal(t, http.StatusOK, status)
	status, answer := deliver(t, replicas["beta"].Addr, hook, ps["issues.opened"], ids["issues.opened"])
	require.Equal(t, http.StatusAccepted, status)
	require.Equal(t, "accepted", answer["status"])
	cardID, _ := answer["card_id"].(string)

	// Both effects of the card's creation are under way at the bot. The
	// replica that holds the one-shot dies, and with it its two requests: the
	// one to the bot, and a delivery of which it has half.
	wait.Receive(t, "a launch", b.arrived)
	wait.Receive(t, "a launch", b.arrived)
	rows, err := store.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", Limit: 100})
	require.NoError(t, err)
	require.Len(t, rows, 2)
	var victim, survivor *chaos.Replica
	for _, row := range rows {
		if len(row.Consume) > 0 {
			require.Equal(t, trigger.StateClaimed, row.State)
			victim = replicas[row.Worker]
		}
	}
	for _, r := range replicas {
		if r != victim {
			survivor = r
		}
	}
	labeled := ps["issues.labeled"]
	half, sent := newHalfBody(labeled.Body)
	broken := make(chan error, 1)
	req := request(t, victim.Addr, hook, labeled, ids[labeled.Name], half)
	go func() {
		resp, err := client.Do(req)
		if err == nil {
			_ = resp.Body.Close()
		}
		broken <- err
	}()
	<-sent
	victim.Kill()
	expireLeases(t, store, victim)
	require.NoError(t, half.Close())
	require.Error(t, <-broken, "not answered")

	close(b.release)
	for _, name := range []string{"issues.labeled", "issues.assigned", "issues.unlabeled"} {
		status, answer := deliver(t, survivor.Addr, hook, ps[name], ids[name])
		require.Equal(t, http.StatusAccepted, status)
		require.Equal(t, "accepted", answer["status"], name)
	}
	for _, name := range []string{"issues.opened", "issues.labeled"} {
		status, answer := deliver(t, survivor.Addr, hook, ps[name], ids[name])
		require.Equal(t, http.StatusAccepted, status)
		require.Equal(t, "duplicate", answer["status"], name)
	}
	for _, name := range []string{"issue_comment.created", "pull_request.labeled"} {
		status, answer := deliver(t, survivor.Addr, hook, ps[name], ids[name])
		require.Equal(t, http.StatusAccepted, status)
		require.Equal(t, "ignored", answer["status"], name)
	}

	chaos.Eventually(t, "all effects to be done", func() bool {
		rows, err = store.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", Limit: 100})
		require.NoError(t, err)
		for _, row := range rows {
			if row.State != trigger.StateDone {
				return false
			}
		}
		return true
	})
	require.Len(t, rows, 2, "nothing but the creation fires: the label is spent by then")
	for _, row := range rows {
		require.Equal(t, trigger.OutcomeLaunched, row.Outcome)
		bodies := b.Of(row.IdempotencyKey())
		require.NotEmpty(t, bodies, "each key is launched")
		for _, body := range bodies {
			if len(row.Consume) > 0 {
				require.Equal(t, bodies[0], body, "the same bytes in every attempt")
			}
		}
	}
	var head *trigger.Head
	chaos.Eventually(t, "the log to be read to its end", func() bool {
		head, err = store.HeadGet(t.Context(), "acme")
		require.NoError(t, err)
		return head.Cursor == head.Seq
	})
	events, err := store.EventList(t.Context(), "acme", 0, head.Seq)
	require.NoError(t, err)
	spent := 0
	for i, e := range events {
		require.EqualValues(t, i+1, e.Seq)
		if e.Kind == tracker.KindUnlabeled {
			spent++
		}
	}
	require.Equal(t, 1, spent, "the one-shot label is spent once")
	card, err := tracker.CardGet(t.Context(), store, "acme", cardID)
	require.NoError(t, err)
	require.Empty(t, card.Labels)
	require.Empty(t, card.Pending)
	require.Equal(t, "Codertocat/Hello-World", card.External.Repo)

	// SIGTERM ends a replica cleanly.
	survivor.Stop(t)
	require.NotContains(t, survivor.Logged()+victim.Logged(), secret)
	require.NotContains(t, survivor.Logged(), "DATA RACE")
}

// halfBody is a body whose second half never comes.
type halfBody struct {
	first *bytes.Reader
	sent  chan struct{}
	once  sync.Once
	ended sync.Once // the transport closes it too
	end   chan struct{}
}

func newHalfBody(body []byte) (*halfBody, chan struct{}) {
	h := &halfBody{first: bytes.NewReader(body[:len(body)/2]), sent: make(chan struct{}), end: make(chan struct{})}
	return h, h.sent
}

func (h *halfBody) Read(p []byte) (int, error) {
	if n, err := h.first.Read(p); err == nil {
		return n, nil
	}
	// Asked for more: what there was is on its way.
	h.once.Do(func() { close(h.sent) })
	<-h.end
	return 0, io.ErrUnexpectedEOF
}

func (h *halfBody) Close() error {
	h.ended.Do(func() { close(h.end) })
	return nil
}

func TestCommandsOnADatabase(t *testing.T) {
	t.Parallel()
	b := newBot(t)
	close(b.release)
	flags, env, hook, store := configured(t, b.URL)
	out, errOut, code := chaos.Run(t, env, append([]string{"token", "create", "ops", "--tenant", "acme"}, flags...)...)
	require.Zero(t, code, errOut)
	token := strings.TrimSpace(out)
	require.True(t, strings.HasPrefix(token, "trg_"), out)
	out, _, code = chaos.Run(t, env, append([]string{"token", "ls"}, flags...)...)
	require.Zero(t, code)
	require.NotContains(t, out, token)
	tokenID := strings.Fields(strings.Split(out, "\n")[1])[0]

	r := chaos.Serve(t, env, "solo", flags...)
	status, _ := deliver(t, r.Addr, hook, payloads(t)["issues.opened"], uuid.NewString())
	require.Equal(t, http.StatusAccepted, status)
	chaos.Eventually(t, "two effects", func() bool {
		rows, err := store.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", EffectFilter: trigger.EffectFilter{State: trigger.StateDone}, Limit: 10})
		require.NoError(t, err)
		return len(rows) == 2
	})
	out, errOut, code = chaos.Run(t, env, append([]string{"launches", "ls", "--tenant", "acme", "-o", "json"}, flags...)...)
	require.Zero(t, code, errOut)
	var effects struct{ Items []struct{ ID string } }
	require.NoError(t, json.Unmarshal([]byte(out), &effects))
	require.Len(t, effects.Items, 2)
	out, errOut, code = chaos.Run(t, env, append([]string{"launches", "show", effects.Items[0].ID}, flags...)...)
	require.Zero(t, code, errOut)
	require.Contains(t, out, "Codertocat")

	get := func() int {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+r.Addr+"/v1/tenants/acme/effects", http.NoBody)
		require.NoError(t, err)
		req.Header.Set("Authorization", "Bearer "+token)
		resp, err := client.Do(req)
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		return resp.StatusCode
	}
	require.Equal(t, http.StatusOK, get())
	_, errOut, code = chaos.Run(t, env, append([]string{"token", "revoke", tokenID}, flags...)...)
	require.Zero(t, code, errOut)
	require.Equal(t, http.StatusUnauthorized, get())

	_, errOut, code = chaos.Run(t, env, append([]string{"schema", "apply"}, flags...)...)
	require.Zero(t, code, errOut)
}

func TestDemo(t *testing.T) {
	t.Parallel()
	for name, flags := range map[string][]string{
		"embedded": nil,
		"database": {"--mongo-uri", testdb.URI(t), "--database", testdb.Name(t)},
	} {
		out, errOut, code := chaos.Run(t, nil, append([]string{"demo"}, flags...)...)
		require.Zero(t, code, "%s: %s%s", name, out, errOut)
		require.Contains(t, out, "2 of 2 launches reached the bot exactly once.\n", name)
		require.Contains(t, out, "acme/greeter#1", name)
	}
}

func TestServeWithoutItsDatabaseEndsSoonAndNamesTheHost(t *testing.T) {
	t.Parallel()
	addr := freeport.Address(t) // nobody listens there
	_, errOut, code := chaos.Run(t, nil, "serve", "--listen", "127.0.0.1:0", "--store-timeout", "1s", "--mongo-uri", "mongodb://user:s3cret@"+addr+"/?serverSelectionTimeoutMS=3600000")
	require.Equal(t, 1, code)
	require.Contains(t, errOut, addr)
	require.NotContains(t, errOut, "s3cret")
}
