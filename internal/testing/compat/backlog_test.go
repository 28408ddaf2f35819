package compat_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// backlogCards is more than one page of a sweep, which selects the cards whose number is a multiple of sweptEvery.
	backlogCards = 600
	sweptEvery   = 30
)

// backlogReleases are those that have sweeps and alerts.
var backlogReleases = []release{release060}

// backlog is an installation of testdata/backlog.yaml with waiting timers, a half-finished sweep and two open alerts.
type backlog struct {
	RecordedAt time.Time `json:"recorded_at"`
	SealKey    string    `json:"seal_key"`
	Token      string    `json:"token"`

	t          *testing.T
	storeFlags []string
	// replica gets the API calls.
	replica *chaos.Replica
}

// This version finishes the timers, the sweep and the alerts that a release has begun.
func TestCompat_StoredBacklog(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	buildBinary()
	for _, r := range backlogReleases {
		for _, store := range []string{"file", "mongo"} {
			t.Run(store+"/"+string(r), func(t *testing.T) {
				t.Parallel()
				b, left := restoreBacklog(t, r, store)
				b.serve(chaos.Binary, "new")
				b.finish(left)
			})
		}
	}
}

// restoreBacklog restores a recorded store, and checks that it opens whole.
func restoreBacklog(t *testing.T, r release, kind string) (b *backlog, left unfinished) {
	t.Helper()
	name := "backlog/" + kind
	text, err := os.ReadFile(r.baseline(name + ".json"))
	require.NoError(t, err)
	b = &backlog{t: t}
	require.NoError(t, json.Unmarshal(text, b))
	// At this age, the timers of 30 minutes are due, unless the upgrade restarts them.
	shift := time.Since(b.RecordedAt).Truncate(time.Second) - 45*time.Minute
	if kind == "mongo" {
		store := restoreMongo(t, r.gunzip(t, name+".db.json.gz"), shift)
		b.storeFlags = mongoFlags(t, store)
		left = readUnfinished(t, store)
	} else {
		path := restoreFile(t, r.gunzip(t, name+".db.gz"), shift)
		b.storeFlags = []string{"--data", path}
		store, err := boardmem.Open(path)
		require.NoError(t, err)
		left = readUnfinished(t, store)
		require.NoError(t, store.Close())
	}
	text, err = json.Marshal(left)
	require.NoError(t, err)
	var was, is any
	require.NoError(t, json.Unmarshal(r.gunzip(t, name+".dump.json.gz"), &was))
	require.NoError(t, json.Unmarshal(text, &is))
	require.Empty(t, lost("", was, is, shift))
	return b, left
}

func mongoFlags(t *testing.T, store *boardmongo.Store) []string {
	t.Helper()
	return []string{"--mongo-uri", testdb.URI(t), "--database", store.Database().Name()}
}

// unfinished is what a release has left of a backlog. The baselines have its JSON, so it may only gain fields.
type unfinished struct {
	Triggers []trigger.Subscription
	Timers   []trigger.Effect
	Ledger   *trigger.ProblemLedger
	// Card is the card of the timers.
	Card *tracker.Card
}

// readUnfinished fails unless the timers are waiting, the sweep is half finished and the alerts are open.
func readUnfinished(t *testing.T, store trigger.Store) (left unfinished) {
	t.Helper()
	ctx := t.Context()
	require.True(t, isHalfSwept(t, store), "the sweep is half finished")
	receipt, err := store.Receipts().Get(ctx, tenant, "problems")
	require.NoError(t, err)
	left.Ledger = receipt.Problems
	require.Len(t, left.Ledger.Problems, 2)
	for _, problem := range left.Ledger.Problems {
		require.Zero(t, problem.ClearedAt)
	}
	left.Triggers, err = store.Subscriptions().List(ctx, tenant)
	require.NoError(t, err)
	left.Timers, err = store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, EffectFilter: trigger.EffectFilter{State: trigger.StateWaiting}, Limit: 100})
	require.NoError(t, err)
	require.Len(t, left.Timers, 3)
	left.Card, err = tracker.CardGet(ctx, store, tenant, left.Timers[0].CardID)
	require.NoError(t, err)
	return left
}

func isHalfSwept(t *testing.T, store trigger.Store) bool {
	t.Helper()
	triggers, err := store.Subscriptions().List(t.Context(), tenant)
	require.NoError(t, err)
	return slices.ContainsFunc(triggers, func(s trigger.Subscription) bool {
		return s.Schedule.Sweep.Active() && s.Schedule.Sweep.Progress.After != tracker.CardKey{}
	})
}

// finish resolves one problem, and checks that each timer, swept card and alert has had its result exactly once.
func (b *backlog) finish(left unfinished) {
	t := b.t
	b.call(http.MethodDelete, "bots/repaired/pause", "", nil)
	want := []string{"for " + left.Card.Name(), "idle " + left.Card.Name()}
	for number := sweptEvery; number <= backlogCards; number += sweptEvery {
		want = append(want, fmt.Sprint("sweep work-", number))
	}
	for _, open := range left.Ledger.Problems {
		want = append(want, "triggerd.problem_opened "+open.Problem.ID)
		if strings.Contains(open.Problem.Summary, "repaired") {
			want = append(want, "triggerd.problem_cleared "+open.Problem.ID)
		}
	}
	for _, result := range want {
		wait.Until(t, result, func() bool { return slices.Contains(b.results(), result) })
	}
	require.ElementsMatch(t, want, b.results())

	longest := slices.MaxFunc(left.Timers, func(a, b trigger.Effect) int { return a.DueAt.Compare(b.DueAt) })
	require.Equal(t, []waitingLaunch{{ID: longest.ID, DueAt: longest.DueAt.UTC()}}, b.waiting(), "a timer keeps its time")
	b.replica.Stop(t)
	b.run(chaos.Binary, "fsck")
}

// results returns the titles of the cards that the triggers have created.
func (b *backlog) results() (titles []string) {
	var page struct{ Items []struct{ Title string } }
	b.call(http.MethodGet, "cards?board=results", "", &page)
	for _, card := range page.Items {
		titles = append(titles, card.Title)
	}
	return titles
}

type waitingLaunch struct {
	ID    string
	DueAt time.Time `json:"not_before"`
}

func (b *backlog) waiting() []waitingLaunch {
	var page struct{ Items []waitingLaunch }
	b.call(http.MethodGet, "effects?state=waiting", "", &page)
	return page.Items
}

func (b *backlog) env() []string {
	return []string{"TRIGGERD_SEAL_KEY=" + b.SealKey, "TRIGGERD_MONGO_URI="}
}

func (b *backlog) serve(binary, name string) {
	b.replica = chaos.ServeBinary(b.t, binary, b.env(), name, b.storeFlags...)
}

// run runs a command on the store. It must succeed.
func (b *backlog) run(binary string, args ...string) string {
	b.t.Helper()
	out, stderr, code := chaos.RunBinary(b.t, binary, b.env(), slices.Concat(args, b.storeFlags)...)
	require.Zero(b.t, code, "%v: %s%s", args, out, stderr)
	return out
}

// call calls an operation of the tenant, which must succeed. into may be nil.
func (b *backlog) call(method, path, body string, into any) {
	t := b.t
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, "http://"+b.replica.Addr+"/v1/tenants/acme/"+path, strings.NewReader(body))
	require.NoError(t, err)
	request.Header.Set("Authorization", "Bearer "+b.Token)
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	require.Less(t, response.StatusCode, http.StatusMultipleChoices, "%s %s: %s", method, path, text)
	if into != nil {
		require.NoError(t, json.Unmarshal(text, into))
	}
}
