package rows

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A loop that creates a card on each pass must not hide in the bulk change that began it.
func TestOccurrenceIsInheritedUntilALoopRepeats(t *testing.T) {
	row := &trigger.Effect{SubscriptionID: "split", CardID: "c3"}
	row.Event.BoardEvent = tracker.BoardEvent{At: time.Unix(60, 0), Bulk: "call", Cause: tracker.Cause{}.Then("other", "c1")}
	var first, second tracker.BoardEvent
	InheritOccurrence(&first, row)
	require.Equal(t, tracker.BoardEvent{OccurredAt: row.Event.At, Bulk: "call"}, first)

	row.Event.Cause = row.Event.Cause.Then("split", "c2")
	InheritOccurrence(&second, row)
	require.Zero(t, second)
}
