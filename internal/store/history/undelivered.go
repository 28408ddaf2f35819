package history

import (
	"cmp"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// An application accepts a launch of the feed even if it drops the launch's content. It drops all of a launch for a card
// that it has deleted, and the state of a launch that crosses one of its own changes. So a launch counts as stored only
// if the application has accepted the launch before it made such a change.

// Delivery has what tells whether the changes of a keyed card have reached its application.
type Delivery struct {
	// Events are the card's newest events, newest first.
	Events []trigger.Event
	// Rows are the card's rows, including the feed's. They need the fields of trigger.ViewSummary.
	Rows []trigger.Effect
}

// Undelivered reports whether the card was deleted before all of the change Events[at] reached the application.
// A refused value has reached the application, but doesn't show that the change's other values have.
func (d Delivery) Undelivered(at int) bool {
	since := slices.Clone(d.Events[:at+1])
	slices.Reverse(since)
	end := slices.IndexFunc(since, func(e trigger.Event) bool { return e.Kind == tracker.KindDeleted })
	change := &since[0]
	own := d.feedLaunch(change)
	if end < 0 || own == nil { // the card exists, or the tenant has no feed
		return false
	}
	if change.Comment != nil && !d.acceptedBefore(own, &since[end]) {
		return true
	}
	changesState := len(unrefusedValues(&change.BoardEvent, since[1:])) > 0
	return changesState && !d.stateArrived(since[:end+1])
}

// ReplacedByImport reports whether an import took back a value of the change Events[at] before that value reached
// the application.
func (d Delivery) ReplacedByImport(at int) bool {
	since := slices.Clone(d.Events[:at+1])
	slices.Reverse(since)
	change := &since[0]
	if d.feedLaunch(change) == nil {
		return false
	}
	own := unrefusedValues(&change.BoardEvent, since[1:])
	isOfChange := func(value Difference) bool { return slices.ContainsFunc(own, value.hasKeyOf) }
	end := slices.IndexFunc(since, func(e trigger.Event) bool { return slices.ContainsFunc(Imported(&e), isOfChange) })
	return end > 0 && !d.stateArrived(since[:end+1])
}

// Imported returns the values that an event has changed, if it is the import of an existing card.
func Imported(e *trigger.Event) []Difference {
	if e.Kind != tracker.KindImported {
		return nil
	}
	return valuesOf(&e.BoardEvent)
}

// stateArrived reports whether the application has had the card's state at one of some events. They are oldest first,
// and the last is a deletion or an import.
func (d Delivery) stateArrived(events []trigger.Event) bool {
	for i := range events[:len(events)-1] {
		if events[i].Change.NoEcho {
			return true
		}
		launch := d.feedLaunch(&events[i])
		crosses := func(later trigger.Event) bool {
			outdates := later.FromApplication() || later.Kind == tracker.KindDeleted || later.Kind == tracker.KindImported
			return outdates && !d.acceptedBefore(launch, &later)
		}
		if launch != nil && !slices.ContainsFunc(events[i+1:], crosses) {
			return true
		}
	}
	return false
}

// feedLaunch returns the feed's launch for an event, or nil.
func (d Delivery) feedLaunch(e *trigger.Event) (launch *trigger.Effect) {
	for i := range d.Rows {
		// After a renaming of the feed, an event may have two.
		if row := &d.Rows[i]; row.Feed && row.EventSeq == e.Seq && (launch == nil || !row.AcceptedAt().IsZero()) {
			launch = row
		}
	}
	return launch
}

// acceptedBefore reports whether the application accepted a launch of the feed before it made a change.
func (d Delivery) acceptedBefore(launch *trigger.Effect, change *trigger.Event) bool {
	accepted := launch.AcceptedAt()
	if accepted.IsZero() {
		return false
	}
	return accepted.Before(cmp.Or(change.OccurredAt, change.At)) || !accepted.After(d.causeBegan(change))
}

// causeBegan returns when the launch began that a change carries out; zero if there is none. Unlike the time of the
// change, that doesn't depend on the application's clock.
func (d Delivery) causeBegan(change *trigger.Event) (began time.Time) {
	if !change.FromApplication() || change.Actor.Kind != tracker.ActorSystem {
		return began
	}
	for i := range d.Rows {
		row := &d.Rows[i]
		isCause := row.SubscriptionID == change.Actor.ID && !row.AcceptedAt().IsZero() && !row.ClaimedAt.After(change.At)
		if isCause && row.ClaimedAt.After(began) {
			began = row.ClaimedAt
		}
	}
	return began
}
