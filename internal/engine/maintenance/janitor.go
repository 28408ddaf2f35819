// Package maintenance has a replica's background work that is not part of a launch: retention,
// deletion of tenants, membership, the fleet's numbers and the clock.
package maintenance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// Defaults and limits of the janitor (R4, retention).
const (
	EventRetentionDefault = 7 * 24 * time.Hour
	RowRetentionDefault   = 7 * 24 * time.Hour
	JanitorEveryDefault   = 10 * time.Minute
	// RetentionMin is the shortest retention of events: far longer than a relay
	// may take between reading an event and appending it (E2, once in the log).
	RetentionMin   = time.Hour
	janitorPage    = 500
	janitorPageMin = 10
	janitorTenants = 1000
	liftTogether   = 50
	// restMax is the longest time for which a tenant with nothing to remove is skipped.
	restMax = 24 * time.Hour
)

// Janitor removes old events and rows (R4, retention). An event goes when it is
// below the cursor, past its retention and no longer pending on its card. A done
// row goes when it is past its retention and its event is gone: a replica that
// reads the log again would create the row a second time otherwise. The janitor
// works in pages, smaller ones after failures. Any number may run; one is
// preferred. It first lifts the heads of all tenants (T4, restored heads).
type Janitor struct {
	*loop.Loop

	Cards   tracker.CardStore
	Log     trigger.EventLog
	Heads   trigger.Heads
	Outbox  trigger.EffectOutbox
	Tenants trigger.Table[trigger.Tenant]
	Clock   trigger.Clock
	Logger  zerolog.Logger
	// Events and Rows are the retentions.
	Events, Rows time.Duration
	// Runs is the retention of rows that are a record of work.
	Runs time.Duration

	begun, lifted bool
	// pages has the page sizes of tenants that failed: halved after each failure,
	// doubled after each success.
	pages map[string]int
	// resting has the time until which a tenant has nothing to remove. Asking all
	// tenants in each round would cost more than all else that an idle replica does.
	resting map[string]time.Time
	// bookmarks has the tenants with more than a page of old rows that stay.
	bookmarks map[string]bookmark
}

// NewJanitor returns a janitor with the retentions of events and rows.
func NewJanitor(s trigger.Store, m *Membership, events, rows time.Duration) *Janitor {
	j := &Janitor{Cards: s, Log: s, Heads: s, Outbox: s, Tenants: s.Tenants(), Clock: s, Logger: m.Logger, Events: events, Rows: rows}
	j.Loop = loop.New(loop.Config{
		Logger: m.Logger, Interval: JanitorEveryDefault, Failed: "janitor: a round failed; will retry",
		Task: "janitor", Prefers: m.Prefers, Delay: 2 * BeatEveryDefault, // until the replicas know each other; beats have jitter
	}, j.round)
	return j
}

// round cleans up, except in the first round. The first rounds also lift the heads of all
// tenants, until that has succeeded once.
func (j *Janitor) round(ctx context.Context) (err error) {
	if j.begun {
		err = j.Clean(ctx)
	}
	j.begun = true
	if !j.lifted {
		failed := liftAll(ctx, j.Heads, j.Tenants, j.Logger)
		if j.lifted = failed == nil; !j.lifted && ctx.Err() == nil {
			j.Logger.Error().Err(failed).Msg("janitor: the heads of some tenants could not be checked; will retry")
		}
	}
	return err
}

// Clean removes old data of all tenants. It goes on if some of them fail.
func (j *Janitor) Clean(ctx context.Context) error {
	var errs []error
	now := j.Clock.Now()
	maps.DeleteFunc(j.resting, func(_ string, until time.Time) bool { return !now.Before(until) })
	maps.DeleteFunc(j.bookmarks, func(_ string, b bookmark) bool { return !now.Before(b.until) })
	after := ""
	for ctx.Err() == nil {
		heads, err := j.Heads.HeadList(ctx, after, janitorTenants)
		if err != nil {
			return errors.Join(append(errs, err)...)
		}
		for i := range heads {
			after = heads[i].TenantID
			if _, rests := j.resting[after]; rests {
				continue
			}
			err := j.tenant(ctx, &heads[i])
			if err != nil {
				errs = append(errs, fmt.Errorf("clean up %s: %w", after, err))
			}
			j.resize(after, err == nil)
		}
		if len(heads) < janitorTenants {
			break
		}
	}
	return errors.Join(errs...)
}

// size returns how much of a tenant is removed at a time.
func (j *Janitor) size(tenantID string) int { return cmp.Or(j.pages[tenantID], janitorPage) }

// resize adapts the size after a success or a failure.
func (j *Janitor) resize(tenantID string, worked bool) {
	size := max(janitorPageMin, j.size(tenantID)/2)
	if worked {
		size = 2 * j.size(tenantID)
	}
	if size >= janitorPage {
		delete(j.pages, tenantID)
		return
	}
	if j.pages == nil {
		j.pages = make(map[string]int)
	}
	j.pages[tenantID] = size
}

func (j *Janitor) tenant(ctx context.Context, head *trigger.Head) error {
	if rests, err := j.rest(ctx, head); rests || err != nil {
		return err
	}
	if err := j.events(ctx, head); err != nil {
		return err
	}
	return j.rows(ctx, head)
}

// rest skips the tenant for a while if nothing will have to be removed in that
// time. Events and rows that come later are kept for longer than that.
func (j *Janitor) rest(ctx context.Context, head *trigger.Head) (bool, error) {
	events, rows := cmp.Or(j.Events, EventRetentionDefault), cmp.Or(j.Rows, RowRetentionDefault)
	now, span := j.Clock.Now(), min(events, rows, restMax)
	// Look up to the end of the log, because the cursor may get there in that time.
	first, err := j.Log.EventRefs(ctx, head.TenantID, 0, head.Seq, j.size(head.TenantID))
	if err != nil || len(loggedBefore(first, now.Add(span-events))) > 0 {
		return false, err
	}
	for _, err := range j.oldRows(ctx, head.TenantID, oldestKept(head, first), now.Add(span-rows)) {
		return false, err
	}
	if j.resting == nil {
		j.resting = make(map[string]time.Time)
	}
	j.resting[head.TenantID] = now.Add(span)
	return true, nil
}

// oldestKept returns the seq of the oldest event in the log, given the log's first
// events. Rows of later events must stay: reading the log again would make them a
// second time (R3, no overwrite).
func oldestKept(head *trigger.Head, first []trigger.EventRef) int64 {
	if len(first) == 0 {
		return head.Seq + 1
	}
	return first[0].Seq
}

// loggedBefore returns the first events, up to the last one that was logged before a
// time. An event without a time is as old as the next one that has a time.
func loggedBefore(first []trigger.EventRef, t time.Time) []trigger.EventRef {
	old := 0
	for i, e := range first {
		if e.LoggedAt.IsZero() {
			continue
		}
		if !e.LoggedAt.Before(t) {
			break
		}
		old = i + 1
	}
	return first[:old]
}

// events removes events up to the cursor, oldest first and without gaps. It stops
// at an event that is still pending on its card, or whose row is still marked as
// unannounced: a relay or an announcer that resumes would append it a second time.
func (j *Janitor) events(ctx context.Context, head *trigger.Head) error {
	before := j.Clock.Now().Add(-cmp.Or(j.Events, EventRetentionDefault))
	size := j.size(head.TenantID)
	for ctx.Err() == nil {
		first, err := j.Log.EventRefs(ctx, head.TenantID, 0, head.Cursor, size)
		page := loggedBefore(first, before)
		if err != nil || len(page) == 0 {
			return err
		}
		eids := make([]string, len(page))
		for i, e := range page {
			eids[i] = e.EID
		}
		pending, err := j.Cards.CardPendingEIDs(ctx, head.TenantID, eids)
		if err != nil {
			return err
		}
		unannounced, err := j.unannounced(ctx, head.TenantID, eids)
		if err != nil {
			return err
		}
		var seqs []int64
		for _, e := range page {
			if slices.Contains(pending, e.EID) || slices.Contains(unannounced, trigger.ReportedRow(e.EID)) {
				break
			}
			seqs = append(seqs, e.Seq)
		}
		if len(seqs) == 0 {
			return nil
		}
		if err := j.Log.EventRemoveMany(ctx, head.TenantID, seqs); err != nil {
			return err
		}
		if len(seqs) < len(page) || len(page) < size {
			return nil
		}
	}
	return ctx.Err()
}

// unannounced returns the reported rows whose announcement is not confirmed yet.
func (j *Janitor) unannounced(ctx context.Context, tenantID string, eids []string) ([]string, error) {
	var rows []string
	for _, eid := range eids {
		if id := trigger.ReportedRow(eid); id != "" {
			rows = append(rows, id)
		}
	}
	if len(rows) == 0 {
		return nil, nil
	}
	return j.which(ctx, tenantID, rows, (*trigger.Effect).Unannounced)
}

// rows removes done and discarded rows whose event is gone and will not be matched
// again. An open poison row carries its event and may be replayed, so it keeps the
// event's other rows.
func (j *Janitor) rows(ctx context.Context, head *trigger.Head) error {
	first, err := j.Log.EventRefs(ctx, head.TenantID, 0, head.Seq, 1)
	if err != nil {
		return err
	}
	before := j.Clock.Now().Add(-cmp.Or(j.Rows, RowRetentionDefault))
	kept := 0
	for old, err := range j.oldRows(ctx, head.TenantID, oldestKept(head, first), before) {
		if err != nil {
			return err
		}
		gone, err := j.gone(ctx, head.TenantID, old)
		if err != nil {
			return err
		}
		if gone, err = j.withoutRecords(ctx, head.TenantID, gone); err != nil {
			return err
		}
		if len(gone) > 0 {
			if err := j.Outbox.EffectRemoveMany(ctx, head.TenantID, gone, before); err != nil {
				return err
			}
		}
		if kept += len(old) - len(gone); kept > janitorPage {
			j.skipKept(head.TenantID, old[len(old)-1].ID)
		}
	}
	return ctx.Err()
}

// oldRows returns the done and discarded rows that were last written before a time, of
// events below a seq, in pages. It stops at an event that was logged after that time:
// no row is older than its event, and later events are younger. So the rows that stay
// cost one page, unless they were written long after their events.
func (j *Janitor) oldRows(ctx context.Context, tenantID string, below int64, before time.Time) iter.Seq2[[]trigger.EffectSeq, error] {
	return func(yield func([]trigger.EffectSeq, error) bool) {
		size := j.size(tenantID)
		after := j.bookmarks[tenantID].afterID
		for ctx.Err() == nil {
			page, err := j.Outbox.EffectsOver(ctx, tenantID, after, below, size)
			if err != nil {
				yield(nil, err)
				return
			}
			var old []trigger.EffectSeq
			for _, row := range page {
				if row.UpdatedAt.Before(before) {
					old = append(old, row)
				}
			}
			if len(old) > 0 && !yield(old, nil) || len(page) < size || !page[size-1].LoggedAt.Before(before) {
				return
			}
			after = page[size-1].ID
		}
	}
}

// gone returns the ids of the rows whose event has no open poison row. The row of a `then` action stays
// as long as its launch, which could create it again.
func (j *Janitor) gone(ctx context.Context, tenantID string, rows []trigger.EffectSeq) (ids []string, err error) {
	poison := make([]string, len(rows))
	for i, row := range rows {
		poison[i] = trigger.PoisonID(trigger.EventID(tenantID, row.EventSeq))
	}
	open, err := j.which(ctx, tenantID, slices.Compact(slices.Clone(poison)), func(row *trigger.Effect) bool { return !row.State.Over() })
	if err != nil {
		return nil, err
	}
	var launches []string
	for _, row := range rows {
		if id := trigger.ThenLaunchID(row.ID); id != "" {
			launches = append(launches, id)
		}
	}
	if len(launches) > 0 {
		if launches, err = j.which(ctx, tenantID, slices.Compact(launches), func(*trigger.Effect) bool { return true }); err != nil {
			return nil, err
		}
	}
	for i, row := range rows {
		if slices.Contains(launches, trigger.ThenLaunchID(row.ID)) {
			continue
		}
		if !slices.Contains(open, poison[i]) {
			ids = append(ids, row.ID)
		}
	}
	return ids, nil
}

// which returns the ids whose rows exist and whose summaries meet the condition.
func (j *Janitor) which(ctx context.Context, tenantID string, ids []string, meets func(*trigger.Effect) bool) (out []string, err error) {
	rows, err := j.Outbox.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, IDs: ids}.Select(trigger.ViewSummary))
	for i := range rows {
		if meets(&rows[i]) {
			out = append(out, rows[i].ID)
		}
	}
	return out, err
}

// liftAll lifts the heads of all tenants (T4, restored heads), also if some fail. A
// relay lifts a head before its first allocation; liftAll finds restored tenants
// that emit nothing.
func liftAll(ctx context.Context, heads trigger.Heads, tenants trigger.Table[trigger.Tenant], log zerolog.Logger) error {
	var errs []error
	for after := ""; ctx.Err() == nil; {
		page, err := tenants.Page(ctx, "", after, janitorTenants)
		if err != nil {
			return errors.Join(append(errs, fmt.Errorf("lift heads: %w", err))...)
		}
		var ids []string
		for _, t := range page {
			after = t.ID
			if t.DeletingAt.IsZero() {
				ids = append(ids, t.ID)
			}
		}
		for some := range slices.Chunk(ids, liftTogether) {
			errs = append(errs, liftSome(ctx, heads, log, some)...)
		}
		if len(page) < janitorTenants {
			break
		}
	}
	return errors.Join(append(errs, ctx.Err())...)
}

// liftSome lifts heads as a cohort if the store has time to spare and can share their commands, or else one by one.
// Behind a router it always uses a cohort, because a single lift asks several shards.
func liftSome(ctx context.Context, heads trigger.Heads, log zerolog.Logger, tenantIDs []string) []error {
	errs := make([]error, len(tenantIDs))
	cluster := storeports.Of(heads).Shards
	if routed := cluster != nil && cluster.Routed(); !routed && storeports.Chains(heads) == nil {
		for i, id := range tenantIDs {
			errs[i] = board.LiftHead(ctx, heads, log, id)
		}
		return errs
	}
	var begun atomic.Int64
	batch.Fork(ctx, len(tenantIDs), func(ctx context.Context) {
		i := begun.Add(1) - 1
		errs[i] = task.Run(nil, func() error { return board.LiftHead(ctx, heads, log, tenantIDs[i]) })
	})
	return errs
}
