package board

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ErrStale says that an event is made from data that was read more than a minute ago. It may have
// been in the log and removed since.
var ErrStale = fmt.Errorf("their source data was read more than %s ago: read it again", StaleAfter)

// Append adds events to the tenant's log that don't come from a card's change, in order,
// and returns the seq of each by its eid. The cards are not touched. The emitter chooses
// the eid, which begins with the event's source. An event that is in the log already is
// not appended again, so any replica may repeat the call at any time (E2, once in the
// log; E5, own ids).
//
// It returns ErrEventExists if the log has a different event with the same eid. The other
// events are then in the log, and their seqs are returned. After any other error some of
// the events may be in the log: repeat the call.
//
// read is when the caller read the data that the events are made from. More than
// StaleAfter later, Append refuses new events with ErrStale (E2, once in the log).
func (r *Relay) Append(ctx context.Context, tenantID string, events []trigger.Event, read time.Time) (map[string]int64, error) {
	p := newProgress(read)
	for i := range events {
		e := &events[i]
		switch {
		case e.TenantID != tenantID:
			return p.seqs, fmt.Errorf("append event %s to %s: it belongs to tenant %s", e.EID, tenantID, e.TenantID)
		case e.Source == trigger.SourceBoard || e.Source == trigger.SourceVoid || e.Source == "":
			return p.seqs, fmt.Errorf("append event %s to %s: events with the source %q can't be appended", e.EID, tenantID, e.Source)
		case !strings.HasPrefix(e.EID, string(e.Source)+":") || len(e.EID) == len(e.Source)+1:
			return p.seqs, fmt.Errorf("append event %s to %s: its id must begin with its source, \"%s:\"", e.EID, tenantID, e.Source)
		}
	}
	for chunk := range slices.Chunk(events, relayBatch) {
		if err := r.appendSome(ctx, tenantID, chunk, p); err != nil {
			return p.seqs, fmt.Errorf("append %d events to %s: %w", len(chunk), tenantID, err)
		}
	}
	for i := range events {
		if err := r.isSame(ctx, &events[i], p); err != nil {
			return p.seqs, fmt.Errorf("append event %s to %s: %w", events[i].EID, tenantID, err)
		}
	}
	return p.seqs, nil
}

// AppendNew is Append for one event, whose emitter compares it with an earlier one itself. inserted is
// false if the log already had an event with its eid.
func (r *Relay) AppendNew(ctx context.Context, e trigger.Event, read time.Time) (seq int64, inserted bool, err error) {
	p := newProgress(read)
	err = r.appendSome(ctx, e.TenantID, []trigger.Event{e}, p)
	return p.seqs[e.EID], p.inserted[e.EID], err
}

// AppendAllNew is AppendNew for up to 500 events with different eids. It returns the eids that it has inserted.
func (r *Relay) AppendAllNew(ctx context.Context, tenantID string, events []trigger.Event, read time.Time) (inserted map[string]bool, err error) {
	p := newProgress(read)
	err = r.appendSome(ctx, tenantID, events, p)
	return p.inserted, err
}

func (r *Relay) appendSome(ctx context.Context, tenantID string, events []trigger.Event, p *progress) error {
	events = slices.Clone(events)
	for range retry.Attempts(ctx) {
		again, err := r.events(ctx, tenantID, events, nil, p)
		if err != nil || !again {
			return err
		}
		if loop.WallTime().Sub(p.readAt) > StaleAfter {
			return ErrStale
		}
	}
	return fmt.Errorf("still conflicts with other relays after %d attempts", retry.Max)
}

// isSame returns an error if the log already had an event with the same eid but other
// content.
func (r *Relay) isSame(ctx context.Context, e *trigger.Event, p *progress) error {
	if p.inserted[e.EID] {
		return nil
	}
	seq := p.seqs[e.EID]
	found, err := r.Log.EventList(ctx, e.TenantID, seq-1, seq)
	if err != nil {
		return err
	}
	// An event that was removed since can't be compared.
	if len(found) > 0 && !sameEvent(&found[0], e) {
		return fmt.Errorf("the log has a different event with this id, at seq %d: %w", seq, trigger.ErrEventExists)
	}
	return nil
}

// sameEvent reports whether two events with the same id have the same content. Only
// what the emitter set is compared, no times and no snapshots.
func sameEvent(e *trigger.Event, o *trigger.Event) bool {
	return e.EID == o.EID && e.Source == o.Source && e.Kind == o.Kind && e.Actor == o.Actor &&
		e.BoardID == o.BoardID && e.CardID == o.CardID && e.Payload == o.Payload && e.Fires == o.Fires
}
