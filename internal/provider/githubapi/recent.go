package githubapi

import (
	"context"
	"slices"
	"sync"
	"time"
)

// RecentMax is the most issues for which Recent can be asked.
const RecentMax = 50

// timelinesMax is how many timelines one query asks for. GitHub omits entries from larger batches, without an error.
const timelinesMax = 10

// changesMax is how many changes Recent returns for all issues together.
const changesMax = 20_000

// Recent is what GitHub tells of an issue or pull request beside its content.
type Recent struct {
	// History is what has changed lately, oldest first.
	History []Past
	// Item is its item on a project; nil if it is not there.
	Item *Item
}

var recentQuery = sync.OnceValue(func() string { return withOtherEvents(recentTemplate) })

const recentTemplate = `query($ids: [ID!]!, $since: DateTime) {
  nodes(ids: $ids) {
    ... on Issue {
      number repository { nameWithOwner } lastEditedAt editor { ...who }
      history: timelineItems(first: 100, since: $since, itemTypes: [` + historyTypes + `<issue events>]) { pageInfo { hasNextPage } nodes { ...past } }
      projectItems(first: 20) { nodes { ...item } } # project
    }
    ... on PullRequest {
      number repository { nameWithOwner } lastEditedAt editor { ...who }
      history: timelineItems(first: 100, since: $since, itemTypes: [` + historyTypes + `<pull events>]) { pageInfo { hasNextPage } nodes { ...past } }
      projectItems(first: 20) { nodes { ...item } } # project
    }
  }
}
` + pastFragment

// Recent returns what happened to issues since a time, in the order of their node ids; nil for one that
// is gone. Without a project it leaves out statuses. It sends a request for each ten issues, and more for
// issues with a very long history.
func (c *Client) Recent(ctx context.Context, nodeIDs []string, projectID string, since time.Time) ([]*Recent, error) {
	type issue struct {
		Number       int64
		Repository   struct{ NameWithOwner string }
		LastEditedAt time.Time
		Editor       *actor
		History      history
		ProjectItems struct{ Nodes [20]*projectItem }
	}
	text := recentQuery() + itemFragment
	if projectID == "" {
		text = withoutProjects(recentQuery())
	}
	var batch struct{ Nodes [timelinesMax]*issue }
	var err error
	all, changes := make([]*Recent, len(nodeIDs)), 0
	for i := range all {
		if i%timelinesMax == 0 {
			variables := map[string]any{"ids": nodeIDs[i:min(i+timelinesMax, len(nodeIDs))], "since": before(since)}
			if batch, err = query[struct{ Nodes [timelinesMax]*issue }](ctx, c, text, variables); err != nil {
				return nil, err
			}
		}
		is := batch.Nodes[i%timelinesMax]
		if is == nil || is.Number == 0 {
			continue
		}
		r := &Recent{History: is.History.past(since)}
		if is.History.PageInfo.HasNextPage {
			if r.History, err = c.History(ctx, is.Repository.NameWithOwner, is.Number, projectID, since); err != nil {
				return nil, err
			}
		}
		if by := is.Editor.account(); !is.LastEditedAt.Before(since.Truncate(time.Second)) && !is.LastEditedAt.IsZero() && fits(by.Login) {
			// The timeline has no edits of the body.
			r.History = append(r.History, Past{Action: "edited", By: by, At: is.LastEditedAt})
			slices.SortStableFunc(r.History, func(a, b Past) int { return a.At.Compare(b.At) })
		}
		if changes += len(r.History); changes > changesMax {
			return nil, errEndless
		}
		for _, node := range is.ProjectItems.Nodes {
			if node != nil && node.Project.ID == projectID {
				r.Item = node.item()
			}
		}
		all[i] = r
	}
	return all, nil
}
