package seal

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// sharedStore is a store that other processes may use.
type sharedStore struct{ trigger.Store }

func (sharedStore) CheckFormat(context.Context) error { return nil }

func TestASharedStoreIsCheckedForReplicasWithAnotherKey(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	replica := &trigger.Replica{Name: "r1", Revision: 1, At: store.Now().Add(heartbeatValid), SealKeyIDs: newSealer(t, 1).KeyIDs()}
	require.NoError(t, store.Replicas().Save(t.Context(), replica))
	other := newSealer(t, 2)
	require.ErrorContains(t, other.CheckReplicas(t.Context(), sharedStore{store}), "is not the installation's")
	require.NoError(t, other.CheckReplicas(t.Context(), store), "in the embedded store, the heartbeat is that of an ended process")
}
