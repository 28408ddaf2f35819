package connect

import (
	"context"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// MayLink reports whether a hook that is being connected may read pull requests, and so can link them.
// have is the stored hook or nil, and token is its new token or "". Without any token it may: its
// webhook or App is still to be created, with what linking needs.
func (c *Connector) MayLink(ctx context.Context, have *trigger.Hook, spec *trigger.HookSpec, token string) bool {
	_, indexed := c.Store.(trigger.LinkIndex)
	switch {
	case !indexed:
		return false
	case token == "" && (have == nil || have.Token == ""):
		return true
	case spec.AppID != 0 || len(spec.Owners()) == 0:
		return spec.PullRequests // an installed App has only the permissions and events of its manifest
	}
	client := githubapi.New(c.Transport, spec.Server, token)
	var err error
	if token == "" {
		if client, err = c.Access.Background(ctx, have, ""); err != nil {
			return false
		}
	}
	repos := make([]githubapi.Repository, 1)
	if len(spec.Repositories) > 0 && !strings.HasSuffix(spec.Repositories[0], "/*") {
		repos[0], err = client.Repository(ctx, spec.Repositories[0])
	} else {
		repos, err = client.Repositories(ctx, spec.Owners()[0])
	}
	if err == nil {
		repos, err = client.Changed(ctx, repos[:min(len(repos), lookedAt)], true, time.Time{})
	}
	for _, r := range repos {
		if r.PullsDenied {
			return false
		}
	}
	return err == nil
}
