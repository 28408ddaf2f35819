package api

import (
	"context"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/shards"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// shardedStore is a store behind a router.
type shardedStore struct {
	trigger.Store
	down bool
}

func (s *shardedStore) VisiblePorts() storeports.Ports { return storeports.Ports{Shards: s} }
func (s *shardedStore) Routed() bool                   { return true }
func (s *shardedStore) ShardDown(context.Context) bool { return s.down }

func TestT6_StatusNamesAShardThatIsDown(t *testing.T) {
	t.Parallel()
	b := setup(t)
	store := &shardedStore{Store: b.Store}
	b.api.Store = store
	admin := b.token(t, "")
	for _, path := range []string{"/v1/status", "/v1/tenants/acme/status"} {
		troubles := func() []ops.Trouble { return body[ops.HealthReport](t, b.get(t, admin, path), http.StatusOK).Troubles }
		store.down = false
		require.Empty(t, troubles())
		store.down = true
		require.Equal(t, []ops.Trouble{{Kind: shards.DownCode, Severity: ops.SeverityCritical, Next: shardDownAdvice}}, troubles())
	}
}
