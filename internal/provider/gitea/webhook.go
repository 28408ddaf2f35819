package gitea

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The events that a webhook needs. Each stands for a group, such as all changes of an issue's labels.
const (
	eventIssues  = "issues"
	eventComment = "issue_comment"
	eventPull    = "pull_request"
)

// payload is the body of a webhook.
type payload struct {
	Action  string                   `json:"action"`
	Issue   *issue                   `json:"issue"`
	Pull    *pullRequest             `json:"pull_request"`
	Review  struct{ Content string } `json:"review"`
	Comment *entry                   `json:"comment"`
	Changes struct {
		Title, Body *struct{ From string }
	} `json:"changes"`
	Repository struct {
		ID       int64  `json:"id"`
		FullName string `json:"full_name"`
		URL      string `json:"html_url"`
		Private  bool   `json:"private"`
		// Permissions are the commenter's in the webhook of a comment, and otherwise the author's.
		Permissions struct{ Push bool } `json:"permissions"`
	} `json:"repository"`
	Sender user `json:"sender"`
}

// Parse implements provider.Translator.
func (g Provider) Parse(hook *trigger.Hook, header http.Header, body []byte, _ time.Time) (*provider.Delivery, error) {
	event := g.Envelope(hook, header).Event
	if event == eventStatus {
		return parseStatus(hook, body)
	}
	verdict := reviewEvents[event]
	if verdict == "" && !slices.Contains([]string{eventIssues, eventComment, eventPull}, event) {
		return &provider.Delivery{Ignored: "triggerd does not use this event"}, nil
	}
	var p payload
	if json.Unmarshal(body, &p) != nil {
		return nil, errors.New("the body is not the JSON of a webhook: set the content type to application/json")
	}
	if (event == eventPull || verdict != "") && p.Pull != nil {
		p.Issue = &p.Pull.issue
		p.Issue.Pull = &p.Pull.merge
	}
	if i := p.Issue; i == nil || i.ID <= 0 || i.Number <= 0 || i.UpdatedAt.IsZero() || !tracker.IsRepo(p.Repository.FullName) {
		return nil, errors.New("the body lacks the issue or its repository")
	}
	if event == eventComment && p.Comment == nil {
		return nil, errors.New("the body lacks the comment")
	}
	p.Issue.Repository.ID = p.Repository.ID
	t := p.translator(hook)
	d := &provider.Delivery{Event: event + "." + p.Action, Sender: p.Sender.Login}
	if t.getsCard(p.Issue) {
		d.Issue = new(t.report(p.Issue).Issue)
	}
	switch {
	case !hook.IsOn(p.Repository.URL):
		d.Ignored = otherServer(hook)
	case event == eventComment && p.Action != "created":
		p.parseRevision(t, d)
	case event == eventComment:
		p.parseComment(t, d)
	case p.Issue.Pull != nil:
		p.parsePull(t, d)
		p.addFeedback(t, d, verdict)
		p.parseOwnPull(t, d, verdict)
	default:
		p.parseIssue(t, d)
	}
	return d, nil
}

func (p *payload) translator(hook *trigger.Hook) translator {
	owner, _, _ := strings.Cut(p.Repository.FullName, "/")
	t := translator{hook: hook, repo: p.Repository.FullName, statuses: &statuses{scope: hook.StatusLabels}, trusted: []string{owner}}
	t.private = p.Repository.Private && !hook.HasToken() // a token can tell who may only read
	switch {
	case !p.Repository.Permissions.Push:
	case p.Comment != nil:
		t.trusted = append(t.trusted, p.Sender.Login)
	case p.Sender.ID == p.Issue.User.ID: // so it does not matter whose they are
		t.trusted = append(t.trusted, p.Sender.Login)
	}
	return t
}

// report returns the issue's snapshot. Another person's webhook does not tell that its author may write.
func (p *payload) report(t translator) provider.Report {
	r := t.cardReport(p.Issue)
	r.Issue.Omitted.Author = p.Sender.ID != p.Issue.User.ID && r.Issue.Author.Presumed == tracker.Outsider
	return r
}

func (p *payload) parseComment(t translator, d *provider.Delivery) {
	r := p.report(t)
	t.addAttachments(&r, *p.Comment)
	switch {
	case !t.getsCard(p.Issue):
		r = t.linkReport(p.Issue)
	case t.hook.HasToken(): // the timeline has the comment in order with the other changes
		d.LookUp = []tracker.External{r.Issue.External}
		return
	}
	t.addressLinks(&r)
	r.Comments = []provider.Comment{t.comment(p.Comment)}
	d.Reports = []provider.Report{r}
}

// addressLinks lets the report of a comment on a pull request reach the linked cards, without changing their links.
func (t translator) addressLinks(r *provider.Report) {
	if r.Issue.PullRequest {
		r.Pull = &tracker.PullRequest{URL: r.Issue.URL}
		r.OwnCard = t.hook.PullRequests
	}
}

func (p *payload) parsePull(t translator, d *provider.Delivery) {
	merged := p.Issue.Pull
	// Of a merged pull request, only the merge's own webhook is sure to have the text that was merged.
	if p.Action != "closed" && (merged.Merged || !slices.Contains([]string{"opened", "edited", "reopened"}, p.Action)) {
		d.Ignored = "it changes no link of a pull request"
		return
	}
	if merged.Merged {
		merged.MergedBy = cmp.Or(merged.MergedBy, p.Sender)
		merged.MergedAt = cmp.Or(merged.MergedAt, p.Issue.UpdatedAt)
		p.Issue.UpdatedAt = merged.MergedAt
	}
	d.Reports = []provider.Report{t.linkReport(p.Issue)}
}

// parseIssue translates a change of an issue. The webhook does not say which label or assignee has
// changed, so with a token it is only the signal to read the timeline. That lacks deletions and edits
// of the body.
func (p *payload) parseIssue(t translator, d *provider.Delivery) {
	if p.Action == "label_cleared" {
		p.Issue.Labels = nil // it lists those from before
	}
	r := p.report(t)
	if t.hook.HasToken() { // its label may have been renamed, which only a look-up can tell
		r.NoStatus = true
		r.Issue.Status = provider.Status{}
	}
	a := provider.Action{Kind: provider.Changed, By: t.person(p.Sender)}
	switch {
	case p.Action == "deleted":
		a.Kind = provider.Deleted
	case p.Changes.Body != nil:
		a.Kind = provider.Edited
		a.From = p.Changes.Body.From
	case t.hook.HasToken():
		d.LookUp = []tracker.External{r.Issue.External}
		return
	case p.Changes.Title != nil:
		a.Kind = provider.Renamed
		a.Value.Name = p.Issue.Title
		a.From = p.Changes.Title.From
	case p.Action == "opened":
		a.Kind = provider.Opened
	case p.Action == "closed":
		a.Kind = provider.Closed
	case p.Action == "reopened":
		a.Kind = provider.Reopened
	case p.Action == "assigned" && len(p.Issue.Assignees) == 1: // so that is the new one
		r.Actions = []provider.Action{{Kind: provider.Assigned, Value: p.Issue.Assignees[0].named(), By: a.By}}
	}
	r.Actions = append(r.Actions, a)
	d.Reports = []provider.Report{r}
}
