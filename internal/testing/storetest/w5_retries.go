package storetest

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *suite) TestW5_ErrorsAreKeptFive(t *testing.T) {
	b.materialize(t, effect(1, lane, b.store.Now()))
	for i := 1; i <= trigger.ErrorsKept+2; i++ {
		row := b.claimOne(t, lane, time.Minute)
		s := trigger.Settle{
			Fence: row.Fence(), At: b.store.Now(), To: trigger.StatePending, NotBefore: b.store.Now(),
			Error: &trigger.AttemptError{At: b.store.Now(), Attempt: row.Attempts, Message: fmt.Sprint("e", i)},
		}
		if i == 1 {
			s.Rendered = "body"
		}
		require.True(t, b.settle(t, s))
	}
	row := b.row(t, effect(1, lane, b.store.Now()).ID)
	require.Len(t, row.Errors, trigger.ErrorsKept)
	require.Equal(t, "e7", row.Errors[4].Message)
	require.Equal(t, "e3", row.Errors[0].Message)
	require.Equal(t, "body", row.Rendered)
	require.Equal(t, 7, row.Attempts)

	// A hand-back takes its attempt with it.
	claimed := b.claimOne(t, lane, time.Minute)
	require.True(t, b.settle(t, trigger.Settle{Fence: claimed.Fence(), At: b.store.Now(), To: trigger.StatePending, NotBefore: b.store.Now(), HandBack: true}))
	require.Equal(t, 7, b.row(t, row.ID).Attempts)
	claimed = b.claimOne(t, lane, time.Minute)
	require.True(t, b.settle(t, trigger.Settle{Fence: claimed.Fence(), At: b.store.Now(), To: trigger.StateFailed, Reason: trigger.ReasonPermanent}))
	failed := b.row(t, row.ID)
	require.Equal(t, trigger.StateFailed, failed.State)
	require.Equal(t, trigger.ReasonPermanent, failed.Reason)
}
