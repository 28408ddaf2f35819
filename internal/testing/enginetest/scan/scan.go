// Package scan lets a test's store read as MongoDB does: a scan of an index is no snapshot.
//
// A write during the scan can move a document in the index. If the document moves forward, from behind the scan to
// ahead of it, the scan returns both versions. If it moves backward, or is inserted behind the scan, the scan misses it.
package scan

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Injector counts what the scans of a store have done. The zero value is ready.
type Injector struct {
	Repeated, Missed atomic.Int64

	behind atomic.Int64 // counts the documents that a scan could have missed
}

// Index describes the index that a read scans.
type Index[T any] struct {
	id    func(doc T) string
	order func(a, b T) int
	// inPlace is set if a document moves only among its own keys, and so never passes the scan backward.
	inPlace bool
}

// The indexes with a field that changes.
var (
	Lanes = Index[trigger.Lane]{
		id:    func(l trigger.Lane) string { return l.TenantID + "/" + l.Lane },
		order: func(a, b trigger.Lane) int { return a.DueAt.Compare(b.DueAt) },
	}
	Heads = Index[trigger.Head]{
		id:    func(h trigger.Head) string { return h.TenantID },
		order: func(a, b trigger.Head) int { return a.DrainAfter.Compare(b.DrainAfter) },
	}
	PendingCards = Index[tracker.PendingCard]{
		id:    func(c tracker.PendingCard) string { return c.TenantID + "/" + c.CardID },
		order: func(a, b tracker.PendingCard) int { return a.PendingAt.Compare(b.PendingAt) },
	}
	Unannounced = Index[trigger.Effect]{
		id:    rowID,
		order: func(a, b trigger.Effect) int { return a.AnnounceAt.Compare(b.AnnounceAt) },
	}
	Live = Index[trigger.Effect]{
		id: rowID,
		order: func(a, b trigger.Effect) int {
			return cmp.Or(cmp.Compare(a.State, b.State), a.NotBefore.Compare(b.NotBefore))
		},
	}
	Refs = Index[trigger.SubscriptionRef]{
		id: func(r trigger.SubscriptionRef) string { return r.ID },
		order: func(a, b trigger.SubscriptionRef) int {
			return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Revision, b.Revision))
		},
		inPlace: true,
	}
)

func rowID(row trigger.Effect) string { return row.ID }

// Merge returns the result of a scan, from snapshots at its beginning and its end. It repeats each document that has
// moved forward, and misses every other one that is new or has moved backward. A limit of 0 means none.
func (x Index[T]) Merge(in *Injector, first, last []T, limit int) (found []T) {
	for _, doc := range last {
		i := slices.IndexFunc(first, func(old T) bool { return x.id(old) == x.id(doc) })
		movedForward := i >= 0 && x.order(first[i], doc) < 0
		mayBeBehind := !x.inPlace && (i < 0 || x.order(first[i], doc) > 0)
		switch {
		case movedForward:
			in.Repeated.Add(1)
			found = append(found, first[i], doc)
		case mayBeBehind && in.behind.Add(1)%2 == 0:
			in.Missed.Add(1)
		default:
			found = append(found, doc)
		}
	}
	slices.SortStableFunc(found, x.order)
	if limit > 0 {
		found = found[:min(len(found), limit)]
	}
	return found
}

// LiveRows returns the rows that EffectNextDue scans.
func LiveRows(ctx context.Context, store trigger.EffectOutbox, tenantID, lane string) ([]trigger.Effect, error) {
	live, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, LanePrefix: lane, Limit: 100_000})
	slices.SortFunc(live, func(a, b trigger.Effect) int { return cmp.Compare(a.ID, b.ID) })
	return slices.DeleteFunc(live, func(row trigger.Effect) bool { return row.Lane != lane }), err
}

// NextDue returns the result of EffectNextDue for a scan of LiveRows.
func NextDue(live []trigger.Effect, err error) (due time.Time, ok bool, _ error) {
	if err != nil || len(live) == 0 {
		return time.Time{}, false, err
	}
	return slices.MinFunc(live, func(a, b trigger.Effect) int { return a.NotBefore.Compare(b.NotBefore) }).NotBefore, true, nil
}
