package linear

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// labelPagesMax bounds the requests for a team's labels.
const labelPagesMax = 40

// OpenIssues implements provider.Inventory. It leaves issues in the trash and those with many labels to Locate.
func (c *client) OpenIssues(ctx context.Context, team, page string) (reports []provider.Report, next string, _ error) {
	v := vars{"team": team, "closed": closedTypes}
	if page != "" {
		v["after"] = page
	}
	r, err := c.call(ctx, queryInventory, v)
	for n := range r.Issues.Nodes {
		if i := &r.Issues.Nodes[n]; !i.Trashed && !i.Labels.PageInfo.HasNextPage {
			reports = append(reports, provider.Report{Issue: i.snapshot(c.Hook)})
		}
	}
	if r.Issues.PageInfo.HasNextPage {
		next = r.Issues.PageInfo.EndCursor
	}
	return reports, next, err
}

// Locate implements provider.Inventory. Only the trash confirms a deletion: a missing issue may be in a private team.
func (c *client) Locate(ctx context.Context, card *tracker.Card) (*provider.Report, error) {
	r, err := c.call(ctx, querySnapshot, vars{"issue": card.External.ID})
	switch {
	case err != nil:
		return nil, err
	case len(r.Issues.Nodes) == 0:
		return nil, provider.ErrIssueHidden
	case r.Issues.Nodes[0].Trashed:
		return nil, provider.ErrIssueGone
	}
	return &provider.Report{Issue: r.Issues.Nodes[0].snapshot(c.Hook)}, nil
}

// Labels implements provider.Inventory.
func (c *client) Labels(ctx context.Context, team string) ([]string, error) {
	byGroup, err := c.LabelsByGroup(ctx, team)
	return slices.Concat(slices.Collect(maps.Values(byGroup))...), err
}

// LabelsByGroup implements provider.LabelGrouper.
func (c *client) LabelsByGroup(ctx context.Context, team string) (map[string][]string, error) {
	if _, err := c.team(ctx, team); err != nil { // the list would only omit the labels of a hidden team
		return nil, err
	}
	v := vars{"team": team}
	byGroup := make(map[string][]string)
	for range labelPagesMax {
		r, err := c.call(ctx, queryLabels, v)
		for _, l := range r.IssueLabels.Nodes {
			byGroup[l.Parent.ID] = append(byGroup[l.Parent.ID], l.Name)
		}
		if !r.IssueLabels.PageInfo.HasNextPage {
			return byGroup, err
		}
		v["after"] = r.IssueLabels.PageInfo.EndCursor
	}
	return byGroup, nil
}

// PolledUntil implements provider.Inventory.
func (*client) PolledUntil(text string) time.Time {
	var at cursor
	_ = json.Unmarshal([]byte(text), &at) // without a cursor, nothing was polled
	return at.Since
}

// Archived implements provider.Inventory. Linear lists no archived team, so that counts as deleted.
func (c *client) Archived(ctx context.Context, team string) (bool, error) {
	_, err := c.team(ctx, team)
	return false, err
}
