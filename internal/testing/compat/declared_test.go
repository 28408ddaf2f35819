package compat_test

import (
	"encoding/json"
	"net/http"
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

// declaredReleases are those that have declared boards, compact feeds and members' usage.
var declaredReleases = []release{release0110, release0120}

// secondSnapshot retires the column "old", and omits the person u2. A repeat must equal it.
const secondSnapshot = `{"board":"work","version":2,"title":"Website","card_url":"https://app.example/${card.key}",
	"columns":[{"id":"todo","name":"To do"},{"id":"ready","name":"Ready"},{"id":"done","name":"Done","terminal":true}],
	"people":[{"id":"u1","name":"Mona"}],
	"labels":[{"id":"low","name":"Low","group":"Priority"},{"id":"high","name":"High","group":"Priority"}]}`

// This version continues a release's declared boards, its compact feed, a trigger's mark, and the members' usage.
func TestCompat_StoredDeclaredBoards(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	buildBinary()
	for _, r := range declaredReleases {
		for _, store := range []string{"file", "mongo"} {
			t.Run(store+"/"+string(r), func(t *testing.T) {
				t.Parallel()
				in := &installation{t: t}
				restore(in, recording{r, "declared", store}, time.Minute, readDeclared)
				a := newApplication(in)
				a.serve(chaos.Binary, "new")
				a.finishDeclared()
				a.replica.Stop(t)
				a.run(chaos.Binary, "fsck")
			})
		}
	}
}

// declaredData is what a release has left. The baselines have its JSON, so it may only gain fields.
type declaredData struct {
	Tenant   *trigger.Tenant
	Boards   []tracker.Board
	Triggers []trigger.Subscription
	Card     *tracker.Card
	Rows     []trigger.Effect
	Usage    *trigger.MemberUsage
}

func readDeclared(t *testing.T, store trigger.Store) (left declaredData) {
	t.Helper()
	ctx := t.Context()
	var err error
	left.Tenant, err = store.Tenants().Get(ctx, "", tenant)
	require.NoError(t, err)
	left.Boards, err = store.Boards().List(ctx, tenant)
	require.NoError(t, err)
	require.Len(t, left.Boards, 2)
	left.Triggers, err = store.Subscriptions().List(ctx, tenant)
	require.NoError(t, err)
	left.Card, err = tracker.CardGet(ctx, store, tenant, tracker.KeyedCardID("T-1"))
	require.NoError(t, err)
	left.Rows, err = store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, Limit: 100})
	require.NoError(t, err)
	head, err := store.HeadGet(ctx, tenant)
	require.NoError(t, err)
	require.NotNil(t, head.MemberUsage)
	left.Usage = head.MemberUsage
	return left
}

// finishDeclared checks what the release has left, resumes the feed, and fires the member's trigger for a second card.
func (a *application) finishDeclared() {
	t := a.t
	runs := a.memberRuns()
	assert.NotEmpty(t, a.marks("departed"))
	assert.Empty(t, a.marks("claim"))
	var repeat struct{ Duplicate bool }
	a.call(http.MethodPost, "board-changes", secondSnapshot, &repeat)
	assert.True(t, repeat.Duplicate)

	a.apply(a.editedCopy("declared.yaml", "http://application.example", a.url))
	a.call(http.MethodDelete, "bots/app/pause", "", nil)
	a.awaitState("T-1", 1, "ready", "u1")
	a.call(http.MethodPost, "card-changes", `{"key":"T-2","version":2,"actor":"u1","move":"ready"}`, nil)
	a.awaitState("T-2", 2, "ready", "u1")
	assert.Len(t, a.cardIDs("label=high"), 2)
	assert.Empty(t, a.cardIDs("label=low"), "a label replaces the others of its group")
	wait.Until(t, "the second run is counted", func() bool { return a.memberRuns() == runs+1 })

	if a.mongo != nil {
		wait.Until(t, "only the rejected snapshot is left", func() bool { return a.inBoardOutbox(bson.M{}) == 1 })
		a.call(http.MethodGet, "boards/later", "", nil)
		a.insertBoard("bad", 2, "https://app.example/${card.key}")
		wait.Until(t, "a later snapshot replaces the rejected one", func() bool { return a.inBoardOutbox(bson.M{}) == 0 })
	}
}

// memberRuns returns the runs of the latest 13 months.
func (a *application) memberRuns() (runs int) {
	var usage api.TenantUsage
	a.call(http.MethodGet, "usage", "", &usage)
	for _, month := range usage.Items {
		runs += month.MemberRuns
	}
	return runs
}

// marks returns the fields of a trigger that name something removed.
func (a *application) marks(triggerName string) []json.RawMessage {
	var shown struct {
		Status struct{ Dangling []json.RawMessage }
	}
	a.call(http.MethodGet, "subscriptions/"+triggerName, "", &shown)
	return shown.Status.Dangling
}

func (a *application) inBoardOutbox(filter bson.M) int64 {
	a.t.Helper()
	n, err := a.mongo.Database().Collection("board_outbox").CountDocuments(a.t.Context(), filter)
	require.NoError(a.t, err)
	return n
}

// insertBoard puts a snapshot of a board into the outbox. It lists people, because a board that restricts nothing removes the mark.
func (a *application) insertBoard(board string, version int, cardURL string) {
	a.t.Helper()
	snapshot := bson.M{"tenant_id": tenant, "board": board, "version": version, "card_url": cardURL, "people": bson.A{bson.M{"id": "u1"}}}
	_, err := a.mongo.Database().Collection("board_outbox").InsertOne(a.t.Context(), snapshot)
	require.NoError(a.t, err)
}
