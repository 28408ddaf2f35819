package trigger

import (
	"cmp"

	"github.com/triggerd/triggerd/internal/base/cron"
	"github.com/triggerd/triggerd/internal/text/duedate"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// DueField returns the first field of the subscription that reads a card's due date; "" if there is none.
func (s *Subscription) DueField() string { return s.fieldReading("card.due", "event.before.due") }

// SetsDue reports whether one of the subscription's actions sets a due date.
func (s *SubscriptionSpec) SetsDue() bool {
	for _, a := range s.Actions() {
		if a.Due != "" || (a.Create != nil && a.Create.Due != "") {
			return true
		}
	}
	return false
}

// ReadsLocalTime reports whether one of the subscription's expressions takes its zone from on.zone.
func (s *SubscriptionSpec) ReadsLocalTime() bool {
	for _, source := range s.Expressions() {
		if exprtext.ReadsLocalTime(source) {
			return true
		}
	}
	return false
}

// UsesZone reports whether on.zone has an effect on the subscription.
func (s *SubscriptionSpec) UsesZone() bool {
	return s.Type().Scheduled() || s.SetsDue() || s.ReadsLocalTime()
}

// ResolveDue replaces each Due of a row's action, whose expressions are evaluated, by a date or "none". A time
// ahead counts from the row's event, from the end of its timer, or from the moment of `then`.
// ResolveDue clears the field if the card's date follows its issue. card may be nil.
func (s *SubscriptionSpec) ResolveDue(a *CardAction, row *Effect, card *tracker.Card) error {
	if card == nil || card.External.OwnsDue() {
		a.Due = ""
	}
	if err := s.resolveDue("due", &a.Due, row); err != nil || a.Create == nil {
		return err
	}
	return s.resolveDue("create.due", &a.Create.Due, row)
}

func (s *SubscriptionSpec) resolveDue(field string, due *string, row *Effect) error {
	if *due == "" {
		return nil
	}
	zone, err := cron.Zone(cmp.Or(s.On.Zone, "UTC"))
	if err != nil {
		return tracker.Fieldf("on.zone", "%s", err)
	}
	from := cmp.Or(row.DueAt, row.Event.At)
	if row.Job() == JobThen { // the row was created when the run started or ended
		from = row.CreatedAt
	}
	date, err := duedate.Resolve(*due, from.In(zone))
	if err != nil {
		return tracker.Fieldf(field, "%s", err)
	}
	*due = cmp.Or(date, duedate.None)
	return nil
}
