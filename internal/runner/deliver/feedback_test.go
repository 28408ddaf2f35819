package deliver

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAStoppedReviewLeavesItsThreads(t *testing.T) {
	t.Parallel()
	bot := trigger.ThreadComment{Bot: true, Review: "1"}
	stopped := trigger.ThreadComment{Review: "2"}
	other := trigger.ThreadComment{Review: "3"}
	thread := func(comments ...trigger.ThreadComment) trigger.LaunchThread {
		return trigger.LaunchThread{Comments: comments}
	}
	all := []trigger.LaunchThread{thread(bot), thread(bot, stopped), thread(stopped), thread(other, stopped)}
	require.Equal(t, []trigger.LaunchThread{thread(bot), thread(other)}, withoutReviews(all, func(id string) bool { return id == "2" }))
}
