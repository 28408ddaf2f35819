package trigger

import (
	"time"

	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// IdleAt returns when a card will have had no activity for the duration idle; zero if that is empty.
func IdleAt(card *tracker.Card, idle string) time.Time {
	if idle == "" {
		return time.Time{}
	}
	d, _ := duration.Parse(idle) // it was validated when it was saved
	return card.LastActive().Add(d.Truncate(time.Millisecond))
}

// RestartEvent returns activity on a card as the event that starts the subscription's timer again. The result is
// only stored in the timer's row. It has no person and no comment, so it approves nothing and is never ignored.
func RestartEvent(s *Subscription, activity *Event) Event {
	e := TimerEvent(s, &tracker.Card{ID: activity.CardID, BoardID: activity.BoardID, Rev: activity.CardRev})
	e.Bulk = "restart:" + e.Bulk // it is no storm, and its launch is no bulk work
	e.Seq = activity.Seq
	e.EID = activity.EID
	e.At = activity.CountsFrom(activity.At)
	e.LoggedAt = activity.LoggedAt
	e.Card = activity.Card
	e.After = activity.After
	return e
}
