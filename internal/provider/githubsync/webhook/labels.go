package webhook

import (
	"context"
	"errors"

	"github.com/triggerd/triggerd/internal/provider/githubsync/internal/lookup"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// labelLister adds GitHub to the inbound.LabelLister of the other trackers, which may be nil.
type labelLister struct {
	handler *Handler
	others  inbound.LabelLister
}

func (l labelLister) RepositoryLabels(ctx context.Context, hook *trigger.Hook, repo string) ([]string, error) {
	switch {
	case hook.IsGitHub() && l.handler.GitHub != nil:
		return lookup.Labels(l.handler.GitHub).RepositoryLabels(ctx, hook, repo)
	case !hook.IsGitHub() && l.others != nil:
		return l.others.RepositoryLabels(ctx, hook, repo)
	}
	return nil, errors.ErrUnsupported
}
