package boardmongo_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/event"

	"github.com/triggerd/triggerd/internal/tools/explain"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// configure gives a tenant one resource of each kind for each name, and the card "c".
func (s *sharing) configure(tenant string, names ...string) {
	s.t.Helper()
	ctx := s.t.Context()
	for _, name := range names {
		id := name + "~" + tenant
		require.NoError(s.t, s.Subscriptions().Save(ctx, &trigger.Subscription{TenantID: tenant, ID: id, Revision: 1}))
		require.NoError(s.t, s.Projections().Save(ctx, &trigger.Projection{TenantID: tenant, ID: id, Revision: 1}))
		require.NoError(s.t, s.Hooks().Save(ctx, &trigger.Hook{TenantID: tenant, ID: id, Revision: 1}))
		require.NoError(s.t, s.Bots().Save(ctx, &trigger.Bot{TenantID: tenant, ID: id, Revision: 1}))
		require.NoError(s.t, s.Boards().Save(ctx, &tracker.Board{TenantID: tenant, ID: id, Revision: 1}))
	}
	require.NoError(s.t, s.writeCard(ctx, tenant, 0))
}

// separately returns the result of a query by the reads that a combined one replaces.
func (s *sharing) separately(q trigger.MatchConfigQuery) trigger.MatchConfig {
	s.t.Helper()
	ctx := s.t.Context()
	want := trigger.MatchConfig{Projections: []trigger.Projection{}, Hooks: []trigger.Hook{}, Bots: map[string]*trigger.Bot{}}
	var err error
	want.Refs, err = s.SubscriptionRefs(ctx, q.TenantID)
	require.NoError(s.t, err)
	if q.Projections {
		want.Projections, err = s.Projections().List(ctx, q.TenantID)
		require.NoError(s.t, err)
	}
	if q.Hooks {
		want.Hooks, err = s.Hooks().List(ctx, q.TenantID)
		require.NoError(s.t, err)
	}
	for _, id := range q.BotIDs {
		if bot, err := s.Bots().Get(ctx, q.TenantID, tracker.NameOf(id)); err == nil {
			want.Bots[bot.ID] = bot
		}
	}
	return want
}

func TestT6_CombinedReadsHaveTheirOwnResults(t *testing.T) {
	t.Parallel()
	s, ctx := newSharing(t), t.Context()
	for _, tenant := range []string{"a", "a-b", "bad-bot", "bad-projection"} {
		s.configure(tenant, "y", "x")
	}
	for coll, key := range map[string]string{"bots": "bad-bot/x", "projections": "bad-projection/x"} {
		_, err := s.Database().Collection(coll).UpdateByID(ctx, key, bson.M{"$set": bson.M{"revision": "text"}})
		require.NoError(t, err)
	}
	var calls []func()
	for _, q := range []trigger.MatchConfigQuery{
		{TenantID: "a", Projections: true, Hooks: true, BotIDs: []string{"x~a", "y~earlier", "y~a", "missing"}},
		{TenantID: "a"},
		{TenantID: "a-b", Hooks: true},
		{TenantID: "bad-bot", Projections: true, BotIDs: []string{"x~bad-bot", "y~bad-bot"}},
		{TenantID: "nobody", Projections: true, Hooks: true, BotIDs: []string{"x~a"}},
	} {
		want := s.separately(q)
		calls = append(calls, func() {
			got, err := s.MatchConfigGet(ctx, q)
			assert.NoError(t, err) //nolint:testifylint // in another goroutine
			assert.Equal(t, want, got)
		})
	}
	calls = append(calls, func() {
		_, err := s.MatchConfigGet(ctx, trigger.MatchConfigQuery{TenantID: "bad-projection", Projections: true})
		assert.ErrorContains(t, err, "bad-projection/x")
	})
	s.untilShared(func(string) bool {
		s.together(calls[0], calls...)()
		return s.sent(5, "pipeline", "0", "$match", "tenant_id", "$in")
	})
	for _, call := range calls {
		call()
	}
}

func TestCombinedReadsUseIndexes(t *testing.T) {
	t.Parallel()
	s := newSharing(t)
	for _, tenant := range []string{"a", "b", "c"} {
		s.configure(tenant, "x", "y")
	}
	for read, call := range map[int]func(){
		7: func() {
			_, err := s.MatchConfigGet(t.Context(), trigger.MatchConfigQuery{TenantID: "b", Projections: true, Hooks: true, BotIDs: []string{"x"}})
			require.NoError(t, err)
		},
		2: func() {
			card, board, err := s.CardAndBoardGet(t.Context(), "b", "c", "y~earlier")
			require.NoError(t, err)
			require.Equal(t, "b", card.TenantID)
			require.Equal(t, "y~b", board.ID)
		},
	} {
		s.together(call)()
		require.Len(t, s.latest, 1)
		plan, err := explain.Command(t.Context(), s.Database(), explain.Body(&event.CommandStartedEvent{CommandName: "aggregate", Command: s.latest[0]}))
		require.NoError(t, err)
		require.Empty(t, plan.Scans)
		require.False(t, plan.Sorts)
		require.LessOrEqual(t, plan.Read, read)
	}
	card, board, err := s.CardAndBoardGet(t.Context(), "d", "c", "y")
	require.NoError(t, err)
	require.Nil(t, card)
	require.Nil(t, board)
}

func TestSeqReserveHoldsACleanHead(t *testing.T) {
	t.Parallel()
	s, ctx := newSharing(t), t.Context()
	_, err := s.HeadLift(ctx, "acme")
	require.NoError(t, err)
	reserve := func(hold time.Duration) (cursor int64, due []trigger.Head) {
		_, cursor, err := s.SeqReserve(ctx, "acme", 1, false, hold)
		require.NoError(t, err)
		due, err = s.HeadsDirty(ctx, s.Now().Add(time.Minute), 10)
		require.NoError(t, err)
		return cursor, due
	}
	_, due := reserve(time.Hour)
	require.Empty(t, due)
	_, err = s.moveCursor(ctx, "acme", 0)
	require.NoError(t, err)
	cursor, due := reserve(0)
	require.EqualValues(t, 1, cursor)
	require.Len(t, due, 1)
	_, due = reserve(time.Hour)
	require.Len(t, due, 1, "a later event does not delay an earlier one")
}
