package actions

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"
	"unique"

	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A replica lists a card's unfinished actions once, and keeps their order as the card's queue. A check then reads only
// the first row that is ahead of its own, and the end of an action wakes the next. So an event's actions cost in
// proportion to their number (A2, in order). Only a stored row makes an action wait: the queue says which to read.

const (
	// queuesMax is how many cards' queues a replica keeps.
	queuesMax = 2000
	// queueRowsMin is how many rows a queue must have listed to be kept. Fewer are listed for each check.
	queueRowsMin = 8
	// A queue can miss a row that was released after a check had passed it. So it expires after queueAgeMax, or when
	// it has been idle for queueIdlePerRow times the rows that it has listed.
	queueIdlePerRow = 100 * time.Millisecond
	queueAgeMax     = 10 * time.Minute
	// firstListPage is small, because the rows of later events follow those that a check needs.
	firstListPage = 32
	// searchPageMax is small too, because each settle in flight may search a queue.
	searchPageMax = 64
)

// Queues caches what the actions of a card would each read again. The zero value is ready. A nil Queues caches nothing.
type Queues struct {
	byCard    cache.Map[cardKey, *queue]
	histories cache.Map[cardKey, history.Recent]
}

type cardKey struct{ tenantID, cardID string }

func cardKeyOf(row *trigger.Effect) cardKey { return cardKey{row.TenantID, row.CardID} }

// queue has those of a card's ordinary actions that may be about to be applied.
type queue struct {
	card cardKey
	// locked has a value while the queue is in use. That includes reads, so that concurrent checks share them.
	locked chan struct{}
	listing
}

// listing is the content of a queue.
type listing struct {
	// began is the time of the first check, and checked that of the latest.
	began, checked time.Time
	// upTo is the seq of the last event whose rows were listed.
	upTo int64
	// entries are in the order of compareActions.
	entries []entry
	// listed counts the rows that were read, and dropped the entries that were removed.
	listed, dropped int
	// actions has the `do` of the triggers that were read, by id; nil for a deleted one.
	actions map[string]*trigger.CardAction
	// pausedPolicies names the policies whose held rows were dropped.
	pausedPolicies []string
}

// entry identifies the row of an action. It is small, because a backlog has many.
type entry struct {
	seq   int64
	rank  int
	subID unique.Handle[string]
	// paced is IsOfLimitedMembers.
	paced bool
	// needsNoWake is set once Next has found that the row is not about to be applied.
	needsNoWake bool
}

func entryOf(row *trigger.Effect) entry {
	return entry{seq: row.EventSeq, rank: row.Rank, subID: unique.Make(row.SubscriptionID), paced: IsOfLimitedMembers(row)}
}

// mayBePassedBy reports whether a row follows the entry only if their actions oppose. Otherwise the members' pace would
// delay the operator's actions.
func (e entry) mayBePassedBy(row *trigger.Effect) bool { return e.paced && row.Members == "" }

func (e entry) compare(other entry) int {
	id := e.subID.Value()
	otherID := other.subID.Value()
	byName := cmp.Compare(tracker.NameOf(id), tracker.NameOf(otherID))
	return cmp.Or(cmp.Compare(e.seq, other.seq), cmp.Compare(e.rank, other.rank), byName, cmp.Compare(id, otherID))
}

// lock returns the queue of the row's card, which may be empty. Call unlock afterwards.
func (qs *Queues) lock(ctx context.Context, row *trigger.Effect) (*queue, error) {
	create := func() *queue { return &queue{card: cardKeyOf(row), locked: make(chan struct{}, 1)} }
	if qs == nil {
		q := create()
		return q, q.lock(ctx)
	}
	q := qs.byCard.GetOrCreate(cardKeyOf(row), queuesMax, create)
	return q, q.lock(ctx)
}

func (q *queue) lock(ctx context.Context) error {
	select {
	case q.locked <- struct{}{}:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for the actions of card %s: %w", q.card.cardID, ctx.Err())
	}
}

// unlock ends the use of a queue, and forgets the queue if it saves no reads.
func (qs *Queues) unlock(q *queue) {
	if q.listed < queueRowsMin {
		q.listing = listing{}
		if qs != nil {
			qs.byCard.Delete(q.card)
		}
	}
	<-q.locked
}

// isOutdatedFor reports whether rows may have been released or inserted together with the candidate's, after the
// queue had passed them.
func (q *queue) isOutdatedFor(c *rows.Candidate, now time.Time) bool {
	row := c.Row
	idle := now.Sub(q.checked) >= time.Duration(q.listed)*queueIdlePerRow
	if idle || now.Sub(q.began) >= queueAgeMax || c.Sub.UpdatedAt.After(q.began) {
		return true
	}
	if n := len(row.History); n > 0 && row.History[n-1].At.After(q.began) {
		return true
	}
	if mayBeResuming(c.Sub, now) && slices.Contains(q.pausedPolicies, c.Sub.Policy) {
		return true
	}
	_, found := q.find(entryOf(row))
	expected := row.EventSeq <= q.upTo && isOrdinaryDo(row) && row.FailingSince.IsZero()
	return expected && !found
}

// list adds the rows of the events up to a seq. After an error, the queue has whole events only.
func (q *queue) list(ctx context.Context, outbox trigger.EffectOutbox, upTo int64) error {
	if upTo <= q.upTo {
		return nil
	}
	query := trigger.EffectQuery{
		TenantID: q.card.tenantID, CardIDs: []string{q.card.cardID}, AfterID: trigger.EventID(q.card.tenantID, q.upTo+1), Limit: firstListPage,
		States: []trigger.State{trigger.StateHeld, trigger.StatePending, trigger.StateClaimed},
	}.Select(trigger.ViewSummary)
	var ofEvent []entry
	complete := func(seq int64) {
		slices.SortFunc(ofEvent, entry.compare)
		q.entries = append(q.entries, ofEvent...)
		q.upTo = seq
		ofEvent = ofEvent[:0]
	}
	for {
		page, err := outbox.EffectList(ctx, query)
		if err != nil {
			return rows.Lookup(err)
		}
		for i := range page {
			row := &page[i]
			if row.EventSeq > upTo {
				complete(upTo)
				return nil
			}
			if row.EventSeq-1 > q.upTo {
				complete(row.EventSeq - 1)
			}
			q.listed++
			if isOrdinaryDo(row) && (row.State.Live() || isHeldByPause(row)) {
				ofEvent = append(ofEvent, entryOf(row))
			}
		}
		if len(page) < query.Limit {
			complete(upTo)
			return nil
		}
		query.AfterID = page[len(page)-1].ID
		query.Limit = min(4*query.Limit, rows.PageSize)
	}
}

// find returns how many entries come before e, and whether the queue has e.
func (q *queue) find(e entry) (int, bool) {
	return slices.BinarySearchFunc(q.entries, e, entry.compare)
}

// drop removes entries, which must be in order.
func (q *queue) drop(passed ...entry) {
	for _, e := range slices.Backward(passed) {
		switch i, found := q.find(e); {
		case !found:
			continue
		case i == 0:
			q.entries = q.entries[1:]
		default:
			q.entries = slices.Delete(q.entries, i, i+1)
		}
		q.dropped++
	}
	if len(q.entries) == 0 { // an idle queue holds no memory
		q.entries = nil
		clear(q.actions)
	}
}

// first reads the rows of some entries in growing pages, until one passes the test. It returns that row, or nil, and
// a copy of the entries before it.
func (q *queue) first(ctx context.Context, outbox trigger.EffectOutbox, entries []entry, test func(*trigger.Effect) (bool, error)) (_ *trigger.Effect, passed []entry, _ error) {
	for size := 2; len(entries) > 0; size = min(4*size, searchPageMax) {
		page := entries[:min(size, len(entries))]
		entries = entries[len(page):]
		ids := make([]string, len(page))
		for i, e := range page {
			ids[i] = trigger.EffectID(trigger.EventID(q.card.tenantID, e.seq), e.subID.Value())
		}
		stored, err := outbox.EffectList(ctx, trigger.EffectQuery{TenantID: q.card.tenantID, IDs: ids}.Select(trigger.ViewSummary))
		if err != nil {
			return nil, nil, rows.Lookup(err)
		}
		for i, e := range page {
			if at := slices.IndexFunc(stored, func(row trigger.Effect) bool { return row.ID == ids[i] }); at >= 0 && isOrdinaryDo(&stored[at]) {
				if found, err := test(&stored[at]); found || err != nil {
					return &stored[at], passed, err
				}
			}
			passed = append(passed, e)
		}
	}
	return nil, passed, nil
}

// Next returns the action to wake after an attempt at a row has ended without a wait, or nil. It reads nothing unless
// the card has a queue.
func (qs *Queues) Next(ctx context.Context, outbox trigger.EffectOutbox, ended *trigger.Effect, now time.Time) (*trigger.Effect, error) {
	q, kept := qs.byCard.Get(cardKeyOf(ended))
	if !kept {
		return nil, nil
	}
	if err := q.lock(ctx); err != nil {
		return nil, err
	}
	defer qs.unlock(q)
	q.drop(entryOf(ended))
	behind, _ := q.find(entryOf(ended))
	// A pause ends many rows together. Each of them would otherwise read all the others.
	followers := q.entries[behind:]
	for len(followers) > 0 && followers[0].needsNoWake {
		followers = followers[1:]
	}
	next, passed, err := q.first(ctx, outbox, followers, func(row *trigger.Effect) (bool, error) { return isAboutToAct(row, now), nil })
	if err != nil {
		return nil, err
	}
	for i := range passed {
		followers[i].needsNoWake = true
	}
	if next == nil {
		qs.histories.Delete(q.card)
	}
	if next == nil || !awaitsEarlier(next, now) {
		return nil, nil
	}
	return next, nil
}

// awaitsEarlier reports whether a row is not due only because an earlier one came first at its last attempt.
func awaitsEarlier(row *trigger.Effect, now time.Time) bool {
	if row.State != trigger.StatePending || !row.NotBefore.After(now) || row.Postponed == nil {
		return false
	}
	return row.Postponed.ClaimID == row.ClaimID && row.Postponed.Cause == string(waitcause.EarlierWork)
}
