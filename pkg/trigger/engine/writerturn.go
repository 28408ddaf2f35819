package engine

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/engine/turnwait"
	"github.com/triggerd/triggerd/internal/engine/wakeups"
	"github.com/triggerd/triggerd/internal/store/chain"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Replicas take turns with a tenant's log: the one that allocated the seq after the cursor matches the next
// batch. The others leave the tenant alone until the head's DrainAfter, which that replica has set. This only
// saves double work, which is harmless (T1, no lost matches).
var (
	// turnHold is how long a turn lasts at most, and so the longest delay that a dead writer adds.
	turnHold = batch.Limit{Commands: 30, Min: 500 * time.Millisecond, Max: 10 * time.Second}
	// othersHold is the longest turn to expect of another replica, whose commands may be slower.
	othersHold = batch.Limit{Commands: 4 * turnHold.Commands, Min: turnHold.Min, Max: turnHold.Max}
)

const (
	// clockMargin is how far a replica's estimate of the database's time is expected to lag.
	clockMargin = 20 * time.Millisecond
	// ownMax bounds a tenant's remembered allocations.
	ownMax = 1000
)

type seqRange struct{ first, last int64 }

// reservingLog is the log of a relay whose replica has a tail.
type reservingLog struct {
	trigger.EventLog
	reserver trigger.SeqReserver // or nil
	handover *handover
	wakeups  *wakeups.Set
}

// SeqAllocate implements trigger.EventLog. While the tail runs, it reserves the seqs for that.
func (l reservingLog) SeqAllocate(ctx context.Context, tenantID string, n int, lost bool) (int64, error) {
	hold, allocated := l.Reserve(tenantID)
	if allocated != nil && batch.InCohort(ctx) {
		l.wakeups.Expect(tenantID)
	}
	if l.reserver == nil || allocated == nil {
		return l.EventLog.SeqAllocate(ctx, tenantID, n, lost)
	}
	first, cursor, err := l.reserver.SeqReserve(ctx, tenantID, n, lost, hold)
	if err != nil {
		return 0, err
	}
	allocated(first, first+int64(n)-1, cursor)
	return first, nil
}

var _ chain.Reserver = reservingLog{}

// Reserve implements chain.Reserver.
func (l reservingLog) Reserve(tenantID string) (hold time.Duration, allocated func(first, last, cursor int64)) {
	h := l.handover
	h.mu.Lock()
	t, _ := h.tenants.Get(tenantID)
	h.mu.Unlock()
	if t == nil {
		return 0, nil
	}
	return turnHold.On(storeports.Timed(l.EventLog)), func(first, last, cursor int64) {
		h.mu.Lock()
		defer h.mu.Unlock()
		if cursor > 0 {
			t.cursor = cursor
		}
		t.own = append(t.own[max(0, len(t.own)-ownMax):], seqRange{first, last})
	}
}

// turn reports whether this replica has allocated any seq after the head's cursor, and the very next one.
func (h *handover) turn(head *trigger.Head) (later, next bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	t, _ := h.tenants.Get(head.TenantID)
	if t == nil {
		return false, false
	}
	if t.last <= head.Cursor {
		h.drop(t) // another replica has matched them
	}
	t.own = slices.DeleteFunc(t.own, func(r seqRange) bool { return r.last <= head.Cursor })
	return len(t.own) > 0, slices.ContainsFunc(t.own, func(r seqRange) bool { return r.first <= head.Cursor+1 })
}

// nextTurn returns how long the events after a batch are left to their writer. A full batch is part of a
// backlog, whose writer may be gone. A replica that writes nothing, or is alone, starts no turn either.
func (t *Tail) nextTurn(head *trigger.Head, full bool) time.Duration {
	if writes, _ := t.handover.turn(head); !writes || full || t.alone() {
		return 0
	}
	return turnHold.On(storeports.Timed(t.Log))
}

// awaitsTurn reports whether the tenant is left to another replica for now. If this one has later events, the
// tenant is woken when the other's batch should have ended, or later if reading the head took long (T6, fair between tenants).
func (t *Tail) awaitsTurn(head *trigger.Head, took time.Duration) bool {
	later, next := t.handover.turn(head)
	reserves := storeports.Of(t.Log).Reserver != nil
	// A longer wait is no turn, but follows an error or a hole.
	left := head.DrainAfter.Sub(t.Clock.Now())
	if next || !reserves || left <= clockMargin || left > othersHold.On(storeports.Timed(t.Log))+clockMargin {
		t.turnWaits.Remove(head.TenantID)
		return false
	}
	if later {
		t.turnWaits.Add(head.TenantID, head.Cursor, max(turnwait.Step.On(storeports.Timed(t.Log)), min(4*took, turnwait.Step.Max)), t.Wake)
	}
	return true
}
