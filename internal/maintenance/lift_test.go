package maintenance

import (
	"context"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// liftRecorder records the tenants whose heads are lifted.
type liftRecorder struct {
	trigger.Store
	lifted []string
}

func (s *liftRecorder) HeadLift(ctx context.Context, tenantID string) (trigger.Lifted, error) {
	s.lifted = append(s.lifted, tenantID)
	return s.Store.HeadLift(ctx, tenantID)
}

func TestTheJanitorLiftsOnlyHeadsThatTheRelayHasNot(t *testing.T) {
	t.Parallel()
	s := &liftRecorder{Store: boardmem.New()}
	for _, id := range []string{"busy", "idle"} {
		require.NoError(t, s.Tenants().Save(t.Context(), &trigger.Tenant{ID: id, Revision: 1}))
	}
	relay := &board.Relay{Cards: s, Log: s, Heads: s}
	event := trigger.Event{TenantID: "busy", Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{EID: "e1"}}
	_, _, err := relay.AppendNew(t.Context(), event, time.Now())
	require.NoError(t, err)

	j := NewJanitor(s, &Membership{Logger: zerolog.Nop()}, relay, 0, 0)
	require.NoError(t, j.round(t.Context()))
	require.Equal(t, []string{"busy", "idle"}, s.lifted)
}
