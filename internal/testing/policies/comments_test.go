package policies

import (
	"testing"
	"time"

	"github.com/triggerd/triggerd/internal/testing/tier"
)

// triggerd reopens the issue. Within two seconds, the author closes it, comments, and reopens it.
func TestT12_APersonRepeatsAnOwnWriteAfterAComment(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	repeats := story{
		{by: writer, does: opens},
		{after: later, by: mona, does: "+closed"},
		{after: 20 * time.Second, by: writer, does: comments},
		{after: 500 * time.Millisecond, by: writer, does: "+closed", late: latest},
		{after: 1100 * time.Millisecond, by: writer, does: "comment, -closed", mishap: reversed},
	}
	expectNoFaults(t, scene{policy: waitingForAuthor, tracker: gitea, feed: webhooks, stories: staggered(time.Second, 400*time.Millisecond, repeats)})
}
