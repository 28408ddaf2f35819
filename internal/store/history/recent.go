package history

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Recent are the latest changes that have led to a card. Nobody may modify them.
type Recent struct {
	Changes Changes
	// UnreadUpTo is the revision up to which the log may have more changes; 0 if it has none. Later ones are left out
	// only by Shortened.
	UnreadUpTo int64
}

// ReadRecent is Read for up to limit events.
func ReadRecent(ctx context.Context, log trigger.EventLog, card *tracker.Card, limit int) (Recent, error) {
	events, err := log.EventListByCard(ctx, card.TenantID, card.ID, math.MaxInt64, limit)
	if err != nil {
		return Recent{}, fmt.Errorf("read the changes of card %s: %w", card.ID, err)
	}
	r := Recent{Changes: changesOf(card, events)}
	switch {
	case len(events) < limit:
	case len(r.Changes) == 0:
		r.UnreadUpTo = card.Rev
	default:
		r.UnreadUpTo = r.Changes[0].CardRev - 1
	}
	return r, nil
}

// Update returns the latest changes of a newer state of the card, and reads only the events that r lacks. On the zero
// value, it reads as much as Read.
func (r Recent) Update(ctx context.Context, log trigger.EventLog, card *tracker.Card) (Recent, error) {
	logged := r.Changes
	if pending := slices.IndexFunc(logged, func(e trigger.Event) bool { return e.Seq == 0 }); pending >= 0 {
		logged = logged[:pending] // the others may have got their seq since
	}
	if len(logged) == 0 {
		return ReadRecent(ctx, log, card, eventsMax)
	}
	last := &logged[len(logged)-1]
	writes := card.Rev - last.CardRev
	if last.After.Incarnation != card.Incarnation || writes < 0 || writes >= eventsMax {
		return ReadRecent(ctx, log, card, eventsMax)
	}
	// A write has at most one event. The margin is for last, and for events that change no card.
	const margin = 3
	newest, err := ReadRecent(ctx, log, card, int(writes)+margin)
	if err != nil {
		return Recent{}, err
	}
	known, added := newest.Changes.Split(last.CardRev)
	if len(known) == 0 {
		return ReadRecent(ctx, log, card, eventsMax)
	}
	return Recent{Changes: slices.Concat(logged, added), UnreadUpTo: r.UnreadUpTo}, nil
}

// Shortened returns as many of the latest changes as Read does, and as many of the earlier ones that no action has made.
func (r Recent) Shortened() Recent {
	excess := len(r.Changes) - eventsMax
	if excess <= 0 {
		return r
	}
	var earlier Changes
	for i := range r.Changes[:excess] {
		if e := &r.Changes[i]; e.Action == nil || e.ByPerson() {
			earlier = append(earlier, *e)
		}
	}
	if dropped := len(earlier) - eventsMax; dropped > 0 {
		r.UnreadUpTo = earlier[dropped-1].CardRev
		earlier = earlier[dropped:]
	}
	return Recent{Changes: slices.Concat(earlier, r.Changes[excess:]), UnreadUpTo: r.UnreadUpTo}
}

// Bytes estimates the memory that the changes take.
func (r Recent) Bytes() (n int) {
	const perEvent, perName = 2048, 24
	for i := range r.Changes {
		e := &r.Changes[i]
		n += perEvent + len(e.Data)
		if e.Body != nil {
			n += len(*e.Body)
		}
		if e.Comment != nil {
			n += len(e.Comment.Text) + len(e.Comment.Markdown)
		}
		for _, names := range [][]string{e.Before.Labels, e.After.Labels, e.Before.Assignees, e.After.Assignees} {
			for _, name := range names {
				n += perName + len(name)
			}
		}
	}
	return n
}
