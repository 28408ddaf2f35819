package gitea

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// CreateStatus implements provider.StatusCreator.
func (c *client) CreateStatus(ctx context.Context, repo, column string) error {
	s, err := c.statuses(ctx)
	if err != nil {
		return err
	}
	meant := func(l label) bool { return s.standsFor(l, column) }
	_, err = c.ensureLabel(ctx, repo, meant, func(ctx context.Context, existing []label) (label, error) {
		name := s.newLabel(existing, column)
		if slices.ContainsFunc(existing, func(l label) bool { return tracker.Fold(l.Name) == tracker.Fold(name) }) {
			return label{}, rejected("the label %s of %s is not exclusive: edit it, and select Exclusive", name, repo)
		}
		return c.createLabel(ctx, repo, name, true)
	})
	return err
}
