package boardmongo_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW38_RecordingCostsNoCommand(t *testing.T) {
	t.Parallel()
	s, ctx := newSharing(t), t.Context()
	commands := func(tenant string, recorded, reported bool) (n int) {
		var rows []trigger.Effect
		var settles []trigger.Settle
		for i := range 50 {
			row := claimedRow(tenant, int64(i+1), "claim")
			rows = append(rows, row)
			settles = append(settles, trigger.Settle{Fence: row.Fence(), At: s.Now(), To: trigger.StateDone, Outcome: trigger.OutcomeLaunched})
			if recorded {
				settles[i].Exchanges = &[]trigger.Exchange{{Response: row.ID}}
			}
		}
		if reported {
			rows[0].State = trigger.StateRunning
		}
		_, err := s.EffectMaterialize(ctx, tenant, rows)
		require.NoError(t, err)
		s.together(func() {
			applied, err := s.EffectSettleMany(ctx, settles)
			require.NoError(t, err)
			assert.NotContains(t, applied, false)
		})()
		assert.True(t, s.sent(1, "updates"), "different responses share a statement")
		s.mu.Lock()
		defer s.mu.Unlock()
		for _, command := range s.latest {
			if collection, _ := command.Index(0).Value().StringValueOK(); collection == "trigger_effects" {
				n++
			}
		}
		return n
	}
	assert.Equal(t, 1, commands("a", true, false))
	assert.Equal(t, commands("b", false, true), commands("c", true, true), "if a report precedes a settle")
}
