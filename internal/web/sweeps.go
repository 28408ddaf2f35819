package web

import (
	"cmp"
	"slices"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// sweeps is the bulk work in progress, in the template "sweeps".
type sweeps struct {
	api.BulkProgress
	// Board is set if only that board's work is listed.
	Tenant, Board string
	CanEdit       bool
}

// To returns the address of a page of the workspace.
func (s *sweeps) To(segments ...string) string { return pageURL(s.Tenant, segments...) }

// sweeps returns the bulk work of the triggers that are changing a board, or for "" all of the tenant's.
// After an error, the list is empty.
func (c *call) sweeps(board string) (*sweeps, error) {
	s := &sweeps{Tenant: c.Tenant, Board: board, CanEdit: c.canEdit() && !c.isMember()}
	_, err := c.api.Get(c.Context(), c.path("progress"), nil, &s.BulkProgress)
	for i := range s.Items {
		s.Items[i].Title = cmp.Or(s.Items[i].Title, c.called().Trigger(s.Items[i].Subscription))
	}
	if board != "" {
		s.Items = slices.DeleteFunc(s.Items, func(p ops.Progress) bool {
			elsewhere := p.Board != "" && p.Board != board
			return elsewhere || p.Stopped || p.Hook != ""
		})
	}
	return s, err
}

// boardSweeps responds with a board's bulk work, for a page that is already open.
func (p *Pages) boardSweeps(c *call) {
	s, err := c.sweeps(c.PathValue("board"))
	if err != nil {
		p.fail(c, err)
		return
	}
	p.fragment(c, "board", "board-sweeps", s)
}

// hasSweep reports whether a board has an enabled schedule over its cards; false after an error.
func (c *call) hasSweep(board string) bool {
	triggers, _ := c.triggers()
	return slices.ContainsFunc(triggers, func(s api.Subscription) bool { return s.Sweeps() && !s.Disabled && s.On.BoardID == board })
}
