package githubapi

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

const (
	// commentsPage is how many of an issue's latest comments Details reads at least.
	commentsPage = 20
	// commentPagesMax is how many pages of an issue's comments Details reads at most.
	commentPagesMax = 50
)

// IssueComment is a comment on an issue or a pull request.
type IssueComment struct {
	ID, Body, URL string
	// By is zero if the account is deleted.
	By          Account
	Association string
	At          time.Time
	Edited      bool
	// EditedAt is only set by Details.
	EditedAt time.Time
}

// IssueRef identifies an issue on the client's server.
type IssueRef struct {
	RepositoryID, Number int64
	// FormerCardID is the id of the issue's card, if that was migrated from format 1. The caller sets it.
	FormerCardID string
}

// Details is what the list of issues does not say about an issue.
type Details struct {
	// Comments are the latest comments, oldest first.
	Comments []IssueComment
	// Complete is set if Comments has each comment that was created after CompleteAfter.
	Complete      bool
	CompleteAfter time.Time
	// Blockers are the issues that block it and that the token can see. It is nil if that is unknown.
	Blockers []IssueRef
	// Pull is the summary of a pull request, if the query has PullsOf.
	Pull *PullDetails
}

// DetailsQuery says which details to read.
type DetailsQuery struct {
	Comments, Blockers bool
	// Since is the time from which all comments are needed.
	Since time.Time
	// PullsOf, if set, is the repository of the issues. The request then also reads what PullSummaries does.
	PullsOf *Repository
}

// blockedByField reads as many blockers as GitHub allows.
const blockedByField = `blockedBy(first: 50) { nodes { number repository { databaseId } } }`

const detailsQuery = `query($ids: [ID!]!, $comments: Boolean!, $last: Int!, $before: String) {
  nodes(ids: $ids) {
    ... on Issue {
      comments(last: $last, before: $before) @include(if: $comments) { ...comments }
      ` + blockedByField + ` # blockers
    }
    ... on PullRequest { comments(last: $last, before: $before) @include(if: $comments) { ...comments } }
  }
}
fragment comments on IssueCommentConnection {
  totalCount pageInfo { hasPreviousPage startCursor }
  nodes { fullDatabaseId body url createdAt lastEditedAt authorAssociation author { ...who } }
}` + actorFragment

var aboutBlockers = lazyregexp.MustCompile(`(?m)^.*# blockers\n`)

func withoutBlockers(text string) string { return aboutBlockers.ReplaceAllString(text, "") }

// withSummaries adds the summaries of pull requests to a detailsQuery.
func withSummaries(text string) string {
	text = strings.Replace(text, "... on PullRequest {", "... on PullRequest { ...summary", 1)
	return strings.TrimSuffix(text, actorFragment) + summaryFragment
}

type commentList struct {
	// TotalCount is nil if the response has no list.
	TotalCount *int
	PageInfo   struct {
		HasPreviousPage bool
		StartCursor     string
	}
	Nodes [commentsPage]*struct {
		FullDatabaseID               json.Number
		Body, URL, AuthorAssociation string
		CreatedAt, LastEditedAt      time.Time
		Author                       *actor
	}
}

func (l *commentList) comments() (out []IssueComment) {
	for _, n := range l.Nodes {
		if n != nil && n.FullDatabaseID != "" {
			out = append(out, IssueComment{
				ID: n.FullDatabaseID.String(), Body: n.Body, URL: n.URL, By: n.Author.account(), Association: n.AuthorAssociation,
				At: n.CreatedAt, Edited: !n.LastEditedAt.IsZero(), EditedAt: n.LastEditedAt,
			})
		}
	}
	return out
}

type blockerList struct {
	Nodes [50]*struct {
		Number     int64
		Repository struct{ DatabaseID int64 }
	}
}

// refs returns nil if the response has no list.
func (l *blockerList) refs() []IssueRef {
	if l == nil {
		return nil
	}
	out := []IssueRef{}
	for _, n := range l.Nodes {
		if n != nil {
			out = append(out, IssueRef{RepositoryID: n.Repository.DatabaseID, Number: n.Number})
		}
	}
	return out
}

type detailsResponse struct {
	Nodes [RecentMax]struct {
		pullNode
		Comments  commentList
		BlockedBy *blockerList
	}
}

// Details returns the details of up to RecentMax issues, in the order of their node ids; the zero value
// for one that is gone. It sends one request, and more for issues with many new comments.
func (c *Client) Details(ctx context.Context, nodeIDs []string, q DetailsQuery) ([]Details, error) {
	if !q.Comments && !q.Blockers {
		return make([]Details, len(nodeIDs)), nil
	}
	text := detailsQuery
	if !q.Blockers {
		text = withoutBlockers(text)
	}
	if q.PullsOf != nil {
		text = withSummaries(text)
	}
	variables := map[string]any{"ids": nodeIDs, "comments": q.Comments, "last": commentsPage}
	got, err := query[detailsResponse](ctx, c, text, variables)
	if q.Blockers && hasStatus(err, http.StatusUnprocessableEntity) { // the server has no dependencies
		got, err = query[detailsResponse](ctx, c, withoutBlockers(text), variables)
	}
	if err != nil {
		return nil, err
	}
	all := make([]Details, len(nodeIDs))
	size := 0
	for i := range all {
		page := &got.Nodes[i].Comments
		comments := page.comments()
		for n := 1; n < commentPagesMax && size < textsMaxBytes && page.PageInfo.HasPreviousPage && len(comments) > 0 && !comments[0].At.Before(q.Since); n++ {
			variables["ids"] = nodeIDs[i : i+1]
			variables["before"] = page.PageInfo.StartCursor
			older, err := query[detailsResponse](ctx, c, withoutBlockers(detailsQuery), variables)
			if err != nil {
				return nil, err
			}
			page = &older.Nodes[0].Comments
			more := page.comments()
			for _, comment := range more {
				size += len(comment.Body)
			}
			comments = slices.Concat(more, comments)
		}
		all[i] = Details{Comments: comments, Blockers: got.Nodes[i].BlockedBy.refs()}
		if p := &got.Nodes[i].pullNode; q.PullsOf != nil && p.Number != 0 && p.fits() {
			all[i].Pull = p.details(*q.PullsOf, "")
		}
		fullPages := len(comments) > 0 && len(comments)%commentsPage == 0 // GitHub returns null for an entry that fails
		if total := got.Nodes[i].Comments.TotalCount; total != nil && *total == len(comments) {
			all[i].Complete = true
		} else if fullPages && page.PageInfo.HasPreviousPage {
			all[i].Complete = true
			all[i].CompleteAfter = comments[0].At
		}
	}
	return all, nil
}

const blockersQuery = `query($id: ID!, $after: String) {
  node(id: $id) { ... on Repository { issues(first: 100, after: $after, states: [OPEN]) {
    pageInfo { hasNextPage endCursor } nodes { number ` + blockedByField + ` }
  } } }
}`

// Blockers returns the blockers of up to 100 open issues of a repository by their numbers, and where
// the next page begins; "" after the last one. A server without dependencies has no pages.
func (c *Client) Blockers(ctx context.Context, repositoryNodeID, after string) (page map[int64][]IssueRef, next string, err error) {
	variables := map[string]any{"id": repositoryNodeID}
	if after != "" {
		variables["after"] = after
	}
	got, err := query[struct {
		Node struct {
			Issues struct {
				PageInfo pageInfo
				Nodes    [100]*struct {
					Number    int64
					BlockedBy *blockerList
				}
			}
		}
	}](ctx, c, blockersQuery, variables)
	if hasStatus(err, http.StatusUnprocessableEntity) {
		return nil, "", nil
	}
	if err != nil {
		return nil, "", err
	}
	page = make(map[int64][]IssueRef)
	for _, issue := range got.Node.Issues.Nodes {
		if issue != nil {
			page[issue.Number] = issue.BlockedBy.refs()
		}
	}
	if info := got.Node.Issues.PageInfo; info.HasNextPage {
		next = info.EndCursor
	}
	return page, next, nil
}

// Blocker is an issue that blocks another.
type Blocker struct {
	Number     int64
	State      string
	Repository struct {
		DatabaseID    int64
		NameWithOwner string
	}
}

const blockersOfQuery = `query($owner: String!, $name: String!, $number: Int!) {
  repository(owner: $owner, name: $name) { issue: issueOrPullRequest(number: $number) {
    ... on Issue { blockedBy(first: 50) { nodes { number state repository { databaseId nameWithOwner } } } }
  } }
}`

// BlockersOf returns those blockers of an issue that the token can see; nil if the server has no dependencies.
func (c *Client) BlockersOf(ctx context.Context, repo string, number int64) ([]*Blocker, error) {
	owner, name, _ := strings.Cut(repo, "/")
	got, err := query[struct {
		Repository struct {
			Issue struct {
				BlockedBy *struct{ Nodes [50]*Blocker }
			}
		}
	}](ctx, c, blockersOfQuery, map[string]any{"owner": owner, "name": name, "number": number})
	if hasStatus(err, http.StatusUnprocessableEntity) {
		return nil, nil
	}
	if err != nil || got.Repository.Issue.BlockedBy == nil {
		return nil, err
	}
	return slices.DeleteFunc(got.Repository.Issue.BlockedBy.Nodes[:], func(b *Blocker) bool { return b == nil || !fits(b.Repository.NameWithOwner) }), nil
}
