package maintenance

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestKeysWaitForOlderReplicas(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store := boardmem.New()
		keys := &KeySupport{Replicas: store.Replicas(), Clock: store}
		allAfter := func(d time.Duration) bool {
			time.Sleep(d)
			all, err := keys.All(t.Context())
			require.NoError(t, err)
			return all
		}
		require.NoError(t, store.Replicas().Save(t.Context(), &trigger.Replica{Name: "new", Revision: 1, At: store.Now(), SendsKeys: true}))
		require.True(t, allAfter(0))
		require.NoError(t, store.Replicas().Save(t.Context(), &trigger.Replica{Name: "old", Revision: 1, At: store.Now()}))
		require.False(t, allAfter(BeatEveryDefault))
		require.False(t, allAfter(20*time.Second), "a failover delays its heartbeat")
		require.True(t, allAfter(time.Minute), "it was killed")
	})
}
