package meter

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// fires reports whether a new row is a firing of a members' trigger. A timer's row only starts to wait.
func fires(row *trigger.Effect) bool { return row.Members != "" && row.Timer == "" }

// isRun reports whether a new row counts. A cut loop does nothing, and so is free.
func isRun(row *trigger.Effect) bool { return fires(row) && row.Outcome != trigger.OutcomeLoopCut }

// isLimited reports whether a new row is left out at the limit: a firing, or the failure of members' conditions.
func isLimited(row *trigger.Effect) bool { return fires(row) || row.MemberPoison }

func anyLimited(rows []trigger.Effect) bool {
	for i := range rows {
		if isLimited(&rows[i]) {
			return true
		}
	}
	return false
}

// Batch removes the rows of a batch that exceed the allowance, and marks the other firings. It returns the head with which
// to move the cursor past the batch. An error that wraps tracker.ErrConflict says that another replica has moved it,
// or that a trigger was changed meanwhile.
func (m *Meter) Batch(ctx context.Context, head *trigger.Head, rows *[]trigger.Effect) (*trigger.Head, error) {
	if m == nil || !anyLimited(*rows) {
		return head, nil
	}
	allowance, err := m.limit(ctx, head.TenantID)
	if err != nil {
		return nil, err
	}
	allowance.Usage = head.MemberUsage
	if allowance.Usage == nil && allowance.Metering() == trigger.MeteredLimited { // the tail may have known the cursor without a read
		stored, err := m.Store.HeadGet(ctx, head.TenantID)
		if err != nil {
			return nil, fmt.Errorf("read the members' usage: %w", err)
		}
		if stored.Cursor != head.Cursor { // its usage includes some of these rows
			return nil, tracker.ErrConflict
		}
		allowance.Usage = stored.MemberUsage
	}
	metered := *head
	var skipped []scheduledTime
	metered.Metered, skipped = admit(allowance, rows, m.loggedAt)
	if err := m.recordSkipped(ctx, head.TenantID, skipped); err != nil {
		return nil, err
	}
	m.reportIfUsedUp(head.TenantID, allowance, metered.Metered)
	return &metered, nil
}

// Rematch is Batch for the rows of an event behind the cursor. It calls write with those that are admitted, and
// counts the new ones.
func (m *Meter) Rematch(ctx context.Context, tenantID string, rows []trigger.Effect, write func([]trigger.Effect) error) error {
	if m == nil || !anyLimited(rows) {
		return write(rows)
	}
	allowance, err := m.read(ctx, tenantID)
	if err != nil {
		return err
	}
	q := trigger.EffectQuery{TenantID: tenantID, EventID: trigger.EventID(tenantID, rows[0].EventSeq)}
	stored, err := m.Store.EffectList(ctx, q.Select(trigger.ViewStatus))
	if err != nil {
		return err
	}
	exists := make(map[string]bool, len(stored))
	for i := range stored {
		exists[stored[i].ID] = true
	}
	var fresh, again []trigger.Effect
	for i := range rows {
		if exists[rows[i].ID] {
			again = append(again, rows[i])
		} else {
			fresh = append(fresh, rows[i])
		}
	}
	used, _ := admit(allowance, &fresh, func(*trigger.Effect) time.Time { return m.Store.Now() })
	if err := write(append(fresh, again...)); err != nil {
		return err
	}
	m.add(ctx, tenantID, allowance, used)
	return nil
}

// admit keeps the firings that the allowance has room for, in the order of their events. It returns their usage, or nil
// if there is none, and the scheduled times that have lost a row.
func admit(allowance member.Allowance, rows *[]trigger.Effect, timeOf func(*trigger.Effect) time.Time) (_ *trigger.MemberUsage, skipped []scheduledTime) {
	months := make(map[string]trigger.MonthUsage)
	dropped := make(map[string]bool)
	for i := range *rows {
		row := &(*rows)[i]
		if !isLimited(row) {
			continue
		}
		at := timeOf(row)
		used := months[trigger.MonthOf(at)]
		if used.Runs < allowance.Left(at) {
			if fires(row) { // also a cut loop, which a person can rerun
				row.Metered = allowance.Metering()
			}
			if !isRun(row) {
				continue
			}
			used.Runs++
		} else {
			dropped[row.ID] = true
			if due, ok := scheduledTimeOf(&row.Event); ok && !slices.Contains(skipped, due) {
				skipped = append(skipped, due)
			}
			used.SkippedFrom = cmp.Or(used.SkippedFrom, row.EventSeq)
			used.SkippedTo = row.EventSeq
		}
		months[trigger.MonthOf(at)] = used
	}
	if len(months) == 0 {
		return nil, nil
	}
	if len(dropped) > 0 {
		*rows = slices.DeleteFunc(*rows, func(row trigger.Effect) bool { return dropped[row.ID] || dropped[row.LaunchID] })
	}
	return &trigger.MemberUsage{Months: months}, skipped
}
