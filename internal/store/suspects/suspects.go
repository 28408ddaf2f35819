// Package suspects tells a periodic check which tenants have changed since its previous round, so that a tenant with
// an open problem costs no command while nothing changes (T6, fair between tenants).
package suspects

import (
	"context"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// Every is how often each tenant counts as changed anyway. That covers a write that leaves no trace in an index.
	Every = time.Hour
	// slot divides Every. The tenants of one slot share their reads, and the slots spread the load.
	slot = time.Minute
	// recentOverlap covers the time between an audit entry and its change, and between a document's time and its write.
	recentOverlap = trigger.StoreTimeoutDefault
	// editOverlap covers the longest apply, which gives its documents the time of its plan.
	editOverlap = 5 * time.Minute
	// overdueAfter is less than the delay at which a poll becomes a problem.
	overdueAfter = 30 * time.Second
)

// Search compares each result of a trigger.SuspectIndex with the previous one. The zero value is ready, and its first
// result counts every tenant as changed. It is not safe for concurrent use.
type Search struct {
	at       time.Time
	versions map[string]string
	edits    map[string][]string
}

// Found is the result of one search.
type Found struct {
	// Troubled and Due are those of trigger.Suspects.
	Troubled, Due map[string]bool
	// Since is the time from which a change counts, with some overlap.
	Since time.Time

	changed map[string]bool
	// live is nil if the store can't tell.
	live map[string]bool
	all  bool
	// fromSlot and toSlot number the slots of the previous search and of this one.
	fromSlot, toSlot int64
}

// Next searches again. others has further troubled tenants, each with a text that changes with its trouble. After an
// error, the next result also covers this round.
func (s *Search) Next(ctx context.Context, index trigger.SuspectIndex, now time.Time, others map[string]string) (Found, error) {
	first := s.at.IsZero()
	from := s.at
	if first || now.Sub(from).Abs() >= Every {
		from = now
	}
	found, err := index.TenantsSuspect(ctx, trigger.SuspectQuery{
		Since: from.Add(-recentOverlap), EditedSince: from.Add(-editOverlap), OverdueBefore: now.Add(-overdueAfter), DueBy: now,
	})
	if err != nil {
		return Found{}, fmt.Errorf("find the tenants that may have a problem: %w", err)
	}
	out := Found{
		Troubled: setOf(found.Troubled), Due: setOf(found.Due), Since: from.Add(-recentOverlap),
		changed: setOf(found.Changed), all: !from.Equal(s.at), fromSlot: slotAt(from), toSlot: slotAt(now),
	}
	if found.Versions == nil { // the store can't tell what has changed, nor what a call without a tenant has edited
		maps.Copy(out.changed, out.Troubled)
		out.all = out.all || out.changed[""]
	} else {
		out.live = setOf(found.Live)
	}
	versions := make(map[string]string)
	maps.Copy(versions, found.Versions)
	for id, version := range others {
		out.Troubled[id] = true
		versions[id] += " " + version
	}
	s.markChanged(out.changed, versions, found.Edits)
	*s = Search{at: now, versions: versions, edits: found.Edits}
	return out, nil
}

// markChanged adds the tenants with another version, or with an edit that the previous search has not seen.
func (s *Search) markChanged(changed map[string]bool, versions map[string]string, edits map[string][]string) {
	for _, list := range []map[string]string{versions, s.versions} {
		for id := range list {
			if versions[id] != s.versions[id] {
				changed[id] = true
			}
		}
	}
	for id, list := range edits {
		seen := setOf(s.edits[id])
		if slices.ContainsFunc(list, func(edit string) bool { return !seen[edit] }) {
			changed[id] = true
		}
	}
}

// Changed reports whether a tenant may have changed since the previous search, or its hourly slot has begun.
func (f *Found) Changed(tenantID string) bool {
	const slots = int64(Every / slot)
	own := int64(crc32.ChecksumIEEE([]byte(tenantID))) % slots
	latestOwn := f.toSlot - (f.toSlot-own)%slots
	return f.all || f.changed[tenantID] || latestOwn > f.fromSlot
}

// MayHaveLiveRows reports whether a tenant may have a pending or claimed row.
func (f *Found) MayHaveLiveRows(tenantID string) bool { return f.live == nil || f.live[tenantID] }

func slotAt(t time.Time) int64 { return t.Unix() / int64(slot/time.Second) }

func setOf(ids []string) map[string]bool {
	set := make(map[string]bool, len(ids))
	for _, id := range ids {
		set[id] = true
	}
	return set
}
