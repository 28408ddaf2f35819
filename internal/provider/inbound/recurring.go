package inbound

import (
	"context"
	"errors"
	"fmt"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// sendFunc appends one custom event, unless the log has its id.
type sendFunc func(trigger.CustomEvent) (*trigger.SentEvent, error)

// recurrence sends the events of one request for one link, if their ids are hashes of their content. Such an id repeats
// when a state returns, as in down, up, down. So if the link has had an event of another kind since, the repetition
// gets that event's seq as a suffix of its id (E7, custom events count once).
//
// The link's receipt is saved after the events and before the response. After a crash in between, the sender's retry
// derives the same ids, and saves the receipt.
type recurrence struct {
	store trigger.Store
	// receipt has the revision 0 if the link has none.
	receipt *trigger.Receipt
	request string
	// before and after are the link's state before the request, and after the events that were sent so far.
	before, after trigger.LinkState
}

func readRecurrence(ctx context.Context, store trigger.Store, tenantID, link, request string) (*recurrence, error) {
	r := &recurrence{store: store, request: request}
	if err := r.read(ctx, tenantID, "link/"+digest([]byte(tracker.LinkKey(link)))); err != nil {
		return nil, err
	}
	r.before = r.receipt.Link.After
	if r.receipt.Fingerprint == request { // a request's own events don't make its redelivery new
		r.before = r.receipt.Link.Before
	}
	r.after = r.before
	return r, nil
}

func (r *recurrence) read(ctx context.Context, tenantID, id string) (err error) {
	r.receipt, err = r.store.Receipts().Get(ctx, tenantID, id)
	if errors.Is(err, tracker.ErrNotFound) {
		r.receipt = &trigger.Receipt{TenantID: tenantID, ID: id, Link: &trigger.LinkHistory{}}
		return nil
	}
	return err
}

// send chooses the event's id by asking sendOnce. If the log has that id too, sendAgain decides whether it is a repeat.
func (r *recurrence) send(event trigger.CustomEvent, sendOnce, sendAgain sendFunc) (*trigger.SentEvent, error) {
	otherKindAt := r.after.Seq
	if event.Kind == r.after.Kind {
		otherKindAt = r.after.OtherSeq
	}
	sent, err := sendOnce(event)
	if err == nil && sent.Duplicate && sent.Seq < otherKindAt {
		event.ID = fmt.Sprintf("%s/%d", event.ID, otherKindAt)
		sent, err = sendOnce(event)
	}
	if isKnown(sent, err) {
		sent, err = sendAgain(event)
	}
	if err == nil {
		r.after = merged(r.after, trigger.LinkState{Kind: event.Kind, Seq: sent.Seq})
	}
	return sent, err
}

// save merges the sent events into the link's receipt. It writes nothing if they were all known.
func (r *recurrence) save(ctx context.Context) error {
	for range retry.Attempts(ctx) {
		next := *r.receipt
		after := merged(next.Link.After, r.after)
		if after == next.Link.After {
			return nil
		}
		next.Revision++
		next.At = r.store.Now()
		next.Link = &trigger.LinkHistory{Before: next.Link.Before, After: after}
		if after.Seq == r.after.Seq { // no concurrent request has a later event
			next.Fingerprint = r.request
			next.Link.Before = r.before
		}
		err := r.store.Receipts().Save(ctx, &next)
		if !errors.Is(err, tracker.ErrConflict) {
			return err
		}
		if err := r.read(ctx, next.TenantID, next.ID); err != nil {
			return err
		}
	}
	return fmt.Errorf("record the latest event of a link: %w", tracker.ErrConflict)
}

// merged returns the state after the events of both states, whatever their order.
func merged(a, b trigger.LinkState) trigger.LinkState {
	if a.Seq < b.Seq {
		a, b = b, a
	}
	if a.Kind == b.Kind {
		a.OtherSeq = max(a.OtherSeq, b.OtherSeq)
	} else {
		a.OtherSeq = max(a.OtherSeq, b.Seq)
	}
	return a
}
