package ops

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Mona replayed the row. The subscription was discarded by another operator.
func TestExplain_NamesWhoDiscarded(t *testing.T) {
	row := trigger.Effect{State: trigger.StateDiscarded, History: []trigger.HistoryEntry{{Action: trigger.ActionReplay, By: "cli:mona", At: time.Unix(0, 0)}}}
	got := logEntry(&row, &trigger.Subscription{})
	require.NotContains(t, got.Sentence, "mona discarded it")
}

func TestExplain_TellsAHookFromATrigger(t *testing.T) {
	actor := tracker.Actor{Kind: tracker.ActorSystem, ID: "alerts~k3f9x2", Name: "alerts"}
	require.Equal(t, "the trigger alerts", actorText(actor))
	actor.Via = "hook:" + actor.ID
	require.Equal(t, "the hook alerts", actorText(actor))
}
