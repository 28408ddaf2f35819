package gitea

import (
	"context"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// The API has no conditional requests for these lists. A push, a review, its dismissal and a dependency update
// their issue, so Changed lists them. A status and a moved base update nothing.

var (
	_ provider.Unmetered       = Gitea
	_ provider.BlockerReporter = (*client)(nil)
	_ provider.PullProber      = (*client)(nil)
)

// Unmetered implements provider.Unmetered.
func (Provider) Unmetered() {}

// ReportsBlockers implements provider.BlockerReporter.
func (*client) ReportsBlockers() {}

// PullStamps implements provider.PullProber. A repository may have far more pull requests than were asked for, so
// it stops at a page that has none of them, and requests the rest one by one.
func (c *client) PullStamps(ctx context.Context, repo string, numbers []int64) (map[int64]provider.PullStamp, error) {
	stamps := make(map[int64]provider.PullStamp, len(numbers))
	for n := 1; len(numbers)-len(stamps) > 1; n++ {
		var page []pullRequest
		path := fmt.Sprintf("/repos/%s/pulls?state=open&sort=recentupdate&limit=%d&page=%d", repo, pageMax, n)
		if err := c.shortening().get(ctx, path, &page); err != nil {
			return nil, unlessDenied(err)
		}
		had := len(stamps)
		for i := range page {
			if slices.Contains(numbers, page[i].Number) {
				stamps[page[i].Number] = page[i].stamp()
			}
		}
		if len(stamps) == had {
			break
		}
	}
	for _, number := range numbers {
		if _, listed := stamps[number]; listed {
			continue
		}
		var p pullRequest
		err := c.shortening().get(ctx, fmt.Sprintf("/repos/%s/pulls/%d", repo, number), &p)
		if err == nil {
			stamps[number] = p.stamp()
		} else if !isDenied(err) {
			return nil, err
		}
	}
	return stamps, nil
}

func (p *pullRequest) stamp() provider.PullStamp {
	return provider.PullStamp{Head: p.Head.SHA, Merge: p.mergeability(), UpdatedAt: p.UpdatedAt}
}

// Checks implements provider.PullProber.
func (c *client) Checks(ctx context.Context, commit provider.Commit) ([]tracker.Check, error) {
	checks, err := c.listChecks(ctx, commit.Repo, commit.ID)
	return checks, unlessDenied(err)
}
