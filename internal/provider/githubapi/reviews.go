package githubapi

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// PullsMax is the most pull requests for which PullStamps can be asked. That many cost a point.
const PullsMax = 50

// reviewPagesMax is how many pages of a hundred reviews, and of a hundred threads, are read.
const reviewPagesMax = 5

// PullStamp has what is cheap to read of many pull requests, and changes with their feedback. Checks may change
// without it, because not every token gets StatusCheckRollup.
type PullStamp struct {
	ID, State, HeadRefOid, Mergeable string
	UpdatedAt                        time.Time
	StatusCheckRollup                struct{ State string }
	Reviews                          struct{ TotalCount int }
	ReviewThreads                    struct {
		TotalCount int
		Nodes      [100]struct{ IsResolved bool }
	}
}

// Mergeability is empty for UNKNOWN, which GitHub reports until it has tried the merge.
func (s *PullStamp) Mergeability() tracker.Mergeability {
	return map[string]tracker.Mergeability{"MERGEABLE": tracker.MergeClean, "CONFLICTING": tracker.MergeConflict}[s.Mergeable]
}

const submitted = `states: [APPROVED, CHANGES_REQUESTED, COMMENTED]`

const stampFragment = `
fragment stamp on PullRequest {
  id state headRefOid mergeable updatedAt
  statusCheckRollup { state } # recent schema
  reviews(last: 1, ` + submitted + `) { totalCount }
  reviewThreads(last: 100) { totalCount nodes { isResolved } }
}`

// PullStamps returns the stamps of pull requests in the order of their node ids; nil for one that the token
// can't see.
func (c *Client) PullStamps(ctx context.Context, nodeIDs []string) ([]*PullStamp, error) {
	got, err := query[struct{ Nodes [PullsMax]*PullStamp }](ctx, c, `query($ids: [ID!]!) { nodes(ids: $ids) { ...stamp } }`+stampFragment, map[string]any{"ids": nodeIDs})
	return got.Nodes[:len(nodeIDs)], err
}

// PullDetails is a pull request without its reviews and checks.
type PullDetails struct {
	PullStamp
	Pull
	Repository               Repository
	Number                   int64
	Title, Body, Association string
	Branch, BaseCommit       string
	By, ClosedBy             Account
	CreatedAt, ClosedAt      time.Time
	Draft                    bool
	Additions, Deletions     int64
	// ReviewedAt is when the latest review was submitted.
	ReviewedAt time.Time
}

const pullQuery = `query($owner: String!, $name: String!, $number: Int!) { repository(owner: $owner, name: $name) {
  pullRequest(number: $number) { ...stamp ...summary body }
} }` + stampFragment + summaryFragment

func pullVariables(repo string, number int64) map[string]any {
	owner, name, _ := strings.Cut(repo, "/")
	return map[string]any{"owner": owner, "name": name, "number": number}
}

// PullDetails returns a pull request, with two requests.
func (c *Client) PullDetails(ctx context.Context, repo string, number int64) (*PullDetails, error) {
	got, err := query[struct {
		Repository struct{ PullRequest pullNode }
	}](ctx, c, pullQuery, pullVariables(repo, number))
	if err != nil {
		return nil, err
	}
	p := &got.Repository.PullRequest
	if !p.fits() {
		return nil, errTooLong
	}
	r, err := c.withDefaultBranch(ctx, repo)
	return p.details(c.at(r.Repository, cmp.Or(r.FullName, repo)), r.DefaultBranch), err
}

// Review is a submitted review that is not dismissed. Its At is the time of the submission.
type Review struct {
	IssueComment
	// State is APPROVED, CHANGES_REQUESTED or COMMENTED.
	State string
	// Commit is "" if the token may not read the code.
	Commit   string
	Comments []ReviewComment
}

// ReviewComment is an inline comment.
type ReviewComment struct {
	IssueComment
	Path string
	// Line is that in the reviewed commit if the comment is outdated, and 0 if it is about the whole file.
	Line            int
	Resolved, Reply bool
}

const (
	remarkFields = `fullDatabaseId body url lastEditedAt authorAssociation author { ...who }`
	pageOfPull   = `query($owner: String!, $name: String!, $number: Int!, $before: String) { repository(owner: $owner, name: $name) { pullRequest(number: $number) {
  list: `
	endOfPage = ` } pageInfo { hasPreviousPage startCursor } }
} } }` + actorFragment

	reviewsQuery = pageOfPull + `reviews(last: 100, before: $before, ` + submitted + `) { nodes {
    ` + remarkFields + ` state submittedAt commit { oid }` + endOfPage
	threadsQuery = pageOfPull + `reviewThreads(last: 100, before: $before) { nodes {
    isResolved path line originalLine startLine originalStartLine diffSide
    comments(first: 100) { totalCount nodes { ` + remarkFields + ` createdAt pullRequestReview { fullDatabaseId state } } }` + endOfPage
)

// remark is a review or an inline comment in GraphQL.
type remark struct {
	FullDatabaseID                       json.Number
	Body, URL, AuthorAssociation, State  string
	CreatedAt, SubmittedAt, LastEditedAt time.Time
	Author                               *actor
	Commit                               struct{ OID string }
	PullRequestReview                    struct {
		FullDatabaseID json.Number
		State          string
	}
}

// comment returns the remark of a review that was submitted at a time. Edits before that don't count.
func (r *remark) comment(submitted time.Time) IssueComment {
	return IssueComment{
		ID: r.FullDatabaseID.String(), Body: r.Body, URL: r.URL, By: r.Author.account(), Association: r.AuthorAssociation,
		At: cmp.Or(r.CreatedAt, submitted), Edited: r.LastEditedAt.After(submitted),
	}
}

type thread struct {
	IsResolved                   bool
	Path, DiffSide               string
	Line, OriginalLine           int
	StartLine, OriginalStartLine int
	Comments                     struct {
		TotalCount int
		Nodes      [100]*remark
	}
}

// Thread is an unresolved thread, with its submitted comments. Unread counts those beyond the first hundred.
type Thread struct {
	tracker.Place
	Comments []ThreadComment
	Unread   int
}

// ThreadComment is a comment of a Thread. Review is the id of its review, which may be dismissed.
type ThreadComment struct {
	IssueComment
	Review string
}

func (t *thread) export() Thread {
	out := Thread{Place: tracker.Place{Path: t.Path, StartLine: t.StartLine, Line: t.Line, OldSide: t.DiffSide == "LEFT"}}
	if t.Line == 0 {
		out.StartLine = t.OriginalStartLine
		out.Line = t.OriginalLine
		out.Outdated = t.OriginalLine > 0
	}
	if out.StartLine >= out.Line {
		out.StartLine = 0
	}
	out.Unread = max(0, t.Comments.TotalCount-len(t.Comments.Nodes))
	for _, r := range t.Comments.Nodes {
		if r != nil && r.PullRequestReview.State != "PENDING" {
			out.Comments = append(out.Comments, ThreadComment{r.comment(r.CreatedAt), r.PullRequestReview.FullDatabaseID.String()})
		}
	}
	return out
}

// Discussion has the newest reviews and unresolved threads of a pull request, oldest first.
type Discussion struct {
	Reviews []Review
	Threads []Thread
	// Partial is set if there are older reviews.
	Partial bool
}

// newest returns the newest elements of a list of a pull request, oldest first, and whether those are all.
func newest[T any](ctx context.Context, c *Client, text string, variables map[string]any) (nodes []*T, all bool, _ error) {
	type list struct {
		Nodes    [100]*T
		PageInfo struct {
			HasPreviousPage bool
			StartCursor     string
		}
	}
	for range reviewPagesMax {
		got, err := query[struct {
			Repository struct{ PullRequest struct{ List list } }
		}](ctx, c, text, variables)
		if err != nil {
			return nil, false, err
		}
		page := &got.Repository.PullRequest.List
		nodes = slices.Concat(slices.DeleteFunc(page.Nodes[:], func(n *T) bool { return n == nil }), nodes)
		if !page.PageInfo.HasPreviousPage {
			return nodes, true, nil
		}
		variables["before"] = page.PageInfo.StartCursor
	}
	return nodes, false, nil
}

// Discussion returns the reviews and threads of a pull request.
func (c *Client) Discussion(ctx context.Context, repo string, number int64) (Discussion, error) {
	remarks, all, err := newest[remark](ctx, c, reviewsQuery, pullVariables(repo, number))
	if err != nil {
		return Discussion{}, err
	}
	// A review's comments are submitted with it, so none of them is missing from this later request.
	threads, _, err := newest[thread](ctx, c, threadsQuery, pullVariables(repo, number))
	if err != nil {
		return Discussion{}, err
	}
	reviews := make([]Review, len(remarks))
	byID := make(map[json.Number]*Review)
	for i, r := range remarks {
		reviews[i] = Review{IssueComment: r.comment(r.SubmittedAt), State: r.State, Commit: r.Commit.OID}
		byID[r.FullDatabaseID] = &reviews[i]
	}
	out := Discussion{Reviews: reviews, Partial: !all}
	for _, t := range threads {
		if !t.IsResolved {
			out.Threads = append(out.Threads, t.export())
		}
		for i, r := range t.Comments.Nodes {
			if r == nil {
				continue
			}
			if review := byID[r.PullRequestReview.FullDatabaseID]; review != nil { // otherwise it is pending or dismissed
				review.Comments = append(review.Comments, ReviewComment{r.comment(review.At), t.Path, cmp.Or(t.Line, t.OriginalLine), t.IsResolved, i > 0})
			}
		}
	}
	return out, nil
}

// Reviews returns the newest reviews of a pull request, oldest first, and whether those are all. Released
// signatures expose the Client, so it stays beside Discussion.
func (c *Client) Reviews(ctx context.Context, repo string, number int64) (reviews []Review, all bool, _ error) {
	d, err := c.Discussion(ctx, repo, number)
	return d.Reviews, err == nil && !d.Partial, err
}
