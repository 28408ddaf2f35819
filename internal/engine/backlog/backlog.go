// Package backlog bounds the bulk writes that wait for a tracker. The rest of a sweep thus stays in its trigger's own
// rows, where people can stop it (W31, people go first).
package backlog

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/writestate"
	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// WritesMax is how many bulk writes of a connection may be pending.
	WritesMax = 10
	// rowsMax and eventsMax bound the reads. If there is more to read, there is no room.
	rowsMax   = 200
	eventsMax = 500
	// waitMin and waitMax bound the interval at which a lane without room is checked.
	waitMin = 100 * time.Millisecond
	waitMax = 5 * time.Second
)

// Room returns how many more actions of a lane may be claimed, which is negative if too many are, and when it is worth
// asking again.
//
// A change is first a claimed action, then an event that the tail has yet to match, then a write, and perhaps a refusal.
// Room reads them in that order, so that it misses none that advances meanwhile.
func Room(ctx context.Context, store trigger.Store, tenantID string, lane bulkwork.Lane) (room int, wait time.Duration, err error) {
	if lane.SubscriptionID != "" {
		sub, err := store.Subscriptions().Get(ctx, tenantID, lane.SubscriptionID)
		if err != nil && !errors.Is(err, tracker.ErrNotFound) {
			return 0, 0, err
		}
		if err != nil || sub.Disabled || sub.Paused { // its rows are held or ended, and write nothing
			return math.MaxInt, 0, nil //nolint:nilerr // the trigger is deleted
		}
	}
	actions, err := liveRows(ctx, store, tenantID, bulkwork.Lane{Kind: bulkwork.Actions, HookID: lane.HookID}, trigger.StateClaimed)
	if err != nil {
		return 0, 0, err
	}
	events, err := unmatchedChanges(ctx, store, tenantID)
	if err != nil {
		return 0, 0, err
	}
	writes, err := liveRows(ctx, store, tenantID, bulkwork.Lane{Kind: bulkwork.Writes, HookID: lane.HookID}, "")
	if err != nil {
		return 0, 0, err
	}
	if len(writes) < rowsMax {
		if writes, err = withoutBrokenIssues(ctx, store, writes); err != nil {
			return 0, 0, err
		}
	}
	wait = waitMin
	for i := range writes { // the oldest shows how fast the tracker takes them
		wait = max(wait, store.Now().Sub(writes[i].CreatedAt)/WritesMax)
	}
	pending := len(actions) + events + len(writes)
	outage, err := writestate.ReadOutage(ctx, store, tenantID, lane.HookID)
	switch {
	case err != nil:
		return 0, 0, err
	case outage == nil:
		room, err = leaveRoom(ctx, store, lane, writes, WritesMax-pending)
		return room, min(wait, waitMax), err
	case store.Now().Before(outage.ProbeAt):
		return -pending, waitMax, nil
	}
	return 1 - pending, min(wait, waitMax), nil
}

// liveRows returns the pending and claimed rows of a connection's lanes, or only those in a state.
func liveRows(ctx context.Context, store trigger.Store, tenantID string, lanes bulkwork.Lane, state trigger.State) ([]trigger.Effect, error) {
	q := trigger.EffectQuery{TenantID: tenantID, EffectFilter: trigger.EffectFilter{State: state}, LanePrefix: lanes.Name(), Limit: rowsMax}
	found, err := store.EffectList(ctx, q.Select(trigger.ViewSummary))
	// A store that was written for an earlier release ignores the prefix.
	return slices.DeleteFunc(found, func(row trigger.Effect) bool { return !row.State.Live() || !strings.HasPrefix(row.Lane, q.LanePrefix) }), err
}

// unmatchedChanges counts the bulk changes of issues whose writes the tail has yet to create.
func unmatchedChanges(ctx context.Context, store trigger.Store, tenantID string) (n int, err error) {
	head, err := store.HeadGet(ctx, tenantID)
	if err != nil || head.Seq <= head.Cursor {
		return 0, err
	}
	if head.Seq-head.Cursor > eventsMax {
		return WritesMax, nil
	}
	events, err := store.EventList(bytelimit.Bare(ctx), tenantID, head.Cursor, head.Seq)
	for i := range events {
		e := &events[i]
		ofIssue := e.After != nil && e.After.External != nil
		if ofIssue && e.Source == trigger.SourceBoard && rows.WritesInBulk(e) {
			n++
		}
	}
	return n, err
}
