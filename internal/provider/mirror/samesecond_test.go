package mirror

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestAWebhookOfTheSameSecondRevertsNoPush(t *testing.T) {
	t.Parallel()
	at, fields := time.Unix(1000, 0), tracker.PullFields{Base: "main"}
	pull := tracker.PullRequest{State: tracker.PullOpen, UpdatedAt: at, Feedback: &tracker.PullFeedback{Head: "delivered"}}
	for yields, want := range map[bool]string{true: "stored", false: "delivered"} {
		card := &tracker.Card{PullRequest: fields, OwnPull: tracker.OwnPullMark{Head: "stored", UpdatedAt: at}}
		change := PullChange{OwnPull: &provider.OwnPull{PullRequest: pull, Fields: fields}, Yields: yields}
		_, _, err := change.Entries(card)[0].Apply(card, at)
		require.NoError(t, err)
		require.Equal(t, want, card.OwnPull.Head)
	}
}
