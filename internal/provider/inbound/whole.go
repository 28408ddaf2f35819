package inbound

import (
	"context"
	"net/http"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ReadWhole is CatchUp without the blockers, but fails unless it has applied the card's issue with its new comments.
func (h *Handler) ReadWhole(ctx context.Context, hook *trigger.Hook, card *tracker.Card) error {
	withoutBlockers := *hook
	withoutBlockers.Blockers = false
	f, err := h.readingFeed(&withoutBlockers)
	if err != nil {
		return err
	}
	f.Hook = hook
	a, err := f.lookUp(ctx, card.External)
	if err != nil {
		return err
	}
	if a == nil || a.scope().ID != card.ID {
		return &trigger.LaunchError{Message: hook.Title() + " does not show the issue", Status: http.StatusNotFound, Definite: true}
	}
	a.polled = true
	if err := a.apply(ctx, a.found(a.asked)); err != nil {
		return err
	}
	return f.checkNewLabels(ctx, hook, &a.report.Issue)
}
