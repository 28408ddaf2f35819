package rows

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestOnlyTheSettleOfAPlainLaunchCanWait(t *testing.T) {
	t.Parallel()
	done := trigger.Settle{To: trigger.StateDone}
	assert.True(t, CanWait(&trigger.Effect{}, &done))
	assert.False(t, CanWait(&trigger.Effect{}, &trigger.Settle{To: trigger.StatePending}), "a retry")
	for name, row := range map[string]*trigger.Effect{
		"an order":      {OrderKey: "card"},
		"a limit":       {Slot: "bot/1"},
		"a label":       {Consume: []string{"go"}},
		"an unsafe bot": {Replay: trigger.ReplayUnsafe},
		"an action":     {Kind: trigger.KindAction},
	} {
		assert.False(t, CanWait(row, &done), name)
	}
}
