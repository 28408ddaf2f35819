package web

import (
	"net/url"
	"slices"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/manage/example"
)

// addExample adds the example, and shows the plan without a filter.
func (p *Pages) addExample(c *call) (string, error) {
	next := c.to("upcoming")
	if zone := c.PostForm.Get("zone"); zone != "" {
		next += "?zone=" + url.QueryEscape(zone)
	}
	return next, c.api.Post(c.Context(), c.path("example"), nil, nil)
}

// findExample decides whether the page describes the example, or can offer it.
func (d *upcomingPage) findExample(c *call, triggers []api.Subscription) {
	added := slices.ContainsFunc(triggers, func(s api.Subscription) bool {
		return s.Policy == example.Policy && s.On.BoardID == example.Board && !slices.Contains(s.Dangling, "on.board")
	})
	if added {
		d.Example = example.Board
		return
	}
	narrowed := d.Filter["board"] != "" || d.Filter["card"] != ""
	d.OffersExample = c.canEdit() && !c.isMember() && !narrowed
}
