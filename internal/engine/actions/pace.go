package actions

import (
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A tenant's actions share one lane, and each causes an event and a launch of the feed. So under runs_per_month, members'
// actions become due at a fixed pace (W9, fair shares). A row that is not due costs nothing, and delays no other row.

const (
	// actionCost is the time between two actions: ten a second.
	actionCost = time.Second / 10
	// actionBurst is how much unused time a tenant can save up.
	actionBurst = 2 * time.Second
	// pacedTenantsMax bounds the memory. A tenant that is forgotten begins with a whole burst.
	pacedTenantsMax = 10_000
)

// Pace gives the new rows of members' actions their due times. The zero value is ready.
type Pace struct {
	latest cache.Map[string, pacedBatch] // by tenant
}

// pacedBatch is the time that the actions of the batch after a cursor have taken.
type pacedBatch struct {
	cursor     int64
	from, till time.Time
}

// Spread delays those metered rows of the batch after a head that exceed the pace.
func (p *Pace) Spread(head *trigger.Head, batch []trigger.Effect, now time.Time) {
	var paced []*trigger.Effect
	for i := range batch {
		if row := &batch[i]; IsOfLimitedMembers(row) && row.State == trigger.StatePending {
			paced = append(paced, row)
		}
	}
	if len(paced) == 0 {
		return
	}
	slices.SortFunc(paced, compareActions)
	due := p.reserve(head, time.Duration(len(paced))*actionCost, now)
	for _, row := range paced {
		if due.After(now) {
			row.NotBefore = due
			row.Postponed = &trigger.Postponement{Cause: string(waitcause.MemberPace)}
		}
		due = due.Add(actionCost)
	}
}

// reserve charges a batch, and returns when its first action is due. A batch that is matched again is charged once.
func (p *Pace) reserve(head *trigger.Head, cost time.Duration, now time.Time) time.Time {
	return p.latest.Update(head.TenantID, pacedTenantsMax, func(latest pacedBatch) pacedBatch {
		from := latest.till
		if isRepeated := latest.cursor == head.Cursor; isRepeated {
			from = latest.from
		}
		if oldest := now.Add(-actionBurst); from.Before(oldest) {
			from = oldest
		}
		return pacedBatch{cursor: head.Cursor, from: from, till: from.Add(cost)}
	}).from
}
