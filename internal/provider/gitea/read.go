package gitea

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
)

const (
	// issuesPerPage is small because each issue takes up to three more requests.
	issuesPerPage = 20
	// rereadsMax is how often one report reads an issue again that keeps changing.
	rereadsMax = 4
)

// cursor is a position in a list of issues. Lists have the newest issue first, and can't be sorted by
// the time of the change. So all pages of one poll have the same filter.
type cursor struct {
	provider.Cursor
	// Pages is how many pages have been read.
	Pages int `json:"pages,omitempty"`
	// Total is the length of the list when the last page was read, and Size that of its first page.
	Total int `json:"total,omitempty"`
	Size  int `json:"size,omitempty"`
}

// Changed implements provider.Client.
func (c *client) Changed(ctx context.Context, q provider.Query) (provider.Page, error) {
	return c.changed(ctx, q, cursorOf(q), c.Hook.LinkPullRequests || c.Hook.PullRequests)
}

// ChangedIssues implements provider.IssueLister.
func (c *client) ChangedIssues(ctx context.Context, q provider.Query) ([]provider.Report, error) {
	begun := provider.Cursor{Since: cursorOf(q).Since, Began: c.Clock.Now()} // only a stored cursor follows the items
	page, err := c.changed(ctx, q, cursor{Cursor: begun}, false)
	return page.Reports, err
}

func cursorOf(q provider.Query) cursor { return positionOf(q).cursor }

func positionOf(q provider.Query) position {
	at := position{Read: make(readings)}
	_ = json.Unmarshal([]byte(q.Cursor), &at) // without a cursor, the import begins
	if q.SkipImport && q.Cursor == "" {
		at.Cursor = provider.FirstCursor(q, window.GiteaOverlap)
	}
	if at.Mark.Newest.IsZero() { // an earlier release has dated its readings by the Date header
		clear(at.Read)
	}
	return at
}

// changed returns the page at a cursor, with or without pull requests.
func (c *client) changed(ctx context.Context, q provider.Query, at cursor, pulls bool) (out provider.Page, _ error) {
	isFirstPage := at.Began.IsZero()
	at.Begin(c.Clock.Now())
	filter := "state=open"
	if !at.Since.IsZero() {
		filter = "state=all&" + sinceParam(at.Since)
	}
	if !pulls {
		filter += "&type=issues"
	} else if q.OnlyPulls {
		filter += "&type=pulls"
	}
	var issues []issue
	resp, err := c.shortening().call(ctx, http.MethodGet, fmt.Sprintf("/repos/%s/issues?%s&limit=%d&page=%d", q.Repository, filter, issuesPerPage, at.Pages+1), nil, &issues)
	if err != nil {
		return out, err
	}
	if isFirstPage {
		at.Size = len(issues)
	}
	out.NewsSince = at.Note(c.Clock, updateTimes(issues))
	q.Since = out.Start(q)
	// Timelines are read from before the poll's own window, for an entry whose issue was updated late.
	since := duration.Later(q.Since, at.Since.Add(-window.GiteaOverlap))
	listed := c.listing(q, resp, since)
	importing := at.Since.IsZero()
	if !importing {
		clear(c.access) // people's access must be no older than their changes
	}
	for _, i := range slices.Backward(issues) {
		if !importing && i.UpdatedAt.Before(q.Since.Add(-window.GiteaOverlap)) { // only its time was needed
			continue
		}
		part, cancel := provider.Share(ctx)
		r, err := c.readListed(part, listed, &i)
		cancel()
		switch {
		case provider.EndsPoll(ctx, err):
			return provider.Page{}, err
		case err != nil:
			out.LookUp = append(out.LookUp, translator{hook: c.Hook, repo: q.Repository}.external(&i))
		case r != nil:
			out.Reports = append(out.Reports, *r)
		}
	}
	at, out.More = at.next(q, resp, len(issues))
	listed.known.keepSince(at.Since)
	if importing { // a pull request may have preceded the card of the issue that it closes
		clear(listed.known)
	}
	out.Remaining = max(0, at.Total-at.Pages*at.Size)
	text, err := json.Marshal(position{at, listed.known})
	out.Cursor = string(text)
	return out, err
}

func updateTimes(issues []issue) []time.Time {
	times := make([]time.Time, len(issues))
	for n := range issues {
		times[n] = issues[n].UpdatedAt
	}
	return times
}

// next returns the cursor after a page with count issues, and whether it can be read at once.
func (at cursor) next(q provider.Query, resp provider.Response, count int) (_ cursor, more bool) {
	total, known := totalOf(resp)
	lost := at.Total - total
	at.Total = total
	switch {
	case known && lost > 0 && at.Pages > 0: // issues have left the list, so others may have moved to pages that were read
		at.Pages = max(0, at.Pages-(lost+at.Size-1)/at.Size)
		return at, true
	case count > 0 && (!known || (at.Pages+1)*at.Size < total):
		at.Pages++
		return at, true
	case at.Since.IsZero():
		return cursor{Cursor: provider.FirstCursor(q, window.GiteaOverlap)}, true
	}
	return cursor{Cursor: at.Next(q, window.GiteaOverlap)}, false
}

// Read implements provider.Client.
func (c *client) Read(ctx context.Context, x *tracker.External, since time.Time) (*provider.Report, error) {
	var i issue
	err := c.shortening().get(ctx, issuePath(x), &i)
	if hasStatus(err, http.StatusNotFound) { // which is also the response if the token has lost its access
		return nil, c.shortening().get(ctx, "/repos/"+x.Repo+"/issues?limit=1&page=1", nil)
	}
	if err != nil {
		return nil, err
	}
	return c.complete(ctx, x.Repo, &i, since)
}

// complete returns the report of a snapshot, and reads an issue again that has changed meanwhile. Gitea reads an
// issue's labels and assignees after its time, and a change with an earlier time would be reported twice.
func (c *client) complete(ctx context.Context, repo string, i *issue, since time.Time) (*provider.Report, error) {
	r, _, err := c.completeWithHistory(ctx, repo, i, since)
	return r, err
}

// completeWithHistory is complete, and also returns the history from which the report was made.
func (c *client) completeWithHistory(ctx context.Context, repo string, i *issue, since time.Time) (*provider.Report, history, error) {
	r, h, err := c.readReport(ctx, repo, i, since)
	for range rereadsMax {
		if r == nil || !mayLackChange(r) {
			break
		}
		var current issue
		if err := c.shortening().get(ctx, issuePath(&r.Issue.External), &current); err != nil {
			return nil, h, err
		}
		if reflect.DeepEqual(&current, i) {
			break
		}
		i = &current
		r, h, err = c.readReport(ctx, repo, i, since)
	}
	return r, h, err
}

// mayLackChange reports whether the timeline, which is read second, may have a change that the snapshot lacks. Times
// are whole seconds. A change in the snapshot's own second can wait for the next poll, unless a comment follows the
// change (T12, comments in order).
func mayLackChange(r *provider.Report) bool {
	return slices.ContainsFunc(r.Actions, func(a provider.Action) bool {
		if a.At.Equal(r.Issue.UpdatedAt) {
			return slices.ContainsFunc(r.Comments, func(c provider.Comment) bool { return c.Seq > a.Seq })
		}
		return a.At.After(r.Issue.UpdatedAt)
	})
}

// history has the recent entries of an issue's timeline, and its comments. complete is set if those are all.
type history struct {
	timeline, comments []entry
	complete           bool
}

func (c *client) readHistory(ctx context.Context, x tracker.External, i *issue, since time.Time) (h history, err error) {
	if i.UpdatedAt.Before(since.Truncate(time.Second)) {
		return h, nil
	}
	if h.timeline, err = c.timeline(ctx, x, since); err == nil && c.Hook.ReadsComments() {
		h.comments, h.complete = c.allComments(ctx, x, i)
	}
	return h, err
}

// readReport reads what a snapshot lacks, and returns the report. That comes with an error if people's access
// or the blockers are unknown.
func (c *client) readReport(ctx context.Context, repo string, i *issue, since time.Time) (_ *provider.Report, h history, err error) {
	// The server ignores case, but the names of cards should not depend on how the hook has it.
	t := translator{hook: c.Hook, repo: cmp.Or(i.Repository.FullName, repo)}
	if t.statuses, err = c.statuses(ctx); err != nil {
		return nil, h, err
	}
	if i.Pull != nil && i.Pull.Merged {
		if err := c.shortening().get(ctx, fmt.Sprintf("/repos/%s/pulls/%d", repo, i.Number), i.Pull); err != nil {
			return nil, h, err
		}
	}
	several := t.hasSeveralStatuses(i)
	if several {
		since = time.Time{}
	}
	if h, err = c.readHistory(ctx, t.external(i), i, since); err != nil {
		return nil, h, err
	}
	people := []string{i.User.Login}
	for _, e := range h.timeline {
		people = append(people, e.User.Login)
	}
	for _, e := range h.comments {
		if len(e.Assets) > 0 {
			people = append(people, e.User.Login)
		}
	}
	var accessErr error
	t.trusted, accessErr = c.trusted(ctx, repo, people)
	r := t.report(i)
	t.addTimeline(&r, h.timeline)
	t.addAttachments(&r, h.comments...)
	r.Revisions = t.revisions(&r, h.comments, h.complete)
	if several {
		r.Issue.Status.Named = cmp.Or(t.latestStatus(i, h.timeline), r.Issue.Status.Named)
	}
	if c.Hook.SyncsBlockers() && !r.Partial { // so that a launch never starts before its blockers are known
		r.Blockers, err = c.blockers(ctx, &r.Issue.External)
	}
	return &r, h, cmp.Or(accessErr, err)
}

// Blockers implements provider.Client, with one request for each issue.
func (c *client) Blockers(ctx context.Context, issues []*tracker.External) (all [][]string, err error) {
	all = make([][]string, len(issues))
	for i, x := range issues {
		if all[i], err = c.blockers(ctx, x); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// blockers returns Report.Blockers for an issue.
func (c *client) blockers(ctx context.Context, x *tracker.External) ([]string, error) {
	blockers, err := c.BlockersOf(ctx, x)
	return provider.CardIDsOf(blockers), err
}

// BlockersOf implements provider.Client.
func (c *client) BlockersOf(ctx context.Context, x *tracker.External) ([]provider.Blocker, error) {
	issues, err := c.dependencies(ctx, x)
	if hasStatus(err, http.StatusNotFound) { // dependencies are turned off, or the issue is gone
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	blockers := make([]provider.Blocker, len(issues))
	for n := range issues {
		i := &issues[n]
		blockers[n].CardID = provider.CardID(c.Hook, decimal(i.ID))
		if i.State == "open" {
			blockers[n].Open = new(translator{hook: c.Hook, repo: i.Repository.FullName}.external(i))
		}
	}
	return blockers, nil
}

// dependencies returns the issues that an issue depends on. It leaves out pull requests.
func (c *client) dependencies(ctx context.Context, x *tracker.External) (issues []issue, err error) {
	err = c.shortening().get(ctx, fmt.Sprintf("%s/dependencies?limit=%d&page=1", issuePath(x), tracker.BlockersMax), &issues)
	return slices.DeleteFunc(issues, func(i issue) bool { return i.Pull != nil || i.ID <= 0 }), err
}
