package enginetest

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// approvedOnce adds an outsider's card with which a trusted person fires a trigger with a one-shot label.
func (r *replica) approvedOnce(t *testing.T, with ...func(*trigger.BotSpec)) {
	t.Helper()
	r.reporting(t, "bot", with...)
	r.subscribe(t, tenant, "s1", "bot", "agent", func(s *trigger.Subscription) { s.Consume = []string{"agent"} })
	r.change(t, tenant, "c1", openedBy(tracker.Account{}))
}

// requireApprovedLaunch checks that the card records the approval, and that its label has started one run.
func (r *replica) requireApprovedLaunch(t *testing.T) {
	t.Helper()
	card, err := r.Board.CardGet(t.Context(), tenant, "c1")
	require.NoError(t, err)
	require.True(t, card.Approved())
	require.Empty(t, card.Labels)
	require.Equal(t, map[trigger.State]int{trigger.StateRunning: 1}, r.states(t))
}

func TestW15_ACrashLosesNeitherTheApprovalNorTheLabel(t *testing.T) {
	t.Parallel()
	for n, died := 0, true; died; n++ {
		synctest.Test(t, func(t *testing.T) {
			store := boardmem.New()
			dying := &faults{Store: store}
			r := newReplica(dying, "r1", acceptsAll)
			r.approvedOnce(t)
			seen := 0
			dying.setCut(dieAt(t, n, &seen))
			stop := r.start(t)
			pass(time.Second)
			stop()
			died = seen > n
			r = newReplica(store, "r2", acceptsAll)
			r.start(t)
			pass(takenOver)
			r.requireApprovedLaunch(t)
		})
	}
}

func TestW15_AFetchRecordsTheApproval(t *testing.T) {
	virtual(t, acceptsAll, func(t *testing.T, r *replica) {
		r.approvedOnce(t, pulls)
		r.start(t)
		pass(time.Second)
		require.Len(t, r.fetch(t, "laptop", "f1"), 1)
		require.NoError(t, r.claimed(t, 0, "f1", trigger.RunGoing))
		r.requireApprovedLaunch(t)
	})
}

// beforeApproval is a store that calls a function before a write that approves a card for all triggers.
type beforeApproval struct {
	*boardmem.Store
	call func()
}

func (s *beforeApproval) CardsWrite(ctx context.Context, writes ...tracker.CardWrite) []error {
	if writes[0].Next.Approved() {
		s.call()
	}
	return s.Store.CardsWrite(ctx, writes...)
}

func TestW15_AnEditDuringTheRecordOfAnApprovalIsNotSent(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store := &beforeApproval{Store: boardmem.New()}
		r := newReplica(store, "r1", acceptsAll)
		store.call = sync.OnceFunc(func() { r.change(t, tenant, "c1", authorEdits) })
		r.approvedOnce(t)
		r.start(t)
		row := r.settled(t)
		require.Equal(t, trigger.ReasonOutsiderEdit, row.Reason)
		require.False(t, row.ConsumeMarked)
	})
}
