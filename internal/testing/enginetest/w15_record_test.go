package enginetest

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// approvedOnce adds an outsider's card with which a trusted person fires a trigger with a one-shot label.
func (r *Replica) approvedOnce(t *testing.T, with ...func(*trigger.BotSpec)) {
	t.Helper()
	r.ReportingBot(t, "bot", with...)
	r.Subscribe(t, Tenant, "s1", "bot", "agent", func(s *trigger.Subscription) { s.Consume = []string{"agent"} })
	r.Change(t, Tenant, "c1", openedBy(tracker.Account{}))
}

// requireApprovedLaunch checks that the card records the approval, and that its label has started one run.
func (r *Replica) requireApprovedLaunch(t *testing.T) {
	t.Helper()
	card, err := r.Board.CardGet(t.Context(), Tenant, "c1")
	require.NoError(t, err)
	require.True(t, card.Approved())
	require.Empty(t, card.Labels)
	require.Equal(t, map[trigger.State]int{trigger.StateRunning: 1}, r.States(t))
}

func TestW15_ACrashLosesNeitherTheApprovalNorTheLabel(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for n, died := 0, true; died; n++ {
		synctest.Test(t, func(t *testing.T) {
			store := boardmem.New()
			dying := &Faults{Store: store}
			r := NewReplica(dying, "r1", AcceptsAll)
			r.approvedOnce(t)
			seen := 0
			dying.SetCut(DieAt(t, n, &seen))
			stop := r.StartCore(t)
			Pass(time.Second)
			stop()
			died = seen > n
			r = NewReplica(store, "r2", AcceptsAll)
			r.StartCore(t)
			Pass(TakenOver)
			r.requireApprovedLaunch(t)
		})
	}
}

func TestW15_AFetchRecordsTheApproval(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		r.approvedOnce(t, Pulls)
		r.StartCore(t)
		Pass(time.Second)
		require.Len(t, r.Fetch(t, "laptop", "f1"), 1)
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
		r := NewReplica(store, "r1", AcceptsAll)
		store.call = sync.OnceFunc(func() { r.Change(t, Tenant, "c1", authorEdits) })
		r.approvedOnce(t)
		r.StartCore(t)
		row := r.settled(t)
		require.Equal(t, trigger.ReasonOutsiderEdit, row.Reason)
		require.False(t, row.ConsumeMarked)
	})
}
