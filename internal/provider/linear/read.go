package linear

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
)

const (
	// issuesPerPage keeps queryIssues below the limit of points.
	issuesPerPage = 15
	// relationsUsual is how many relations of each issue are read at first, and pageMax the largest page.
	relationsUsual = 10
	pageMax        = 250
)

// cursor is a position in a list of issues. All pages of one poll have the same filter.
type cursor struct {
	provider.Cursor
	// After is Linear's cursor of the last page.
	After string `json:"after,omitempty"`
}

// Changed implements provider.Client.
func (c *client) Changed(ctx context.Context, q provider.Query) (out provider.Page, _ error) {
	var at cursor
	_ = json.Unmarshal([]byte(q.Cursor), &at) // without a cursor, the import begins
	if q.SkipImport && q.Cursor == "" {
		at.Cursor = provider.FirstCursor(q, window.LinearOverlap)
	}
	at.Begin(c.Clock.Now())
	document, v := queryChanged, vars{"team": q.Repository, "first": issuesPerPage}
	if at.Since.IsZero() {
		document = queryOpen
		v["closed"] = closedTypes
	} else {
		v["since"] = at.Since.UTC()
	}
	if at.After != "" {
		v["after"] = at.After
	}
	r, err := c.call(ctx, document, v)
	if err != nil {
		return out, err
	}
	if out, err = c.page(ctx, q, &at.Cursor, r.Issues.Nodes); err != nil {
		return provider.Page{}, err
	}
	q.Since = out.Start(q)
	out.More = r.Issues.PageInfo.HasNextPage || at.Since.IsZero()
	switch {
	case r.Issues.PageInfo.HasNextPage:
		at.After = r.Issues.PageInfo.EndCursor
	case at.Since.IsZero():
		at = cursor{Cursor: provider.FirstCursor(q, window.LinearOverlap)}
	default:
		at = cursor{Cursor: c.next(q, at.Cursor)}
	}
	text, err := json.Marshal(at)
	out.Cursor = string(text)
	return out, err
}

// next returns the cursor after the last page. Listing an issue again costs a second request. So the cursor at once
// passes a newest change that had long settled, by both the database's clock and Linear's.
func (c *client) next(q provider.Query, at provider.Cursor) provider.Cursor {
	next := at.Next(q, window.LinearOverlap)
	settled := at.Began.Add(-provider.ClockLag(c, c.Clock.Now()) - window.LinearOverlap - window.Late)
	if newest := at.Mark.Newest; newest.Before(settled) {
		next.Since = duration.Later(next.Since, newest.Add(time.Millisecond))
	}
	return next
}

// changedAt returns the latest of the times by which queryChanged lists an issue.
func (i *issue) changedAt() time.Time {
	at := duration.Later(i.UpdatedAt, i.ArchivedAt)
	for n := range i.Comments.Nodes {
		at = duration.Later(at, i.Comments.Nodes[n].CreatedAt)
	}
	for n := range i.Attachments.Nodes {
		at = duration.Later(at, i.Attachments.Nodes[n].UpdatedAt)
	}
	return at
}

func changeTimes(issues []issue) []time.Time {
	times := make([]time.Time, len(issues))
	for n := range issues {
		times[n] = issues[n].changedAt()
	}
	return times
}

// dropBefore removes the comments and attachments from before a time.
func (i *issue) dropBefore(since time.Time) {
	read := len(i.Comments.Nodes)
	i.Comments.Nodes = slices.DeleteFunc(i.Comments.Nodes, func(c comment) bool { return c.CreatedAt.Before(since) })
	if len(i.Comments.Nodes) < read { // later pages have older ones
		i.Comments.PageInfo.HasNextPage = false
	}
	i.Attachments.Nodes = slices.DeleteFunc(i.Attachments.Nodes, func(a attachment) bool { return a.UpdatedAt.Before(since) })
}

// page reads the listed issues, and notes their times in the cursor. What fails is left to Read.
func (c *client) page(ctx context.Context, q provider.Query, at *provider.Cursor, listed []issue) (out provider.Page, _ error) {
	var ids []string
	for n := range listed {
		ids = append(ids, listed[n].ID)
	}
	if ids == nil {
		return out, nil
	}
	r, err := c.callPart(ctx, queryIssues, vars{"ids": ids, "first": len(ids), "since": cmp.Or(at.Since, q.Since).UTC()})
	if provider.EndsPoll(ctx, err) {
		return out, err
	}
	if err != nil || len(r.Issues.Nodes) < len(listed) {
		out.NewsSince = at.Note(c.Clock, changeTimes(listed))
		at.Mark.Partial = true
		for _, i := range slices.Backward(listed) {
			out.LookUp = append(out.LookUp, i.external())
		}
		return out, nil
	}
	issues := r.Issues.Nodes
	out.NewsSince = at.Note(c.Clock, changeTimes(issues))
	start := out.Start(q)
	if !at.Since.IsZero() { // of the earlier ones, only the times were needed
		issues = slices.DeleteFunc(issues, func(i issue) bool { return i.changedAt().Before(start.Add(-window.LinearOverlap)) })
	}
	return c.addReports(ctx, out, issues, duration.Later(start, at.Since))
}

// addReports adds some issues to a page, oldest first, and then their pull requests that have changed.
func (c *client) addReports(ctx context.Context, out provider.Page, issues []issue, since time.Time) (provider.Page, error) {
	var pulls []tracker.External
	add := func(x tracker.External, report *provider.Report, err error) error {
		switch {
		case provider.EndsPoll(ctx, err):
			return err
		case err != nil:
			out.LookUp = append(out.LookUp, x)
		case report != nil:
			out.Reports = append(out.Reports, *report)
			pulls = append(pulls, slices.DeleteFunc(slices.Clone(report.LookUp), func(x tracker.External) bool { return slices.Contains(pulls, x) })...)
		}
		return nil
	}
	for _, i := range slices.Backward(issues) {
		i.dropBefore(since)
		report, err := c.report(ctx, &i, since)
		if err := add(i.external(), report, err); err != nil {
			return out, err
		}
	}
	for _, x := range pulls {
		report, err := c.pull(ctx, x.ID)
		if err := add(x, report, err); err != nil {
			return out, err
		}
	}
	return out, nil
}

// callPart is call for a request whose failure must leave time for others.
func (c *client) callPart(ctx context.Context, document string, v vars) (result, error) {
	ctx, cancel := provider.Share(ctx)
	defer cancel()
	return c.call(ctx, document, v)
}

// Read implements provider.Client.
func (c *client) Read(ctx context.Context, x *tracker.External, since time.Time) (*provider.Report, error) {
	if x.PullRequest {
		return c.pull(ctx, x.ID)
	}
	r, err := c.callPart(ctx, queryIssues, vars{"ids": []string{x.ID}, "first": 1, "since": since.UTC()})
	switch {
	case provider.EndsPoll(ctx, err), err == nil && len(r.Issues.Nodes) == 0:
		return nil, err
	case err != nil:
		return c.readInParts(ctx, x.ID, since)
	}
	return c.report(ctx, &r.Issues.Nodes[0], since)
}

// readInParts reads an issue with a request for each part, because the error of one field takes all data
// from a response.
func (c *client) readInParts(ctx context.Context, id string, since time.Time) (*provider.Report, error) {
	r, err := c.call(ctx, querySnapshot, vars{"issue": id})
	if len(r.Issues.Nodes) == 0 {
		return nil, err
	}
	i := &r.Issues.Nodes[0]
	history, failed := c.callPart(ctx, queryHistory, vars{"issue": id})
	if provider.EndsPoll(ctx, failed) {
		return nil, failed
	}
	i.History = history.Issue.History
	if c.Hook.LinkPullRequests {
		attachments, err := c.callPart(ctx, queryAttachments, vars{"issue": id, "since": since.UTC()})
		i.Attachments = attachments.Issue.Attachments
		failed = cmp.Or(err, failed)
	}
	i.Comments.PageInfo.HasNextPage = true
	i.InverseRelations.PageInfo.HasNextPage = true
	report, err := c.report(ctx, i, since)
	return report, cmp.Or(err, failed)
}

// report reads the rest of an issue's comments and relations, and translates it. With an error, the report
// lacks some of them.
func (c *client) report(ctx context.Context, i *issue, since time.Time) (_ *provider.Report, failed error) {
	for more := i.Comments.PageInfo; more.HasNextPage && c.Hook.ReadsComments(); {
		v := vars{"issue": i.ID, "since": since.UTC()}
		if more.EndCursor != "" {
			v["after"] = more.EndCursor
		}
		var next result
		if next, failed = c.callPart(ctx, queryComments, v); failed != nil {
			i.Comments.Nodes = nil // the newest come first, and must not overtake the others
			break
		}
		i.Comments.Nodes = append(i.Comments.Nodes, next.Issue.Comments.Nodes...)
		more = next.Issue.Comments.PageInfo
	}
	report := i.report(c.Hook)
	report.Revisions = i.revisions()
	for _, a := range i.Attachments.Nodes {
		if _, link := tracker.ParsePullURL(a.URL); link != "" && c.Hook.LinkPullRequests {
			report.LookUp = append(report.LookUp, pullOf(c.Hook, a.URL))
		}
	}
	var err error
	if c.Hook.SyncsBlockers() {
		report.Blockers, err = c.blockers(ctx, i)
	}
	return &report, cmp.Or(err, failed)
}

// pull reads a pull request, which has an attachment on every issue that it mentions. The report is nil if
// there is none.
func (c *client) pull(ctx context.Context, link string) (*provider.Report, error) {
	r, err := c.callPart(ctx, queryPull, vars{"url": link})
	var latest *tracker.PullRequest
	closed := make(map[string]tracker.External)
	slices.SortFunc(r.AttachmentsForURL.Nodes, func(a, b attachment) int { return a.UpdatedAt.Compare(b.UpdatedAt) })
	for _, a := range r.AttachmentsForURL.Nodes {
		if pr := a.pull(c.Hook); pr != nil {
			latest = pr
			for _, cardID := range pr.Closes {
				closed[cardID] = tracker.External{ID: a.Issue.ID, Repo: pullOf(c.Hook, link).Repo}
			}
		}
	}
	if latest == nil {
		return nil, err
	}
	latest.Closes = slices.Sorted(maps.Keys(closed))
	report := pullReport(c.Hook, latest)
	report.ClosedIssues = closed
	return &report, nil
}

// Blockers implements provider.Client.
func (c *client) Blockers(ctx context.Context, issues []*tracker.External) ([][]string, error) {
	ids := make([]string, len(issues))
	for n, x := range issues {
		ids[n] = x.ID
	}
	all := make([][]string, len(issues))
	for chunk := range slices.Chunk(ids, pageMax) {
		r, err := c.call(ctx, queryRelations, vars{"ids": chunk, "first": len(chunk), "each": relationsUsual})
		if err != nil {
			return nil, err
		}
		for _, i := range r.Issues.Nodes {
			if n := slices.Index(ids, i.ID); n >= 0 {
				if all[n], err = c.blockers(ctx, &i); err != nil {
					return nil, err
				}
			}
		}
	}
	return all, nil
}

// BlockersOf implements provider.Client.
func (c *client) BlockersOf(ctx context.Context, x *tracker.External) ([]provider.Blocker, error) {
	r, err := c.call(ctx, queryRelations, vars{"ids": []string{x.ID}, "first": 1, "each": pageMax})
	if err != nil || len(r.Issues.Nodes) == 0 {
		return nil, err
	}
	ids := r.Issues.Nodes[0].blockerIDs()
	blockers := make([]provider.Blocker, len(ids))
	if len(ids) == 0 {
		return blockers, nil
	}
	if r, err = c.call(ctx, queryOpenAmong, vars{"ids": ids, "first": len(ids), "closed": closedTypes}); err != nil {
		return nil, err
	}
	for n, id := range ids {
		blockers[n].CardID = provider.CardID(c.Hook, id)
		if at := slices.IndexFunc(r.Issues.Nodes, func(i issue) bool { return i.ID == id }); at >= 0 {
			blockers[n].Open = new(r.Issues.Nodes[at].external())
		}
	}
	return blockers, nil
}

// blockers returns Report.Blockers for an issue, and reads the rest of its relations for that.
func (c *client) blockers(ctx context.Context, i *issue) ([]string, error) {
	if i.InverseRelations.PageInfo.HasNextPage {
		r, err := c.callPart(ctx, queryRelations, vars{"ids": []string{i.ID}, "first": 1, "each": pageMax})
		if err != nil || len(r.Issues.Nodes) == 0 {
			return nil, err
		}
		i = &r.Issues.Nodes[0]
	}
	cardIDs := []string{}
	for _, id := range i.blockerIDs() {
		cardIDs = append(cardIDs, provider.CardID(c.Hook, id))
	}
	return cardIDs, nil
}

func (i *issue) blockerIDs() (ids []string) {
	for _, r := range i.InverseRelations.Nodes {
		if r.Type == "blocks" && len(ids) < tracker.BlockersMax {
			ids = append(ids, r.Issue.ID)
		}
	}
	return ids
}
