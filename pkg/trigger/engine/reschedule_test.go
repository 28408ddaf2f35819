package engine

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/admission"
	"github.com/triggerd/triggerd/internal/engine/gate"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A served lane asks for another round. If that round finds the lane again, the worker spins.
func TestW9_ALaneThatStaysDueIsNotServed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		for delay, want := range map[time.Duration]admission.Outcome{300 * time.Microsecond: admission.Blocked, time.Millisecond: admission.Served} {
			store := boardmem.New()
			dueLanes := func() []trigger.Lane {
				lanes, err := store.LanesDue(t.Context(), store.Now(), 1)
				require.NoError(t, err)
				return lanes
			}
			require.NoError(t, store.LaneMarkMany(t.Context(), []trigger.LaneMark{{TenantID: "acme", Lane: "bot", Due: store.Now()}}))
			w := &EffectWorker{Lanes: store, Clock: store, Epochs: store}
			got, err := w.reschedule(t.Context(), &visit{Visit: gate.Visit{Visit: &admission.Visit{Lane: dueLanes()[0]}}}, store.Now().Add(delay))
			require.NoError(t, err)
			require.Equal(t, want == admission.Served, len(dueLanes()) == 0, delay)
			require.Equal(t, want, got, delay)
		}
	})
}
