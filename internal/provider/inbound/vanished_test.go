package inbound

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/pausedby"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestA6_AVanishedLabelOutlastsThePauseOfAPolicy(t *testing.T) {
	t.Parallel()
	s := &trigger.Subscription{Paused: true, PausedBy: pausedby.Policy("mona")}
	s.Idle = "30d"
	s.If.LabelsNone = []string{"pinned"}
	require.True(t, lostLabel{name: "pinned"}.protects(s))
}
