// Package meter counts the firings of members' triggers, and stops them at runs_per_month (T14, the meter).
//
// The count is on the tenant's head. That of a batch is added by the write that moves the cursor, so it is added once,
// however often the batch is matched. A timer is counted after the conditional write that releases it, by the replica
// whose write was applied. A crash in between loses that count.
package meter

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Meter is safe for concurrent use. All fields but UsedUp are required. A nil meter counts nothing, and stops nothing.
type Meter struct {
	Store interface {
		trigger.Heads
		trigger.EffectOutbox
		trigger.Clock
		Subscriptions() trigger.Table[trigger.Subscription]
	}
	// Tenant may return a tenant that is a few seconds old.
	Tenant   func(ctx context.Context, id string) (*trigger.Tenant, error)
	Defaults trigger.MemberLimits
	Logger   zerolog.Logger
	// UsedUp is called if a tenant may have reached its limit.
	UsedUp func(tenantID string)
}

// reportIfUsedUp calls UsedUp if the allowance has no room left after some more runs.
func (m *Meter) reportIfUsedUp(tenantID string, allowance member.Allowance, used *trigger.MemberUsage) {
	allowance.Usage = allowance.Usage.Plus(used)
	if m.UsedUp != nil && allowance.UsedUp(m.Store.Now()) {
		m.UsedUp(tenantID)
	}
}

// limit returns an allowance without its usage.
func (m *Meter) limit(ctx context.Context, tenantID string) (member.Allowance, error) {
	tenant, err := m.Tenant(ctx, tenantID)
	if err != nil {
		return member.Allowance{}, fmt.Errorf("read the members' limits: %w", err)
	}
	return member.Allowance{Limit: member.Limits(tenant, m.Defaults).RunsPerMonth}, nil
}

// read returns an allowance. It reads the usage only if there is a limit.
func (m *Meter) read(ctx context.Context, tenantID string) (member.Allowance, error) {
	allowance, err := m.limit(ctx, tenantID)
	if err == nil && allowance.Metering() == trigger.MeteredLimited {
		allowance.Usage, err = member.ReadUsage(ctx, m.Store, tenantID)
	}
	return allowance, err
}

// Restricts reports whether a trigger is a members' trigger under runs_per_month.
func (m *Meter) Restricts(ctx context.Context, sub *trigger.Subscription) (bool, error) {
	if m == nil || !sub.ByMember {
		return false, nil
	}
	allowance, err := m.limit(ctx, sub.TenantID)
	return err == nil && allowance.Metering() == trigger.MeteredLimited, err
}

// Stops reports whether a trigger would fire nothing now.
func (m *Meter) Stops(ctx context.Context, sub *trigger.Subscription) (bool, error) {
	if m == nil || !sub.ByMember {
		return false, nil
	}
	allowance, err := m.read(ctx, sub.TenantID)
	return err == nil && allowance.UsedUp(m.Store.Now()), err
}

// add counts runs outside a batch, also while the replica stops. used may be nil.
func (m *Meter) add(ctx context.Context, tenantID string, allowance member.Allowance, used *trigger.MemberUsage) {
	if used != nil {
		member.AddUsage(ctx, &m.Logger, m.Store, m.Store, tenantID, used)
	}
	m.reportIfUsedUp(tenantID, allowance, used)
}

// loggedAt returns the time whose month a new row counts toward. It is the same on every replica.
func (m *Meter) loggedAt(row *trigger.Effect) time.Time {
	return cmp.Or(row.Event.LoggedAt, m.Store.Now())
}
