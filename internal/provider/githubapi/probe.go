package githubapi

import (
	"context"
	"fmt"
	"strings"
	"time"
)

// ProbePages is how many pages of a project's items ProjectChanged checks with one request, which costs
// one point.
const ProbePages = 5

// probeQuery requests ProbePages pages at once, each from its own cursor.
var probeQuery = func() string {
	var variables, pages strings.Builder
	for i := range ProbePages {
		fmt.Fprintf(&variables, ", $after%d: String, $want%[1]d: Boolean = false", i)
		fmt.Fprintf(&pages, "    page%d: items(first: 100, after: $after%[1]d) @include(if: $want%[1]d) { ...page }\n", i)
	}
	return "query($project: ID!" + variables.String() + ") {\n  project: node(id: $project) { ... on ProjectV2 {\n" + pages.String() + `  } }
}
fragment page on ProjectV2ItemConnection {
  pageInfo { hasNextPage endCursor }
  nodes { updatedAt status: fieldValueByName(name: "Status") { ... on ProjectV2ItemFieldSingleSelectValue { updatedAt } } }
}`
}()

// probePage has only the times of a page of items.
type probePage struct {
	PageInfo pageInfo
	Nodes    [100]struct {
		UpdatedAt time.Time
		Status    struct{ UpdatedAt time.Time }
	}
}

// changed reports whether an item was updated at a time or later, or the page no longer ends at next.
func (p *probePage) changed(since time.Time, next string) bool {
	if p == nil || p.PageInfo.HasNextPage != (next != "") || next != "" && p.PageInfo.EndCursor != next {
		return true
	}
	for _, node := range p.Nodes {
		if !node.UpdatedAt.Before(since) || !node.Status.UpdatedAt.Before(since) {
			return true
		}
	}
	return false
}

// ProjectChanged reports whether an item of a project may have been added or updated at a time or later.
// cursors has what ProjectItems last returned as next for each page, and so ends with "".
//
// GitHub has no dependable filter for changed items, but it prices a request by its lists and not by their
// entries. So this is much cheaper than reading the items again.
func (c *Client) ProjectChanged(ctx context.Context, projectID string, cursors []string, since time.Time) (bool, error) {
	for first := 0; first < len(cursors); first += ProbePages {
		ends := cursors[first:min(first+ProbePages, len(cursors))]
		variables := map[string]any{"project": projectID}
		for i := range ends {
			variables[fmt.Sprint("want", i)] = true
			if first+i > 0 {
				variables[fmt.Sprint("after", i)] = cursors[first+i-1]
			}
		}
		got, err := query[struct {
			Project struct{ Page0, Page1, Page2, Page3, Page4 *probePage }
		}](ctx, c, probeQuery, variables)
		if err != nil {
			return false, err
		}
		p := &got.Project
		pages := [ProbePages]*probePage{p.Page0, p.Page1, p.Page2, p.Page3, p.Page4}
		for i, next := range ends {
			if pages[i].changed(since, next) {
				return true, nil
			}
		}
	}
	return false, nil
}
