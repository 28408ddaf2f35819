package boardmongo_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/store/chain"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func newChaining(t *testing.T) (*sharing, chain.Store) {
	t.Helper()
	s := newSharing(t)
	s.needBulkWrite()
	return s, storeports.Chains(s.Store)
}

// move creates a tenant, and returns the next move of its card.
func (s *sharing) move(tenant string) chain.MoveWrite {
	s.tenant(tenant)
	event := tracker.BoardEvent{EID: tracker.NewBoardEID()}
	card := &tracker.Card{TenantID: tenant, ID: "c", Incarnation: "i", Rev: 2, LastWrite: "chained"}
	return chain.MoveWrite{
		Entry: &trigger.AuditEntry{TenantID: tenant, ID: "e", Revision: 1, At: s.Now(), Operation: "chained"},
		Card:  tracker.CardWrite{PrevIncarnation: "i", PrevRev: 1, Next: card, Event: &event},
		Event: &trigger.Event{TenantID: tenant, Seq: 4, BoardEvent: event},
	}
}

// documents returns all documents of the collections that a move writes, in the order of its writes.
func (s *sharing) documents() (all [4][]bson.Raw) {
	for i, coll := range []string{"audit", "cards", "tenant_heads", "board_events"} {
		found, err := s.Database().Collection(coll).Find(s.t.Context(), bson.M{})
		require.NoError(s.t, err)
		require.NoError(s.t, found.All(s.t.Context(), &all[i]))
	}
	return all
}

func TestE1_AChainStopsAtTheFirstWriteThatDoesNotApply(t *testing.T) {
	t.Parallel()
	s, chains := newChaining(t)
	for _, c := range []struct {
		tenant, coll, key string
		set               bson.M // nil deletes the document
		want              chain.Progress
	}{
		{"entry-exists", "audit", "/e", bson.M{"revision": 1}, 0},
		{"card-changed", "cards", "/c", bson.M{"rev": 2}, chain.Audited},
		{"card-recreated", "cards", "/c", bson.M{"incarnation": "j"}, chain.Audited},
		{"card-missing", "cards", "/c", nil, chain.Audited},
		{"seq-taken", "tenant_heads", "", bson.M{"seq": 4}, chain.CardWritten},
		{"head-restored", "tenant_heads", "", bson.M{"seq": 2}, chain.CardWritten},
		{"head-missing", "tenant_heads", "", nil, chain.CardWritten},
		{"void", "board_events", "/000000000004", bson.M{"seq": 4}, chain.SeqAllocated},
		{"undisturbed", "audit", "/other", nil, chain.Logged},
	} {
		move := s.move(c.tenant)
		key := bson.M{"_id": c.tenant + c.key}
		var disturb mongo.WriteModel = &mongo.DeleteOneModel{Filter: key}
		if c.set != nil {
			disturb = &mongo.UpdateOneModel{Filter: key, Update: bson.M{"$set": c.set}, Upsert: new(true)}
		}
		_, err := s.Database().Collection(c.coll).BulkWrite(t.Context(), []mongo.WriteModel{disturb})
		require.NoError(t, err)
		before := s.documents()

		s.latest = nil
		require.Equal(t, c.want, chains.MoveWrite(t.Context(), move), c.tenant)
		require.Len(t, s.latest, 1, c.tenant)
		for i, after := range s.documents() {
			require.Equal(t, i < int(c.want), !assert.ObjectsAreEqual(before[i], after), "%s: write %d", c.tenant, i+1)
		}
	}
}

func TestT6_AChainThatStopsAffectsNoOtherCall(t *testing.T) {
	t.Parallel()
	s, chains := newChaining(t)
	s.untilShared(func(prefix string) bool {
		call := func(name string, seq int64, want chain.Progress) func() {
			move := s.move(prefix + name)
			move.Event.Seq = seq
			return func() { assert.Equal(t, want, chains.MoveWrite(t.Context(), move), name) }
		}
		s.together(s.anyWrite, call("a", 4, chain.Logged), call("b", 9, chain.CardWritten), call("c", 4, chain.Logged), s.anyWrite)()
		return s.sent(13, "ops")
	})
}

func TestE2_AResentChainFindsItsProofs(t *testing.T) {
	t.Parallel()
	s, chains := newChaining(t)
	for after := chain.Audited; after <= chain.Logged; after++ {
		tenant := fmt.Sprint("after", after)
		progress, err := s.ResendMove(t.Context(), s.move(tenant), after)
		require.NoError(t, err)
		require.Equal(t, chain.Logged, progress)
		state, err := chains.MoveRead(t.Context(), tenant, "c", "b")
		require.NoError(t, err)
		require.Len(t, state.Card.Pending, 1)
		require.EqualValues(t, 4, state.Head.Seq)
	}
}

func TestE1_AResentMoveLogsNoEventIfItsCardHasChanged(t *testing.T) {
	t.Parallel()
	s, _ := newChaining(t)
	move := s.move("acme")
	move.Card.PrevRev = 7
	before := s.documents()
	progress, err := s.ResendMove(t.Context(), move, chain.Audited)
	require.Error(t, err)
	require.Equal(t, chain.Audited, progress)
	after := s.documents()
	require.Equal(t, before[chain.Audited:], after[chain.Audited:])
}

func TestWhenAStoreSendsNoChains(t *testing.T) {
	t.Parallel()
	s, chains := newChaining(t)
	require.NotNil(t, chains)
	require.Nil(t, storeports.Chains(s), "another type embeds the store")
	s.Overload()
	require.Nil(t, storeports.Chains(s.Store), "under overload")
	s = newSharing(t)
	s.Starve()
	require.Nil(t, storeports.Chains(s.Store), "on a starved database")
	s = newSharing(t)
	s.BehindRouter()
	require.Nil(t, storeports.Chains(s.Store), "behind a router")
}

// retitle returns a change that creates a card, or sets its title.
func retitle(title string) tracker.Changer {
	return func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		event := &tracker.BoardEvent{Kind: tracker.KindEdited, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}}
		return &tracker.Card{BoardID: "work", ColumnID: "todo", Position: "V", Title: title}, event, nil
	}
}

// editIdle creates or changes the card "c" as a chain.Move in an idle tenant, and returns the seq of the event.
func (s *sharing) editIdle(cards *engine.Board, title string) int64 {
	ctx := s.t.Context()
	move := &chain.Move{Audit: s.Audit(), Entry: &trigger.AuditEntry{TenantID: "acme", ID: title, Revision: 1, At: s.Now()}}
	if head, err := s.HeadGet(ctx, "acme"); err == nil {
		move.Head = &trigger.Head{Seq: head.Seq, Cursor: head.Seq}
	}
	changed, err := cards.Edit(context.WithValue(ctx, chain.MoveKey{}, move), "acme", "c", retitle(title))
	require.NoError(s.t, err)
	seqs, err := s.EventSeqsByEID(ctx, "acme", []string{changed.Event.EID})
	require.NoError(s.t, err)
	return seqs[changed.Event.EID]
}

func TestE2_AChainedEventOvertakesNoEarlierEventOfItsCard(t *testing.T) {
	t.Parallel()
	s, _ := newChaining(t)
	cards := engine.New(engine.Params{Store: s.Store}).Board
	s.editIdle(cards, "first")
	_, err := cards.Change(t.Context(), "acme", "c", retitle("not relayed"))
	require.NoError(t, err)
	require.EqualValues(t, 3, s.editIdle(cards, "third"))
}

func TestT4_AReplicaChainsNoEventBeforeItHasLiftedTheHead(t *testing.T) {
	t.Parallel()
	s, _ := newChaining(t)
	s.editIdle(engine.New(engine.Params{Store: s.Store}).Board, "first")
	_, err := s.EffectMaterialize(t.Context(), "acme", []trigger.Effect{claimedRow("acme", 9, "old")})
	require.NoError(t, err)
	require.EqualValues(t, 10, s.editIdle(engine.New(engine.Params{Store: s.Store}).Board, "second"))
}
