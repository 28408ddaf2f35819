package boardmongo_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// addRows gives a card n rows of a state, for the events after a seq.
func (s *sharing) addRows(tenant, cardID string, state trigger.State, after int64, n int) {
	rows := make([]trigger.Effect, n)
	for i := range rows {
		rows[i] = claimedRow(tenant, after+1+int64(i), "")
		rows[i].EventSeq = after + 1 + int64(i)
		rows[i].CardID = cardID
		rows[i].State = state
	}
	_, err := s.EffectMaterialize(s.t.Context(), tenant, rows)
	require.NoError(s.t, err)
}

// timersOf lists the waiting rows of a query's cards, and returns their seqs.
func (s *sharing) timersOf(ctx context.Context, q trigger.EffectQuery) (seqs []int64) {
	q.States = []trigger.State{trigger.StateWaiting}
	rows, err := s.EffectList(ctx, q.Select(trigger.ViewSummary))
	assert.NoError(s.t, err)
	for i := range rows {
		assert.Equal(s.t, q.TenantID, rows[i].TenantID)
		seqs = append(seqs, rows[i].EventSeq)
	}
	return seqs
}

// The tenants' cards have the same ids, as those with the same keys do.
func TestTenantsShareAReadOfTheirTimers(t *testing.T) {
	t.Parallel()
	s := newSharing(t)
	for _, tenant := range []string{"a", "b", "c"} {
		s.addRows(tenant, "y", trigger.StateWaiting, 0, 1)
		s.addRows(tenant, "x", trigger.StateWaiting, 1, 3)
		s.addRows(tenant, "x", trigger.StateDone, 4, 50)
	}
	queries := []trigger.EffectQuery{
		{TenantID: "a", CardIDs: []string{"x", "y"}, Limit: 2},
		{TenantID: "a", CardIDs: []string{"x"}, AfterID: trigger.EventID("a", 4), Limit: 9},
		{TenantID: "a", CardIDs: []string{"y"}, Limit: 9},
		{TenantID: "b", CardIDs: []string{"y"}, Limit: 9},
		{TenantID: "nobody", CardIDs: []string{"x"}, Limit: 9},
	}
	want := [][]int64{{1, 2}, {4}, {1}, {1}, nil}
	var commands []bson.Raw
	s.untilShared(func(string) bool {
		commands = s.inCohort(make([]string, len(queries)), func(ctx context.Context, i int, _ string) {
			assert.Equal(t, want[i], s.timersOf(ctx, queries[i]))
		})
		return len(commands) == 1
	})

	find := bson.D{{Key: "find", Value: "trigger_effects"}, {Key: "filter", Value: commands[0].Lookup("filter")}, {Key: "hint", Value: commands[0].Lookup("hint")}}
	var explained struct {
		Stats struct {
			Docs int `bson:"totalDocsExamined"`
		} `bson:"executionStats"`
	}
	require.NoError(t, s.Database().RunCommand(t.Context(), bson.D{{Key: "explain", Value: find}}).Decode(&explained))
	require.NotZero(t, explained.Stats.Docs)
	require.LessOrEqual(t, explained.Stats.Docs, 14, "no finished row is read, and none of another tenant")
}

func TestT6_ATenantWithManyTimersHidesNoOtherTenants(t *testing.T) {
	t.Parallel()
	s := newSharing(t)
	s.addRows("a", "x", trigger.StateWaiting, 0, 1100)
	s.addRows("b", "x", trigger.StateWaiting, 0, 2)
	s.addRows("c", "x", trigger.StateWaiting, 0, 1100)
	s.untilShared(func(string) bool {
		commands := s.inCohort([]string{"a", "b", "c"}, func(ctx context.Context, _ int, tenant string) {
			assert.Equal(t, []int64{1, 2}, s.timersOf(ctx, trigger.EffectQuery{TenantID: tenant, CardIDs: []string{"x"}, Limit: 2}))
		})
		branches, _ := commands[0].Lookup("filter", "$or").Array().Values()
		return len(branches) == 3
	})
}
