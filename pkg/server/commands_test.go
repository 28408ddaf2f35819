package server

import (
	"bytes"
	"context"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/event"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// commandLog records the MongoDB commands that name the tenant or read a token. Polls do neither.
type commandLog struct {
	mu    sync.Mutex
	names []string
	// before, if set, is called before a recorded command is sent.
	before func(name string)
}

func (l *commandLog) started(_ context.Context, e *event.CommandStartedEvent) {
	collection, _ := e.Command.Lookup(e.CommandName).StringValueOK()
	namespaces, _ := e.Command.Lookup("nsInfo").ArrayOK() // of a bulkWrite
	values, _ := namespaces.Values()
	for _, value := range values {
		_, name, _ := strings.Cut(value.Document().Lookup("ns").StringValue(), ".")
		collection = strings.TrimSpace(collection + " " + name)
	}
	if collection == "api_tokens" || bytes.Contains(e.Command, []byte("counted")) {
		// A store allocates a seq with either command, depending on its earlier allocations.
		name := strings.Replace(e.CommandName, "findAndModify", "update", 1) + " " + collection
		if l.before != nil {
			l.before(name)
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		l.names = append(l.names, name)
	}
}

func (l *commandLog) take() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	names := l.names
	l.names = nil
	return slices.Sorted(slices.Values(names))
}

// TestCommandsOfOneChange pins the commands of a lone change, from the request to the settled launch and
// the cleanup of the card. A slow machine only adds commands, as caches expire or a poll overtakes a
// wake-up, so the test repeats the change until it sees the least.
func TestCommandsOfOneChange(t *testing.T) {
	t.Parallel()
	request := []string{"find api_tokens", "update audit"}
	relay := []string{"update tenant_heads", "insert board_events"}
	launch := []string{"aggregate trigger_subscriptions", "insert trigger_effects", "update tenant_heads", "update trigger_effects"}
	cleanup := []string{"update cards"}
	move := slices.Concat(request, []string{"aggregate cards", moveChain}, launch, cleanup)
	onMove := trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindMoved}}}
	for _, c := range []struct {
		name, path, body string
		spec             trigger.SubscriptionSpec
		want             []string
		count            int
		// twoReplicas makes another replica write the tenant's previous event.
		twoReplicas bool
		// ofIssue makes the card that of an issue.
		ofIssue bool
	}{
		{name: "move", path: "/move", body: `{"column":"ready"}`, spec: onMove, want: move, count: 9},
		{name: "move on two replicas", path: "/move", body: `{"column":"ready"}`, spec: onMove, want: move, count: 9, twoReplicas: true},
		{name: "move of an issue", path: "/move", body: `{"column":"ready"}`, spec: onMove, want: move, count: 9, ofIssue: true},
		{
			name: "one-shot label", path: "/labels", body: `{"add":["go"]}`,
			spec: trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindLabeled}}, Consume: []string{"go"}},
			// The plan, the label's removal and the mark, and the removal's event.
			want: slices.Concat(request, []string{"insert audit", "find cards", "update cards"}, relay, launch,
				[]string{"update trigger_effects", "update cards", "update trigger_effects"},
				relay, []string{"find trigger_subscriptions", "update tenant_heads"}, cleanup),
			count: 19,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			require.Len(t, c.want, c.count)
			log := &commandLog{}
			b, store, token := startCounted(t, log, c.spec)
			creator := b
			if c.twoReplicas {
				creator = startObserved(t, log, store, func(_ *bundle, p *Params) {
					p.Name = "replica-2"
					p.Sealer = b.Sealer
				})
			}
			chains := storeports.Chains(store) != nil
			if !chains {
				c.want = unchained(c.want)
			}
			c.want = slices.Sorted(slices.Values(c.want))
			var fewest []string
			for began := time.Now(); !slices.Equal(fewest, c.want) && time.Since(began) < servertest.Wait; {
				card := as[api.Card](t, http.StatusCreated, creator.send(t, token, "POST", "/v1/tenants/counted/cards", "", `{"board":"work","column":"todo","title":"A"}`))
				awaitQuiet(t, store, card.ID)
				if c.ofIssue {
					linkToIssue(t, store, card.ID)
				}
				log.take()
				as[api.Card](t, http.StatusOK, b.send(t, token, "POST", "/v1/tenants/counted/cards/"+card.ID+c.path, "", c.body))
				awaitLaunch(t, b, creator)
				awaitQuiet(t, store, card.ID)
				// Without chains, the tenant's daily limit is read separately, at most once in two seconds.
				got := slices.DeleteFunc(log.take(), func(name string) bool { return !chains && name == "find tenants" })
				got = withOutcomeApart(got)
				if slices.ContainsFunc(got, sharedByChance) {
					continue
				}
				if fewest == nil || len(got) <= len(fewest) {
					fewest = got
				}
			}
			require.Equal(t, c.want, fewest)
		})
	}
}

// moveChain is the chained command, with its collections.
const moveChain = "bulkWrite audit cards tenant_heads board_events"

// unchained returns the commands for a server without bulkWrite.
func unchained(names []string) []string {
	return replaced(names, moveChain, "insert audit", "update cards", "update tenant_heads", "insert board_events")
}

// withOutcomeApart counts the audit entry's outcome as a command of its own, which it is if the tail is slow.
func withOutcomeApart(names []string) []string {
	names = replaced(names, "bulkWrite audit trigger_effects", "update audit", "insert trigger_effects")
	return slices.Sorted(slices.Values(names))
}

func replaced(names []string, name string, by ...string) []string {
	at := slices.Index(names, name)
	if at < 0 {
		return names
	}
	return slices.Concat(names[:at], by, names[at+1:])
}

func sharedByChance(name string) bool {
	return strings.HasPrefix(name, "bulkWrite") && name != moveChain
}

// The test holds back the command that moves the cursor until the bot has its launch.
func TestALaunchDoesNotWaitForTheCursor(t *testing.T) {
	t.Parallel()
	var inserted, held atomic.Bool
	launched := make(chan struct{})
	log := &commandLog{before: func(name string) {
		isWrite := !strings.HasPrefix(name, "find") && !strings.HasPrefix(name, "aggregate")
		if isWrite && strings.Contains(name, "trigger_effects") {
			inserted.Store(true)
		}
		if isWrite && inserted.Load() && strings.Contains(name, "tenant_heads") {
			held.Store(true)
			select {
			case <-launched:
			case <-t.Context().Done():
			}
		}
	}}
	b, store, token := startCounted(t, log, trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindMoved}}})
	card := as[api.Card](t, http.StatusCreated, b.send(t, token, "POST", "/v1/tenants/counted/cards", "", `{"board":"work","column":"todo","title":"A"}`))
	awaitQuiet(t, store, card.ID)

	// The response may wait, because the audit entry's outcome can share the cursor's command.
	var request sync.WaitGroup
	defer request.Wait()
	defer close(launched)
	request.Go(func() {
		b.send(t, token, "POST", "/v1/tenants/counted/cards/"+card.ID+"/move", "", `{"column":"ready"}`)
	})
	require.Equal(t, 1, servertest.Recv(t, b.Launched).Attempt, "not after the end of a lease")
	require.Eventually(t, held.Load, servertest.Wait, servertest.Tick)
	head, err := store.HeadGet(t.Context(), "counted")
	require.NoError(t, err)
	require.Equal(t, head.Seq-1, head.Cursor)
}

// awaitLaunch waits until one of two replicas has settled a launch.
func awaitLaunch(t *testing.T, b, other *bundle) {
	t.Helper()
	select {
	case <-b.Launched:
	case <-other.Launched:
		b = other
	case <-time.After(servertest.Wait):
		t.Fatal("nothing was launched")
	}
	require.Equal(t, trigger.OutcomeLaunched, servertest.Recv(t, b.Settled).Outcome)
}

// linkToIssue gives a card an issue, without an event.
func linkToIssue(t *testing.T, store *boardmongo.Store, cardID string) {
	t.Helper()
	_, err := engine.NewBoard(store, zerolog.Nop()).Change(t.Context(), "counted", cardID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card.External = &tracker.External{Provider: "github", Repo: "octo/hello", Number: 7, URL: "https://github.com/octo/hello/issues/7"}
		return card, nil, nil
	})
	require.NoError(t, err)
}

// startCounted starts a replica on MongoDB with one trigger. It returns a store whose commands are not
// recorded, and an editor's token.
func startCounted(t *testing.T, log *commandLog, spec trigger.SubscriptionSpec) (*bundle, *boardmongo.Store, string) {
	t.Helper()
	ctx, store := t.Context(), testdb.Store(t)
	spec.BotID = "bot"
	require.NoError(t, store.Tenants().Save(ctx, &trigger.Tenant{ID: "counted", Revision: 1}))
	require.NoError(t, store.Boards().Save(ctx, &tracker.Board{
		TenantID: "counted", ID: "work", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "todo"}, {ID: "ready"}}},
	}))
	require.NoError(t, store.Bots().Save(ctx, &trigger.Bot{TenantID: "counted", ID: "bot", Revision: 1, BotSpec: trigger.BotSpec{URL: "http://bot.invalid/"}}))
	require.NoError(t, store.Subscriptions().Save(ctx, &trigger.Subscription{TenantID: "counted", ID: "rule", Revision: 1, SubscriptionSpec: spec}))
	_, token, err := api.TokenCreate(ctx, store, api.TokenParams{Name: "test", Role: trigger.RoleEditor, TenantID: "counted"})
	require.NoError(t, err)
	return startObserved(t, log, store), store, token
}

// startObserved starts a replica on the database of a store, and records its commands.
func startObserved(t *testing.T, log *commandLog, store *boardmongo.Store, opts ...option) *bundle {
	t.Helper()
	ctx := t.Context()
	observed, err := boardmongo.Connect(ctx, boardmongo.Params{URI: testdb.URI(t), Database: store.Database().Name(), Monitor: &event.CommandMonitor{Started: log.started}})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, observed.Close(context.WithoutCancel(ctx))) })
	return start(t, append(opts, func(_ *bundle, p *Params) { p.Store = observed })...)
}

// awaitQuiet waits until the card's events are matched and removed from it.
func awaitQuiet(t *testing.T, store *boardmongo.Store, cardID string) {
	t.Helper()
	require.Eventually(t, func() bool {
		card, err := tracker.CardGet(t.Context(), store, "counted", cardID)
		if err != nil || len(card.Pending) > 0 {
			return false
		}
		head, err := store.HeadGet(t.Context(), "counted")
		return err == nil && !head.Dirty
	}, servertest.Wait, 10*servertest.Tick)
}
