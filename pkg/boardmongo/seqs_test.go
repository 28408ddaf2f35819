package boardmongo_test

import (
	"context"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
)

// Two busy replicas allocate for one tenant, so neither can guess the next seq.
func TestE5_BusyReplicasReadTheirSeqsBack(t *testing.T) {
	t.Parallel()
	s := newSharing(t)
	s.needBulkWrite()
	other := openStoreAt(t, testdb.URI(t), s.Database().Name(), newCommands())
	tenant := s.tenant("acme")
	_, err := s.moveCursor(t.Context(), tenant, 0)
	require.NoError(t, err)
	s.Busy()
	other.Busy()
	var seqs []int64
	s.together(func() {
		for range 25 {
			var firsts [2]int64
			var calls sync.WaitGroup
			for i, store := range []*boardmongo.Store{s.Store, other} {
				calls.Go(func() {
					first, cursor, err := store.SeqReserve(t.Context(), tenant, 2, false, 0)
					assert.NoError(t, err) //nolint:testifylint // in another goroutine
					assert.Contains(t, []int64{0, 1}, cursor)
					firsts[i] = first
				})
			}
			calls.Wait()
			seqs = append(seqs, firsts[:]...)
		}
	})()
	slices.Sort(seqs)
	for i, seq := range seqs {
		require.EqualValues(t, 4+2*i, seq)
	}
	for _, command := range s.latest {
		require.NotEqual(t, "findAndModify", command.Index(0).Key())
	}
}

// The allocation is applied before another tenant's locked head stalls its command, and is then sent again.
func TestT6_AResentAllocationOfABusyReplicaLeavesNoHole(t *testing.T) {
	t.Parallel()
	s := newSharing(t)
	s.needBulkWrite()
	s.Busy()
	s.untilShared(func(prefix string) bool {
		locked, tenant := s.tenant(prefix+"locked"), prefix
		_, err := s.HeadLift(t.Context(), tenant) // the store has no guess
		require.NoError(t, err)
		session, err := s.Database().Client().StartSession()
		require.NoError(t, err)
		defer session.EndSession(t.Context())
		require.NoError(t, session.StartTransaction())
		_, err = s.Database().Collection("tenant_heads").UpdateByID(mongo.NewSessionContext(t.Context(), session), locked, bson.M{"$set": bson.M{"lock": 1}})
		require.NoError(t, err)

		ctx, cancel := context.WithCancel(t.Context())
		var blocked sync.WaitGroup
		s.together(s.anyWrite, func() {
			first, err := s.SeqAllocate(t.Context(), tenant, 1, false)
			assert.NoError(t, err) //nolint:testifylint // in another goroutine
			assert.EqualValues(t, 1, first)
		}, func() { blocked.Go(func() { _, _ = s.moveCursor(ctx, locked, 0) }) })()
		cancel()
		blocked.Wait()
		return s.sent(2, "ops")
	})
}
