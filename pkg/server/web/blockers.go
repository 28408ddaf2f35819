package web

import (
	"net/http"
	"strings"

	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/pkg/server/api"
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

// cardBlockers adds a blocker to the card, or removes one.
func (p *Pages) cardBlockers(c *call) (string, error) {
	var card cardPage
	etag, err := c.api.Get(c.Context(), c.cardPath(), nil, &card.CardDetail)
	if err != nil {
		return "", err
	}
	names := card.LocalBlockers()
	if !c.PostForm.Has("remove") {
		names = append(names, strings.TrimSpace(c.PostForm.Get("add")))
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
