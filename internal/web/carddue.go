package web

import (
	"net/http"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/text/duedate"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// dueDate is a card's due date, in the template "due".
type dueDate struct {
	Date string
	// Finished cards are never overdue.
	Finished bool
}

// Text returns the date as people read it. It is the same in every zone.
func (d dueDate) Text() string {
	day, err := time.Parse(time.DateOnly, d.Date)
	if err != nil {
		return d.Date
	}
	return day.Format("2 Jan 2006")
}

// Overdue reports whether the date has passed in UTC. app.js corrects that for the reader's zone.
func (d dueDate) Overdue() bool {
	return !d.Finished && d.Date < time.Now().UTC().Format(time.DateOnly)
}

// dueOf returns the due date of a card on the board. b is nil if the board was deleted.
func (b *boardPage) dueOf(card *api.CardHead) dueDate {
	finishes := func(c api.BoardColumn) bool { return c.ID == card.Column && c.Terminal }
	finished := b != nil && (slices.ContainsFunc(b.Columns, finishes) || slices.ContainsFunc(card.Labels, tracker.InFold(b.TerminalLabels)))
	return dueDate{Date: card.Due, Finished: finished}
}

// DueDate returns the card's due date.
func (d *cardPage) DueDate() dueDate { return d.Under.dueOf(&d.CardHead) }

// cardDue sets or removes the card's due date.
func (p *Pages) cardDue(c *call) (string, error) {
	date := c.PostForm.Get("due")
	if c.PostForm.Has("remove") {
		date = duedate.None
	}
	_, err := c.api.Do(c.Context(), client.Request{Method: http.MethodPatch, Path: c.cardPath(), Body: api.CardEditBody{Due: &date}}, nil)
	return c.cardURL(), err
}

// rescheduled says what an edit did that changed the due date.
func rescheduled(e *ops.TimelineEntry) phrase {
	words := phrase{"set the due date to ", strong(dueDate{Date: e.Due}.Text())}
	if e.Due == duedate.None {
		words = phrase{"removed the due date"}
	}
	if e.DueOnly {
		return words
	}
	return phrase{"edited the text and ", words}
}
