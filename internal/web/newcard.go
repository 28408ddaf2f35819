package web

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// newCard is the form for a new card.
type newCard struct {
	Name    string
	Columns []tracker.Column
	// Tracker is the title of the tracker that fills the board; "" if there is none.
	Tracker string
}

func (p *Pages) cardNew(c *call) (*page, error) {
	var board api.Board
	if _, err := c.api.Get(c.Context(), c.path("boards", c.PathValue("board")), nil, &board); err != nil {
		return nil, err
	}
	if board.Declared {
		return errorPage(http.StatusNotFound, "this board’s cards are created in its application"), nil
	}
	data := newCard{Name: board.Name, Columns: board.Columns, Tracker: c.trackerOf(board.Name).Title}
	return &page{Template: "new-card", Title: "New card", Tab: "board", Main: "page narrow", Data: data}, nil
}

// cardCreate creates a card, or with the field lines one card for each line.
func (p *Pages) cardCreate(c *call) (string, error) {
	board := c.PathValue("board")
	body := api.CardBody{Board: board, Column: c.PostForm.Get("column"), Title: strings.TrimSpace(c.PostForm.Get("title")), Body: c.plain("body")}
	body.Due = c.PostForm.Get("due")
	for _, l := range c.typedList(c.PostForm.Get("labels")) {
		body.Labels = append(body.Labels, api.NameText(l))
	}
	create := c.createCard
	if c.PostForm.Has("lines") {
		create = c.createCardPerLine
	}
	id, err := create(body)
	if err != nil {
		return "", err
	}
	if title := c.trackerOf(board).Title; title != "" {
		c.said.Text += " No issue was created on " + title + "."
	}
	query := url.Values{"new": {id}}
	if c.PostForm.Has("quick") {
		query.Set("add", body.Column)
	}
	return c.to("boards", board) + "?" + query.Encode(), nil
}

func (c *call) createCard(body api.CardBody) (id string, err error) {
	var made api.Card
	if err := c.api.Create(c.Context(), c.path("cards"), body, &made); err != nil {
		return "", err
	}
	c.sayWhatStarted("Created "+made.Name+".", &made)
	if c.said.Link == "" {
		c.said.Link = c.to("cards", made.Name)
		c.said.Label = "Open card"
	}
	return made.ID, nil
}

// createCardPerLine returns the id of the last card. After a failure, the form has only the lines that got no card,
// so sending it again duplicates none.
func (c *call) createCardPerLine(body api.CardBody) (id string, err error) {
	titles, err := titlesInLines(c.plain("lines"))
	if err != nil {
		return "", err
	}
	ctx := context.WithoutCancel(c.Context()) // leaving the page must not cut the list
	var made api.Card
	for i, title := range titles {
		body.Title = title
		if err := c.api.Create(ctx, c.path("cards"), body, &made); err != nil {
			c.PostForm.Set("lines", strings.Join(titles[i:], "\n"))
			return "", stoppedAfter(i, err)
		}
	}
	c.say("Created " + wording.Plural(len(titles), "card") + ".")
	return made.ID, nil
}

// stoppedAfter returns the error for a list of which some cards were created. It keeps the form open, also after a
// failure of the server.
func stoppedAfter(created int, err error) error {
	refused, ok := errors.AsType[*client.Error](err)
	if !ok || refused.Status == http.StatusUnauthorized {
		return err
	}
	if created == 0 && refused.Status < http.StatusInternalServerError {
		return err
	}
	detail := fmt.Sprintf("triggerd created %s, and stopped at the first line below. %s", wording.Plural(created, "card"), refusal(refused))
	return &client.Error{Status: http.StatusConflict, Problem: true, Detail: strings.TrimSuffix(detail, ".")}
}

// linesMax is how many cards one form creates.
const linesMax = 100

// listMarker matches the bullet, number or checkbox before an item of a list.
var listMarker = lazyregexp.MustCompile(`^([-*+•–☐]( |$)|\d{1,3}[.)] )(\[[ xX]\]( |$))?`)

// titlesInLines returns a title for each line that isn't blank.
func titlesInLines(text string) (titles []string, err error) {
	for i, line := range strings.Split(text, "\n") {
		title := listMarker.ReplaceAllString(redact.OneLine(line), "")
		if len(title) > tracker.TitleMaxBytes {
			return nil, wrong("lines", fmt.Sprintf("must have at most %d bytes each, and line %d is longer", tracker.TitleMaxBytes, i+1))
		}
		if title != "" {
			titles = append(titles, title)
		}
	}
	if len(titles) == 0 || len(titles) > linesMax {
		return nil, wrong("lines", fmt.Sprintf("must be 1 to %d lines, and there are %d", linesMax, len(titles)))
	}
	return titles, nil
}
