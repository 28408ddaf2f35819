package boardmongo_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// rowsIn returns a tenant's rows of a state.
func (s *sharing) rowsIn(tenant string, state trigger.State) []trigger.Effect {
	rows, err := s.EffectList(s.t.Context(), trigger.EffectQuery{TenantID: tenant, State: state, Limit: 100})
	require.NoError(s.t, err)
	return rows
}

// threeTimersEach gives each tenant three waiting rows, and returns them.
func (s *sharing) threeTimersEach(tenants []string) (rows [][]trigger.Effect) {
	for _, tenant := range tenants {
		s.addRows(tenant, "c", trigger.StateWaiting, 0, 3)
		rows = append(rows, s.rowsIn(tenant, trigger.StateWaiting))
	}
	return rows
}

func endTimer(at time.Time) trigger.Step {
	return trigger.WaitResult{State: trigger.StateDone, Outcome: trigger.OutcomeNoLongerMatches}.Step(at)
}

func TestW17_ACohortEndsOnlyRowsThatAreAsRead(t *testing.T) {
	t.Parallel()
	s := newSharing(t)
	s.needBulkWrite()
	s.untilShared(func(prefix string) bool {
		tenants := s.tenants(prefix, 3)
		rows := s.threeTimersEach(tenants)
		_, err := s.EffectUpdateMany(t.Context(), rows[1][:1], trigger.RecheckStep(s.Now(), "another"))
		require.NoError(t, err)
		rows[2][0].TenantID = tenants[0]
		ended := make([]int, len(tenants))
		commands := s.inCohort(tenants, func(ctx context.Context, i int, _ string) {
			var err error
			ended[i], err = s.EffectUpdateMany(ctx, rows[i], endTimer(s.Now()))
			assert.NoError(t, err)
		})
		require.Equal(t, []int{3, 2, 2}, ended)
		for i, tenant := range tenants {
			require.Len(t, s.rowsIn(tenant, trigger.StateDone), ended[i])
		}
		return len(commands) == 1
	})
}

// A transaction locks the last row, so the shared command stalls after it has ended the others.
func TestT6_ResentEndingsOfRowsCountOnce(t *testing.T) {
	t.Parallel()
	s := newSharing(t)
	s.needBulkWrite()
	tenants := s.tenants("acme", 2)
	rows := s.threeTimersEach(tenants)
	session, err := s.Database().Client().StartSession()
	require.NoError(t, err)
	defer session.EndSession(t.Context())
	require.NoError(t, session.StartTransaction())
	_, err = s.Database().Collection("trigger_effects").UpdateByID(mongo.NewSessionContext(t.Context(), session), rows[1][0].ID, bson.M{"$set": bson.M{"lock": 1}})
	require.NoError(t, err)

	s.inCohort(tenants, func(ctx context.Context, i int, _ string) {
		if i == 1 {
			time.Sleep(20 * time.Millisecond) // only the order of the statements depends on this
		}
		ended, err := s.EffectUpdateMany(ctx, rows[i], endTimer(s.Now()))
		assert.Equal(t, 3, ended)
		if i == 0 {
			err = errors.Join(err, session.AbortTransaction(t.Context()))
		}
		assert.NoError(t, err)
	})
}
