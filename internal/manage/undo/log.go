package undo

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// clockMargin is how far the order of events can differ from the order of their times.
const clockMargin = time.Minute

// predates reports whether an event that was logged at a time, and each before it, is older than the period.
func (u *Undo) predates(loggedAt time.Time) bool {
	return !loggedAt.IsZero() && loggedAt.Before(u.Since.Add(-clockMargin))
}

// locate finds the period in the log, by bisection.
func (u *Undo) locate(ctx context.Context, out *Summary) error {
	if !u.DryRun {
		if err := u.relayPending(ctx); err != nil {
			return err
		}
	}
	head, err := u.Store.HeadGet(ctx, u.TenantID)
	if errors.Is(err, tracker.ErrNotFound) {
		u.Phase = finished
		return nil
	}
	if err != nil {
		return err
	}
	oldest, err := u.Store.EventRefs(ctx, u.TenantID, 0, head.Seq, 1)
	if err != nil {
		return err
	}
	if len(oldest) == 0 {
		oldest = []trigger.EventRef{{Seq: head.Seq + 1, LoggedAt: u.Store.Now()}}
	}
	if oldest[0].Seq > 1 && oldest[0].LoggedAt.After(u.Since) {
		out.LogBegins = oldest[0].LoggedAt
	}
	low := oldest[0].Seq - 1
	for high := head.Seq; high-low > pageSize; {
		middle := (low + high) / 2
		next, err := u.Store.EventRefs(ctx, u.TenantID, middle, high, 1)
		switch {
		case err != nil:
			return err
		case len(next) > 0 && u.predates(next[0].LoggedAt):
			low = middle
		default:
			high = middle
		}
	}
	u.From = low
	u.Seq = low
	u.To = head.Seq
	u.Phase++
	return nil
}

// revertPage reverts the cards that the trigger has changed in the next page of the log.
func (u *Undo) revertPage(ctx context.Context, out *Summary) error {
	upTo := min(u.Seq+pageSize, u.To)
	events, err := u.Store.EventList(bytelimit.Bare(ctx), u.TenantID, u.Seq, upTo)
	if err != nil {
		return err
	}
	settled, err := u.revertCards(ctx, events, out)
	for errors.Is(err, errTooLarge) {
		events = events[:len(events)/2]
		upTo = events[len(events)-1].Seq
		settled, err = u.revertCards(ctx, events, out)
	}
	if err != nil {
		return err
	}
	if !settled {
		return retry.Sleep(ctx, pageEvery)
	}
	for i := range events {
		if !u.isOwn(&events[i]) {
			continue
		}
		u.Known = true
		u.Changed = true
		if e := &events[i]; e.Kind == tracker.KindCreated {
			out.Created++
			out.CreatedCards = append(out.CreatedCards, e.Card)
			out.setTitle(e.Card, e.After.Title)
		}
	}
	u.Seq = upTo
	if upTo == u.To {
		u.Phase++
	}
	return nil
}

// cardsOf returns the cards of the trigger's consequences among some events, and the sources of those that are mirrors.
func (u *Undo) cardsOf(events []trigger.Event) (ids []string) {
	add := func(id string) {
		if id != "" && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	for i := range events {
		e := &events[i]
		if !u.isConsequence(e) {
			continue
		}
		add(e.CardID)
		if e.ProjectedSeq != 0 {
			for _, link := range e.Cause.Chain {
				add(link.CardID)
			}
		}
	}
	return ids
}

func isDo(e *trigger.Event) bool {
	return e.Source == trigger.SourceBoard && e.Action != nil && e.Action.Launch == ""
}

// byDo reports whether the `do` of a trigger made the change, at a time or later.
func byDo(e *trigger.Event, name string, since time.Time) bool {
	return isDo(e) && tracker.NameOf(e.Actor.ID) == name && !e.At.Before(since)
}

// isOwn reports whether the event is a change by the trigger in the period.
func (u *Undo) isOwn(e *trigger.Event) bool { return byDo(e, u.Trigger, u.Since) }

// isByUndo reports whether any undo of the trigger has made the change.
func (u *Undo) isByUndo(e *trigger.Event) bool { return e.IsUndo() && e.Action.Undoes == u.Trigger }

// isConsequence reports whether the trigger has made an event of the period, or is among its causes.
func (u *Undo) isConsequence(e *trigger.Event) bool {
	isTrigger := func(link tracker.CauseLink) bool { return tracker.NameOf(link.SubscriptionID) == u.Trigger }
	return u.isOwn(e) || (!e.At.Before(u.Since) && slices.ContainsFunc(e.Cause.Chain, isTrigger))
}

// isHandled reports whether the event is a consequence on an earlier page, which has handled the whole card.
func (u *Undo) isHandled(e trigger.Event) bool {
	return u.From < e.Seq && e.Seq <= u.Seq && u.isConsequence(&e)
}
