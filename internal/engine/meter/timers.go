package meter

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// backoffMin is the least time that a timer waits again at the limit. Each restart is a write that no limit bounds.
const backoffMin = 10 * time.Minute

// isUncountedTimer reports whether a row is a timer of a members' trigger that has yet to count. sub may be nil.
func isUncountedTimer(row *trigger.Effect, sub *trigger.Subscription) bool {
	return sub != nil && sub.ByMember && row.Members != "" && row.Timer != "" && row.Metered == ""
}

// Timers meters one page of a tenant's waiting rows.
type Timers struct {
	meter *Meter
	now   time.Time
	// tenantID and allowance are set for the first timer that is due.
	tenantID  string
	allowance *member.Allowance
	admitted  int
	released  int
}

// Timers begins a page. The caller must call End.
func (m *Meter) Timers(now time.Time) *Timers {
	return &Timers{meter: m, now: now}
}

// Admit amends what the announcer has decided for a row. A due timer is marked as counted, or else starts from zero.
func (t *Timers) Admit(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, result trigger.WaitResult) (trigger.WaitResult, error) {
	releases := result.State != trigger.StateWaiting && !result.State.Over() && !row.AwaitsTurn()
	if t.meter == nil || !releases || !isUncountedTimer(row, sub) {
		return result, nil
	}
	if t.allowance == nil {
		t.tenantID = row.TenantID
		allowance, err := t.meter.read(ctx, t.tenantID)
		if err != nil {
			return result, err
		}
		t.allowance = &allowance
	}
	if t.admitted >= t.allowance.Left(t.now) {
		again := rows.FromZero(sub, t.now)
		if earliest := t.now.Add(backoffMin); again.CheckAt.Before(earliest) {
			again.CheckAt = earliest
		}
		return again, nil
	}
	t.admitted++
	result.Metered = t.allowance.Metering()
	return result, nil
}

// Stored records that this replica's write has given a result to n rows.
func (t *Timers) Stored(result trigger.WaitResult, n int) {
	if result.Metered != "" {
		t.released += n
	}
}

// End counts the released timers.
func (t *Timers) End(ctx context.Context) {
	if t.released > 0 {
		t.meter.add(ctx, t.tenantID, *t.allowance, member.Runs(t.released, t.now))
	}
}

// ClaimedTimer counts a timer that a person has released before it was due, or lets it wait again. It passes any other
// claimed row. sub may be nil.
func (m *Meter) ClaimedTimer(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription) (*rows.Obstacle, error) {
	if m == nil || !isUncountedTimer(row, sub) || !row.Unsent() || row.Plan != nil {
		return nil, nil
	}
	now := m.Store.Now()
	allowance, err := m.read(ctx, row.TenantID)
	if err != nil {
		return nil, rows.Lookup(err)
	}
	if allowance.UsedUp(now) {
		return rows.AwaitTime(), nil
	}
	if err := m.Store.EffectUpdate(ctx, row.Fence(), trigger.MeteredStep(allowance.Metering())); err != nil {
		return nil, rows.Lookup(err)
	}
	row.Metered = allowance.Metering()
	m.add(ctx, row.TenantID, allowance, member.Runs(1, now))
	return nil, nil
}
