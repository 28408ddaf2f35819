package engine

import (
	"context"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// verifyAuthors looks up the authors of comments who are only presumed to be outsiders. An import leaves that to the
// launch, and GitHub reports an organization's private members like strangers.
func (v *Evaluator) verifyAuthors(ctx context.Context, tenantID string, comments []tracker.Comment) error {
	for i := range comments {
		c := &comments[i]
		if !c.ByOutsider() || c.KnownOutsider {
			continue
		}
		outsider, err := v.isOutsider(ctx, tenantID, c.Account)
		if err != nil {
			return err
		}
		if !outsider {
			c.Account.Presumed = tracker.Trusted
		}
	}
	return nil
}
