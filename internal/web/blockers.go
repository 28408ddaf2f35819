package web

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// LocalBlockers returns the names of the blockers that can be removed here.
func (d *cardPage) LocalBlockers() (names []string) {
	for _, b := range d.Blockers {
		if b.Local {
			names = append(names, b.Name)
		}
	}
	return names
}

// cardTitled returns the name of the board's card with a title. A single word that is no title is returned as a name.
func (c *call) cardTitled(board, text string) (string, error) {
	var view api.BoardView
	if _, err := c.api.Get(c.Context(), c.path("boards", board, "view"), url.Values{"search": {strings.TrimSuffix(tracker.ClipWithin(text, 255), "…")}}, &view); err != nil {
		return "", err
	}
	var names []string
	for _, column := range view.Columns {
		for i := range column.Cards {
			if tracker.Fold(column.Cards[i].Title) == tracker.Fold(text) {
				names = append(names, column.Cards[i].Name)
			}
		}
	}
	switch {
	case len(names) > 1:
		return "", wrong("blocked_by", "several cards have this title. Choose one of "+strings.Join(names, ", "))
	case len(names) == 1:
		return names[0], nil
	case strings.Contains(text, " "):
		return "", wrong("blocked_by", "no card on this board has this title. Choose a suggestion, or type a name such as "+board+"-7")
	}
	return text, nil
}

// cardBlockers adds a blocker to the card, or removes one.
func (p *Pages) cardBlockers(c *call) (string, error) {
	var card cardPage
	etag, err := c.api.Get(c.Context(), c.cardPath(), nil, &card.CardDetail)
	if err != nil {
		return "", err
	}
	names := card.LocalBlockers()
	if !c.PostForm.Has("remove") {
		name, err := c.cardTitled(card.Board, strings.TrimSpace(c.PostForm.Get("add")))
		if err != nil {
			return "", err
		}
		names = append(names, name)
	}
	list := []api.CardText{}
	for _, name := range names {
		if name != c.PostForm.Get("remove") {
			list = append(list, api.CardText(name))
		}
	}
	_, err = c.api.Do(c.Context(), client.Request{Method: http.MethodPatch, Path: c.cardPath(), Body: api.CardEditBody{BlockedBy: &list}, IfMatch: etag}, nil)
	return c.cardURL(), err
}
