package compat_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// applicationReleases are those that have keyed cards, feeds, members and rates.
var applicationReleases = []release{release0100, release0110, release0120}

// createFirst is the first change of the card T-1, which a repeat must equal.
const createFirst = `{"key":"T-1","version":1,"actor":"u1","create":{"board":"work","column":"ready","title":"First","labels":["watched"]}}`

// application is an installation of testdata/application.yaml, and the application that serves its bots.
type application struct {
	*installation
	url string

	mu sync.Mutex
	// states has the newest state that the feed has sent of each card.
	states map[string]feedState
	// limited has the launches of the bot with a rate, in the order of their arrival.
	limited []limitedLaunch
}

type feedState struct {
	Key, Column  string
	Version, Rev int
	Assignees    []string
}

type limitedLaunch struct {
	cardKey string
	at      time.Time
}

// This version continues a release's keyed cards, its feed, a member's trigger, and the wait for a rate.
func TestCompat_StoredApplication(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	buildBinary()
	for _, r := range applicationReleases {
		for _, store := range []string{"file", "mongo"} {
			t.Run(store+"/"+string(r), func(t *testing.T) {
				t.Parallel()
				in := &installation{t: t}
				left := restore(in, recording{r, "application", store}, time.Minute, readApplication)
				a := newApplication(in)
				a.serve(chaos.Binary, "new")
				a.finish(left)
				a.replica.Stop(t)
				a.run(chaos.Binary, "fsck")
			})
		}
	}
}

func newApplication(in *installation) *application {
	in.extraEnv = append(in.extraEnv, "APP_SECRET=the secret of the application's bots")
	a := &application{installation: in, states: make(map[string]feedState)}
	server := httptest.NewServer(http.HandlerFunc(a.receive))
	in.t.Cleanup(server.Close)
	a.url = server.URL
	return a
}

func (a *application) receive(w http.ResponseWriter, r *http.Request) {
	var launch struct {
		Card  struct{ Key string }
		State feedState
	}
	if !assert.NoError(a.t, json.NewDecoder(r.Body).Decode(&launch)) {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if r.URL.Path == "/limited" {
		a.limited = append(a.limited, limitedLaunch{cardKey: launch.Card.Key, at: time.Now()})
		return
	}
	known := a.states[launch.State.Key]
	isLaterRev := launch.State.Version == known.Version && launch.State.Rev > known.Rev
	if launch.State.Version > known.Version || isLaterRev {
		a.states[launch.State.Key] = launch.State
	}
}

// limitedKeys returns the cards for which the bot with a rate was launched.
func (a *application) limitedKeys() (keys []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, launch := range a.limited {
		keys = append(keys, launch.cardKey)
	}
	return keys
}

// awaitState waits until the feed has sent a card with a version, a column and assignees.
func (a *application) awaitState(key string, version int, column string, assignees ...string) {
	a.t.Helper()
	wait.Until(a.t, fmt.Sprintf("the feed sends version %d of %s", version, key), func() bool {
		a.mu.Lock()
		defer a.mu.Unlock()
		state := a.states[key]
		return state.Version == version && state.Column == column && slices.Equal(state.Assignees, assignees)
	})
}

// unsentResults is what a release has left. The baselines have its JSON, so it may only gain fields.
type unsentResults struct {
	Triggers []trigger.Subscription
	Bots     []trigger.Bot
	Cards    []*tracker.Card
	Rows     []trigger.Effect
	Timer    trigger.Effect
}

// readApplication fails unless the store has two keyed cards and one timer, and the feed has sent nothing.
func readApplication(t *testing.T, store trigger.Store) (left unsentResults) {
	t.Helper()
	ctx := t.Context()
	var err error
	left.Triggers, err = store.Subscriptions().List(ctx, tenant)
	require.NoError(t, err)
	left.Bots, err = store.Bots().List(ctx, tenant)
	require.NoError(t, err)
	left.Rows, err = store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, Limit: 100})
	require.NoError(t, err)
	for _, row := range left.Rows {
		require.True(t, !row.Feed || row.State == trigger.StatePending, "the feed's launch %s is unsent", row.ID)
	}
	timers, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, EffectFilter: trigger.EffectFilter{State: trigger.StateWaiting}, Limit: 100})
	require.NoError(t, err)
	require.Len(t, timers, 1)
	left.Timer = timers[0]
	for _, key := range []string{"T-1", "T-2"} {
		card, err := tracker.CardGet(ctx, store, tenant, tracker.KeyedCardID(key))
		require.NoError(t, err)
		require.NotNil(t, card.Key(), key)
		left.Cards = append(left.Cards, card)
	}
	return left
}

// finish resumes the feed, continues the cards, and raises the rate.
func (a *application) finish(left unsentResults) {
	t := a.t
	a.apply(a.editedCopy("application.yaml", "http://application.example", a.url))
	a.call(http.MethodDelete, "bots/app/pause", "", nil)
	a.awaitState("T-1", 1, "ready")
	a.awaitState("T-2", 1, "ready")

	for _, repeat := range []string{createFirst, `{"key":"T-3","version":1,"create":{"board":"work","column":"todo"}}`} {
		var result struct{ Duplicate bool }
		a.call(http.MethodPost, "card-changes", repeat, &result)
		assert.True(t, result.Duplicate, repeat)
	}
	assert.Len(t, a.cardIDs("board=work&column=ready"), 2)
	a.call(http.MethodPost, "card-changes", `{"key":"T-2","version":2,"actor":"u1","add_labels":["bug"]}`, nil)
	a.awaitState("T-2", 2, "ready", "ada") // the member's trigger assigns
	a.checkMember()
	timers := []waitingLaunch{{ID: left.Timer.ID, DueAt: left.Timer.DueAt.UTC()}}
	assert.Equal(t, timers, a.waiting(), "the only timer keeps its time")
	if a.mongo != nil {
		a.finishOutbox()
		timers = []waitingLaunch{} // the outbox has finished the timer's card
	}

	assert.Equal(t, []string{"rate"}, a.causes("notify"), "the release has used the only request of this hour")
	sent := a.limitedKeys()
	assert.NotContains(t, sent, "T-2")
	a.apply(a.editedCopy("application.yaml", "http://application.example", a.url, "rate: 1/h", "rate: 5/s"))
	wait.Until(t, "the launch that waited for the rate", func() bool { return len(a.limitedKeys()) > len(sent) })
	assert.Equal(t, append(sent, "T-2"), a.limitedKeys())
	assert.Equal(t, timers, a.waiting())
}

// checkMember checks that the member's token still edits the member's trigger, and shows no URL of the operator's bots.
func (a *application) checkMember() {
	member := *a.installation
	member.Token = a.MemberToken
	member.call(http.MethodPost, "subscriptions/claim/pause", `{}`, nil)
	member.call(http.MethodPost, "subscriptions/claim/resume", `{}`, nil)
	var bots json.RawMessage
	member.call(http.MethodGet, "bots", "", &bots)
	assert.Contains(a.t, string(bots), "https://customer.example/hook")
	assert.NotContains(a.t, string(bots), a.url)
}

// finishOutbox supplies the version for which a change of T-1 waits. Then it corrects the rejected change of T-5.
func (a *application) finishOutbox() {
	a.awaitState("T-4", 1, "todo")
	a.insert(`{"key":"T-1","version":2,"title":"Renamed"}`)
	a.awaitState("T-1", 3, "done")
	wait.Until(a.t, "only the rejected change is left", func() bool { return a.inOutbox(bson.M{}) == 1 })
	correction := bson.M{"$set": bson.M{"create.due": "2037-03-31"}, "$unset": bson.M{"_rejected": ""}}
	result, err := a.mongo.Database().Collection("card_outbox").UpdateOne(a.t.Context(), bson.M{"key": "T-5", "_rejected": tenant}, correction)
	require.NoError(a.t, err)
	require.EqualValues(a.t, 1, result.MatchedCount)
	a.awaitState("T-5", 1, "todo")
}

// causes returns what each pending launch of a trigger waits for.
func (a *application) causes(triggerName string) (codes []string) {
	var page api.Page[api.Effect]
	a.call(http.MethodGet, "effects?state=pending&subscription="+triggerName, "", &page)
	for _, row := range page.Items {
		if row.WaitsFor != nil {
			codes = append(codes, row.WaitsFor.Code)
		}
	}
	return codes
}

// insert puts a change, which is given as JSON, into the outbox.
func (a *application) insert(change string) {
	a.t.Helper()
	var document bson.D
	withTenant := strings.Replace(change, "{", `{"tenant_id":"`+tenant+`",`, 1)
	require.NoError(a.t, bson.UnmarshalExtJSON([]byte(withTenant), false, &document))
	_, err := a.mongo.Database().Collection("card_outbox").InsertOne(a.t.Context(), document)
	require.NoError(a.t, err)
}

func (a *application) inOutbox(filter bson.M) int64 {
	a.t.Helper()
	n, err := a.mongo.Database().Collection("card_outbox").CountDocuments(a.t.Context(), filter)
	require.NoError(a.t, err)
	return n
}
