package githubconnect

import (
	"context"
	"maps"
	"strings"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/connection"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// probeRequests is how many requests DeniedWrites sends for issues. Pull requests take one more.
const probeRequests = 3

// Probed implements connection.Prober.
func (k *check) Probed(ctx context.Context) (names []string, _ error) {
	for _, name := range k.Hook.Repositories[:min(len(k.Hook.Repositories), connection.CheckedMax)] {
		owner, all := strings.CutSuffix(name, "/*")
		if !all {
			names = append(names, name)
			continue
		}
		c, err := k.client(ctx, owner)
		if err != nil {
			return nil, err
		}
		repos, err := c.Repositories(ctx, owner)
		if err != nil && !githubapi.Denied(err) {
			return nil, err
		}
		for _, r := range repos {
			if !r.Archived {
				names = append(names, r.FullName)
			}
		}
	}
	requests := probeRequests
	if k.Hook.PullRequests {
		requests++
	}
	k.Requests += requests * min(len(names), connection.CheckedMax)
	return names, nil
}

// DeniedWrites implements connection.Prober.
func (k *check) DeniedWrites(ctx context.Context, repo string) (trigger.HookDenial, error) {
	owner, _, _ := strings.Cut(repo, "/")
	c, err := k.access.Background(ctx, k.Hook, owner)
	if err != nil {
		return trigger.HookDenial{}, err
	}
	return c.DeniedWrites(ctx, repo, k.Hook.PullRequests)
}

// lackState returns the state of a step about missing permissions. If only writes to the listed repositories need
// them, the probe decides whether that is a problem.
func (k *check) lackState(onlyWrites bool) provider.State {
	if onlyWrites && k.Hook.Project == "" {
		return provider.Waits
	}
	return provider.Failed
}

// readOnly returns the permissions without the writes to issues and pull requests.
func readOnly(need map[string]string) map[string]string {
	need = maps.Clone(need)
	for _, name := range []string{"issues", "pull_requests"} {
		if need[name] == write {
			need[name] = read
		}
	}
	return need
}
