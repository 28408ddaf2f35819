package customevents

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// boardChangesOf returns a store's collection board_outbox.
func boardChangesOf(tb testing.TB, store *boardmongo.Store) changes {
	return changes{tb, store.Database().Collection("board_outbox")}
}

// boardDoc returns a snapshot with the column todo, unless fields has other columns.
func boardDoc(board string, version int, fields bson.M) bson.M {
	doc := bson.M{"tenant_id": tenant, "board": board, "version": version, "columns": bson.A{bson.M{"id": "todo"}}}
	maps.Copy(doc, fields)
	return doc
}

func (r *replica) storedBoard(name string) *tracker.Board {
	r.Helper()
	board, err := r.store.Boards().Get(r.Context(), tenant, name)
	require.NoError(r, err)
	require.True(r, board.IsDeclared(), name)
	return board
}

// stuckBoards returns the causes that status gives, by board.
func (r *replica) stuckBoards() map[string]string {
	r.Helper()
	causes := make(map[string]string)
	for _, t := range decode[ops.HealthReport](r, r.call(http.StatusOK, "GET "+home+"/status", "")).Troubles {
		if t.Kind == ops.TroubleBoardChanges {
			causes[t.Board] = t.Cause
		}
	}
	return causes
}

// lateBoards is a store on which the queue of board changes finds nothing, so that only card changes can cause one to
// be applied. It records the cards that had to wait.
type lateBoards struct {
	*boardmongo.Store
	// beforeChunk is nil, or runs before each read of a card's documents.
	beforeChunk func(after int64)
	waited      sync.Map
}

func (s *lateBoards) BoardOutboxPage(context.Context, *string, []string) ([]cardoutbox.BoardEntry, error) {
	return nil, nil
}

func (s *lateBoards) CardOutboxOfCard(ctx context.Context, tenantID, key string, after int64, limit int) ([]cardoutbox.Entry, error) {
	if s.beforeChunk != nil {
		s.beforeChunk(after)
	}
	return s.Store.CardOutboxOfCard(ctx, tenantID, key, after, limit)
}

func (s *lateBoards) CardOutboxPostpone(ctx context.Context, entries []cardoutbox.Entry) error {
	for i := range entries {
		if cause := entries[i].Wait.Cause; cause != "" {
			s.waited.Store(entries[i].Change.Key, cause)
		}
	}
	return s.Store.CardOutboxPostpone(ctx, entries)
}

func (s *lateBoards) awaitAppliedWithoutWaits(t *testing.T) {
	t.Helper()
	wait.Until(t, "the card changes are applied", func() bool {
		for key, cause := range s.waited.Range {
			require.Fail(t, "a card came before its board", "%s: %s", key, cause)
		}
		n, err := changesOf(t, s.Store).coll.CountDocuments(t.Context(), bson.M{})
		return err == nil && n == 0
	})
}

func TestE10_BoardChangesPrecedeLaterCardChangesOnTwoReplicas(t *testing.T) {
	t.Parallel()
	store := &lateBoards{Store: testdb.Store(t)}
	r := start(t, store, application, "SECRET")
	r.another("two")
	var earlier []bson.M
	for version := 1; version <= 110; version++ { // more than a page
		earlier = append(earlier, boardDoc("other", version, nil))
	}
	boardChangesOf(t, store.Store).insert(earlier...)
	session, err := store.Database().Client().StartSession()
	require.NoError(t, err)
	defer session.EndSession(t.Context())
	for i := range 10 {
		name := fmt.Sprint("b", i)
		_, err = session.WithTransaction(t.Context(), func(ctx context.Context) (any, error) {
			card := tracker.CardChange{Key: name, Version: 1, Create: &tracker.CardContent{Board: name, Column: "todo"}}
			board := tracker.BoardChange{Board: name, Version: 200, Columns: []tracker.Column{{ID: "todo"}}}
			return nil, errors.Join(boardmongo.InsertCardChange(ctx, store.Database(), tenant, card), boardmongo.InsertBoardChange(ctx, store.Database(), tenant, board))
		})
		require.NoError(t, err)
	}
	store.awaitAppliedWithoutWaits(t)
	assert.Equal(t, []int{1}, r.versions("b9"))
	assert.EqualValues(t, 110, r.storedBoard("other").Declared.Version)
}

func TestTheOutboxesCarryEmptyListsTerminalLabelsAndAddresses(t *testing.T) {
	t.Parallel()
	store := &lateBoards{Store: testdb.Store(t)}
	r := start(t, store, application, "SECRET")
	completed := bson.A{bson.M{"id": "completed", "terminal": true}}
	boardChangesOf(t, store.Store).insert(
		boardDoc("work", 1, bson.M{"labels": completed, "people": bson.A{bson.M{"id": "mona"}}}),
		boardDoc("work", 2, bson.M{"labels": completed, "people": bson.A{}}),
		boardDoc("mapped", 1, bson.M{"people": bson.A{}, "__v": 0}),
	)
	const address = "https://app.example/c/x9"
	changesOf(t, store.Store).insert(changeDoc("a", 1, bson.M{"create": bson.M{"board": "work", "column": "todo", "url": address}}))
	store.awaitAppliedWithoutWaits(t)

	assert.Equal(t, []string{"completed"}, r.storedBoard("work").Declared.TerminalLabels)
	for name, allowsAnybody := range map[string]bool{"work": false, "mapped": true} {
		people, err := declared.People(t.Context(), store, r.storedBoard(name))
		require.NoError(t, err)
		assert.Equal(t, allowsAnybody, people.Allows("mona"), name)
	}
	card, err := tracker.CardGet(t.Context(), store, tenant, tracker.KeyedCardID("a"))
	require.NoError(t, err)
	assert.Equal(t, address, card.AppURL)
}

// A page has read the board for the card's first chunk. The second chunk has a change that was committed after the
// board's next snapshot, which is still in the outbox, or which another replica has already applied.
func TestE10_BoardChangesPrecedeTheCardChangesOfALaterChunk(t *testing.T) {
	t.Parallel()
	for _, way := range []string{"in the outbox", "applied elsewhere"} {
		t.Run(way, func(t *testing.T) {
			t.Parallel()
			store := &lateBoards{Store: testdb.Store(t)}
			r := start(t, store, application, "SECRET")
			r.change(http.StatusOK, "a", 1, `"create":`+inTodo)
			r.stop()
			outbox := changesOf(t, store.Store)
			// The import makes the card's line read on, past the first chunk, although version 3 is missing.
			docs := []bson.M{changeDoc("a", 2, bson.M{"move": "done"}), changeDoc("a", 40, placed("import", "todo"))}
			for version := 4; version < 40; version++ {
				docs = append(docs, changeDoc("a", version, nil))
			}
			outbox.insert(docs...)
			var once sync.Once
			store.beforeChunk = func(after int64) {
				if after == 0 {
					return
				}
				once.Do(func() {
					if way == "in the outbox" {
						boardChangesOf(t, store.Store).insert(boardDoc("work", 1, bson.M{"columns": bson.A{bson.M{"id": "todo"}, bson.M{"id": "qa"}}}))
					} else {
						work, err := store.Boards().Get(t.Context(), tenant, "work")
						assert.NoError(t, err) //nolint:testifylint // not in the test's goroutine
						work.Columns = append(work.Columns, tracker.Column{ID: "qa"})
						work.Revision++
						assert.NoError(t, store.Boards().Save(t.Context(), work)) //nolint:testifylint // not in the test's goroutine
					}
					outbox.insert(changeDoc("a", 41, bson.M{"move": "qa"}))
					store.waited.Clear()
				})
			}
			r = r.another("two")
			outbox.await(0, bson.M{"_cause": bson.M{"$not": bson.Regex{Pattern: "^move"}}})
			cause, _ := store.waited.Load("a")
			assert.NotContains(t, fmt.Sprint(cause), "move")
			assert.Equal(t, []int{1, 2, 40, 41}, r.versions("a"))
		})
	}
}

func TestE10_ABadBoardChangeNamesItsFieldAndBlocksNothing(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	r := start(t, store, application, "SECRET")
	boards := boardChangesOf(t, store)
	boards.insert(boardDoc("used", 1, nil), boardDoc("half", 1, bson.M{"title": "Before"}))
	boards.await(0, bson.M{})
	boards.insert(
		boardDoc("used", 1, bson.M{"title": "Other"}),
		boardDoc("half", 2, bson.M{"title": "After", "people": bson.A{bson.M{"id": "u1"}}, "labels": bson.A{bson.M{"id": "a"}, bson.M{"id": "A"}}}),
		boardDoc("typo", 1, bson.M{"people": bson.A{bson.M{"id": "u1", "nick": "Mona"}}}),
		boardDoc("many", 1, bson.M{"labels": slices.Repeat([]bson.M{{"id": 1}}, 50_000)}),
		boardDoc("text", 1, bson.M{"version": "1"}),
		boardDoc("long", 1, bson.M{"card_url": strings.Repeat("x", mib)}),
		boardDoc("huge", 1, bson.M{"title": strings.Repeat("x", 9*mib)}),
		boardDoc("issues", 1, nil),
		boardDoc("good", 1, nil),
	)
	changesOf(t, store).insert(changeDoc("a", 1, bson.M{"create": bson.M{"board": "good", "column": "todo"}}))
	boards.await(0, bson.M{"_rejected": nil})
	changesOf(t, store).await(0, bson.M{})

	want := map[string]string{
		"used": "version: another change", "half": "labels[1].id: ", "typo": `"people[0].nick": unknown field`, "many": "labels: must have at most 1000 entries",
		"text": "version: must be an integer", "long": "card_url: is too long", "huge": "at most 8388608 bytes", "issues": "board: has the connection",
	}
	stuck := r.stuckBoards()
	assert.Len(t, stuck, len(want))
	for board, cause := range want {
		assert.Contains(t, stuck[board], cause)
	}
	half := r.storedBoard("half").Declared
	assert.Equal(t, "Before", half.Title)
	assert.Zero(t, half.People)
	assert.Contains(t, r.attention(r.admin), "change of the board typo was rejected")
	report, err := (&ops.Fsck{Store: store, LookAgain: time.Millisecond}).Check(t.Context())
	require.NoError(t, err)
	require.Len(t, report.Findings, len(want))
	assert.Equal(t, ops.ProblemBoardChange, report.Findings[0].Problem)
	health := ops.Health{Store: store, Served: true, Config: func(context.Context, string) ([]ops.Trouble, error) { return nil, nil }}
	incidents, err := health.Incidents(t.Context(), tenant, nil)
	require.NoError(t, err)
	assert.Contains(t, fmt.Sprint(incidents), "a change of the board typo was rejected")

	boards.insert(boardDoc("text", 1, nil), boardDoc("typo", 2, nil), boardDoc("long", 1, nil))
	r.call(http.StatusOK, "POST "+home+"/board-changes", `{"board":"half","version":3}`)
	boards.await(len(want)-3, bson.M{})
	assert.Contains(t, r.stuckBoards(), "long", "only a higher version replaces a rejected one")
}

func TestBoardOutboxReadsWhatMongooseWrites(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	r := start(t, store, application, "SECRET")
	board, column := bson.NewObjectID(), bson.NewObjectID()
	people := make([]bson.M, tracker.BoardPeopleMax)
	for i := range people {
		people[i] = bson.M{"_id": bson.NewObjectID(), "id": bson.NewObjectID(), "name": " Person " + strconv.Itoa(i), "createdAt": time.Now()}
	}
	boards := boardChangesOf(t, store)
	boards.insert(
		bson.M{
			"tenant_id": tenant, "board": board, "version": 1.8e12, "__v": 0, "updatedAt": time.Now(), "delete": false, "card_url": nil,
			"title":   strings.Repeat("é", mib),
			"columns": bson.A{bson.M{"_id": bson.NewObjectID(), "id": column, "name": 2027, "terminal": true}},
			"people":  people, "labels": bson.A{},
		},
		bson.M{"tenant_id": tenant, "board": 7, "version": 1, "delete": true, "columns": bson.A{}, "people": bson.A{}, "labels": bson.A{}, "__v": 0},
	)
	boards.await(0, bson.M{"_rejected": nil})
	require.Empty(t, r.stuckBoards())
	assert.True(t, r.storedBoard("7").IsRetired())
	stored := r.storedBoard(board.Hex())
	assert.Equal(t, []tracker.Column{{ID: column.Hex(), Name: "2027", Terminal: true}}, stored.Columns)
	assert.Equal(t, tracker.DisplayName(strings.Repeat("é", 200)), stored.Title())
	list, err := declared.People(t.Context(), store, stored)
	require.NoError(t, err)
	require.Len(t, list.Entries(), len(people))
	assert.Equal(t, declared.Entry{ID: people[4999]["id"].(bson.ObjectID).Hex(), Name: "Person 4999"}, list.Entries()[4999])

	change := tracker.BoardChange{Board: "work", Version: 1}
	require.ErrorContains(t, boardmongo.InsertBoardChange(t.Context(), store.Database(), tenant, change), "no transaction")
	require.ErrorContains(t, boardmongo.InsertBoardChange(t.Context(), store.Database(), "my home", change), "tenant_id: must be")
	require.ErrorContains(t, boardmongo.InsertBoardChange(t.Context(), store.Database(), tenant, tracker.BoardChange{Board: "work"}), "version: must be")
}

// damagedBoard is a store that can't read one board.
type damagedBoard struct {
	*lateBoards
	failures atomic.Int32
}

type damagedBoards struct {
	trigger.Table[tracker.Board]
	failures *atomic.Int32
}

func (s *damagedBoard) Boards() trigger.Table[tracker.Board] {
	return damagedBoards{s.Store.Boards(), &s.failures}
}

func (b damagedBoards) Get(ctx context.Context, tenantID, id string) (*tracker.Board, error) {
	if id == "damaged" {
		b.failures.Add(1)
		return nil, errors.New("damaged")
	}
	return b.Table.Get(ctx, tenantID, id)
}

func TestE10_AFailingBoardChangeHoldsBackCardsOnlyBriefly(t *testing.T) {
	t.Parallel()
	store := &damagedBoard{lateBoards: &lateBoards{Store: testdb.Store(t)}}
	r := start(t, store, application, "SECRET")
	boards, cards := boardChangesOf(t, store.Store), changesOf(t, store.Store)
	boards.insert(boardDoc("damaged", 1, nil))
	cards.insert(changeDoc("a", 1, placed("create", "todo")))
	wait.Until(t, "the board change has failed twice", func() bool { return store.failures.Load() >= 2 })
	cards.await(1, bson.M{})
	assert.Empty(t, r.stuckBoards())

	boards.age(time.Hour)
	cards.await(0, bson.M{})
	assert.Contains(t, r.stuckBoards()["damaged"], "the store has failed")
}

// age makes the waiting documents seem to have waited for some time. It repeats that until no retry has undone it.
func (c changes) age(waited time.Duration) {
	c.tb.Helper()
	since := time.Now().Add(-waited)
	wait.Until(c.tb, "the documents have waited", func() bool {
		younger := bson.M{"_since": bson.M{"$gt": since}}
		result, err := c.coll.UpdateMany(c.tb.Context(), younger, bson.M{"$set": bson.M{"_since": since, "_retry_at": since}})
		require.NoError(c.tb, err)
		return result.MatchedCount == 0
	})
}

// A deletion that came second would count as outdated, and the board's timers would not start from zero.
func TestE10_APageOfBoardChangesAppliesInTheOrderOfVersions(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	boards := boardChangesOf(t, store)
	boards.insert(boardDoc("back", 3, nil), boardDoc("back", 2, bson.M{"delete": true, "columns": nil}), boardDoc("back", 1, nil))
	r := start(t, store, application, "SECRET")
	boards.await(0, bson.M{})
	back := r.storedBoard("back")
	assert.False(t, back.IsRetired())
	assert.NotZero(t, back.Declared.SwitchedAt)
}

// hungBoards is a store on which each read of the board slow hangs.
type hungBoards struct {
	*lateBoards
	reads atomic.Int32
}

type hungBoardTable struct {
	trigger.Table[tracker.Board]
	reads *atomic.Int32
}

func (s *hungBoards) Boards() trigger.Table[tracker.Board] {
	return hungBoardTable{s.Store.Boards(), &s.reads}
}

func (b hungBoardTable) Get(ctx context.Context, tenantID, id string) (*tracker.Board, error) {
	if id == "slow" {
		b.reads.Add(1)
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return b.Table.Get(ctx, tenantID, id)
}

func TestE10_SlowBoardChangesDelayNoOtherTenantsCards(t *testing.T) {
	t.Parallel()
	const slowTenants = 16
	store := &hungBoards{lateBoards: &lateBoards{Store: testdb.Store(t)}}
	r := start(t, store, application, "SECRET")
	boards, cards := boardChangesOf(t, store.Store), changesOf(t, store.Store)
	for i := range slowTenants {
		id := fmt.Sprint("slow-", i)
		require.NoError(t, store.Tenants().Save(t.Context(), &trigger.Tenant{ID: id, Revision: 1}))
		boards.insert(boardDoc("slow", 1, bson.M{"tenant_id": id}))
		cards.insert(changeDoc("a", 1, bson.M{"tenant_id": id, "create": bson.M{"board": "slow", "column": "todo"}}))
	}
	wait.Until(t, "each slow tenant applies its board change", func() bool { return store.reads.Load() >= slowTenants })

	cards.insert(changeDoc("a", 1, placed("create", "todo")))
	cards.await(0, bson.M{"tenant_id": tenant})
	assert.Equal(t, []int{1}, r.versions("a"))
}
