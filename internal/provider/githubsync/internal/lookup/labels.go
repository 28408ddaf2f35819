package lookup

import (
	"context"
	"strings"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Labels is GitHub's inbound.LabelLister. The function returns the client for an owner of repositories.
type Labels func(ctx context.Context, hook *trigger.Hook, owner string) (*githubapi.Client, error)

// RepositoryLabels implements inbound.LabelLister.
func (l Labels) RepositoryLabels(ctx context.Context, hook *trigger.Hook, repo string) ([]string, error) {
	owner, _, _ := strings.Cut(repo, "/")
	client, err := l(ctx, hook, owner)
	if err != nil {
		return nil, err
	}
	return client.Labels(ctx, repo)
}
