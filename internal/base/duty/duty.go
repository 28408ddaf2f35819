// Package duty limits which share of the time a tenant's work takes on one replica.
package duty

import (
	"time"

	"github.com/triggerd/triggerd/internal/base/cache"
)

const (
	// Burst is how much unused time a tenant can save up.
	Burst = 5 * time.Second
	// tenantsMax bounds the memory. A tenant that is forgotten begins with a whole Burst.
	tenantsMax = 10_000
)

// Budget gives each tenant one second for each second that passes. The zero value is ready, and safe for concurrent use.
type Budget struct {
	paidUntil cache.Map[string, time.Time]
}

// Spend charges work that began at a time, and returns when the tenant may begin more. A negative cost is a refund.
func (b *Budget) Spend(tenantID string, began time.Time, cost time.Duration) time.Time {
	return b.paidUntil.Update(tenantID, tenantsMax, func(paid time.Time) time.Time { return charged(paid, began, cost) })
}

// Reserve charges work that is about to begin, unless the tenant is in debt. It then returns when the debt ends.
func (b *Budget) Reserve(tenantID string, now time.Time, cost time.Duration) (retryAt time.Time, ok bool) {
	retryAt = b.paidUntil.Update(tenantID, tenantsMax, func(paid time.Time) time.Time {
		if ok = !paid.After(now); !ok {
			return paid
		}
		return charged(paid, now, cost)
	})
	return retryAt, ok
}

func charged(paid, now time.Time, cost time.Duration) time.Time {
	if oldest := now.Add(-Burst); paid.Before(oldest) {
		paid = oldest
	}
	return paid.Add(cost)
}
