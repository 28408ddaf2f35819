package githubapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The API has pull requests among the issues.

// IssueQuery says which issues of a repository to list. They come in the order of their latest update.
type IssueQuery struct {
	// Since leaves out issues that were last updated earlier.
	Since time.Time
	// State is "open", "closed", or "all", which is the default.
	State string
	// Next is what the previous page returned. Then the other fields are ignored.
	Next string
}

// Issues returns up to 100 issues, and how to get the next page; "" if it is the last one. If issues
// change meanwhile, a later page can have one again.
func Issues[T any](ctx context.Context, c *Client, repo string, q IssueQuery) (page []T, next string, err error) {
	if q.Next == "" {
		query := url.Values{"per_page": {"100"}, "direction": {"asc"}, "sort": {"updated"}, "state": {"all"}}
		if q.State != "" {
			query.Set("state", q.State)
		}
		if !q.Since.IsZero() {
			query.Set("since", before(q.Since).Format(time.RFC3339))
		}
		q.Next = query.Encode()
	}
	path := "repos/" + repo + "/issues?"
	found, header, err := do[[100]*T](ctx, c, textsMaxBytes, http.MethodGet, path+q.Next, nil)
	if errors.Is(err, errTooLarge) { // anybody can open issues with long texts
		query, _ := url.ParseQuery(q.Next)
		query.Set("per_page", "20")
		found, header, err = do[[100]*T](ctx, c, textsMaxBytes, http.MethodGet, path+query.Encode(), nil)
	}
	for _, issue := range found {
		if issue != nil {
			page = append(page, *issue)
		}
	}
	return page, nextPage(header), err
}

// before returns the second before a time. GitHub documents that it leaves out what happened at the
// time that it is asked for, and its times have no fractions.
func before(t time.Time) time.Time { return t.UTC().Truncate(time.Second).Add(-time.Second) }

// Issue returns an issue.
func Issue[T any](ctx context.Context, c *Client, repo string, number int64) (T, error) {
	return get[T](ctx, c, issuePath(repo, number))
}

func issuePath(repo string, number int64) string {
	return fmt.Sprintf("repos/%s/issues/%d", repo, number)
}

// Past is a change of an issue.
type Past struct {
	// Action is as in webhooks: labeled, unlabeled, closed, reopened, assigned, unassigned, locked, unlocked; or renamed,
	// status or planned; or one for which IsOther holds.
	Action string
	// Field is what was planned: milestone or type. Value and Was are a milestone's titles. A type's name is
	// not read, because types belong to the organization, which a token may not see.
	Field string
	// Value is the label's name, the login of the assignee, the new title, or the new status, which is
	// "" if it was taken away.
	Value string
	// ValueID is the assignee's id. GitHub does not tell the ids of labels.
	ValueID int64
	// Was is the title or status before.
	Was string
	// Project is the id of the project on which the status changed.
	Project string
	// By is zero if the account is deleted.
	By Account
	// ByAnybody is set if the entry may need no access to the repository.
	ByAnybody bool
	// Automatic is set if By has only changed the base branch. The entry explains an update, but is no activity.
	Automatic bool
	At        time.Time
}

var historyQuery = sync.OnceValue(func() string { return withOtherEvents(historyTemplate) })

const historyTemplate = `query($owner: String!, $name: String!, $number: Int!, $since: DateTime, $after: String) {
  repository(owner: $owner, name: $name) { issue: issueOrPullRequest(number: $number) {
    ... on Issue { history: timelineItems(first: 100, after: $after, since: $since, itemTypes: [` + historyTypes + `<issue events>]) {
      pageInfo { hasNextPage endCursor } nodes { ...past }
    } }
    ... on PullRequest { history: timelineItems(first: 100, after: $after, since: $since, itemTypes: [` + historyTypes + `<pull events>]) {
      pageInfo { hasNextPage endCursor } nodes { ...past }
    } }
  } }
}
` + pastFragment

const pastFragment = `
fragment past on Node {
  __typename
  <event fields>
  ... on LabeledEvent { createdAt actor { ...who } label { name } }
  ... on UnlabeledEvent { createdAt actor { ...who } label { name } }
  ... on ClosedEvent { createdAt actor { ...who } }
  ... on ReopenedEvent { createdAt actor { ...who } }
  ... on LockedEvent { createdAt actor { ...who } }
  ... on UnlockedEvent { createdAt actor { ...who } }
  ... on AssignedEvent { createdAt actor { ...who } assignee { ...who } }
  ... on UnassignedEvent { createdAt actor { ...who } assignee { ...who } }
  ... on RenamedTitleEvent { createdAt actor { ...who } currentTitle previousTitle }
  ... on MilestonedEvent { createdAt actor { ...who } milestoneTitle }
  ... on DemilestonedEvent { createdAt actor { ...who } milestoneTitle }
  ... on IssueTypeAddedEvent { createdAt actor { ...who } } # recent schema
  ... on IssueTypeChangedEvent { createdAt actor { ...who } } # recent schema
  ... on IssueTypeRemovedEvent { createdAt actor { ...who } } # recent schema
  ... on IssueFieldAddedEvent { createdAt actor { ...who } value issueField { ... on IssueFieldSingleSelect { name } } } # issue fields
  ... on IssueFieldChangedEvent { createdAt actor { ...who } newValue previousValue issueField { ... on IssueFieldSingleSelect { name } } } # issue fields
  ... on IssueFieldRemovedEvent { createdAt actor { ...who } issueField { ... on IssueFieldSingleSelect { name } } } # issue fields
  ... on ProjectV2ItemStatusChangedEvent { createdAt actor { ...who } status previousStatus project { id } } # status event # project
}` + actorFragment

const historyTypes = `
  LABELED_EVENT, UNLABELED_EVENT, CLOSED_EVENT, REOPENED_EVENT, ASSIGNED_EVENT, UNASSIGNED_EVENT, RENAMED_TITLE_EVENT
  MILESTONED_EVENT, DEMILESTONED_EVENT, LOCKED_EVENT, UNLOCKED_EVENT
  ISSUE_TYPE_ADDED_EVENT, ISSUE_TYPE_CHANGED_EVENT, ISSUE_TYPE_REMOVED_EVENT # recent schema
  ISSUE_FIELD_ADDED_EVENT, ISSUE_FIELD_CHANGED_EVENT, ISSUE_FIELD_REMOVED_EVENT # issue fields
  PROJECT_V2_ITEM_STATUS_CHANGED_EVENT # status event # project
`

// pastEvent is a Past as GitHub has it.
type pastEvent struct {
	Type                        string `json:"__typename"`
	CreatedAt                   time.Time
	Actor, Assignee             *actor
	Label                       *struct{ Name string }
	CurrentTitle, PreviousTitle string
	MilestoneTitle              string
	Status, PreviousStatus      string
	Project                     *struct{ ID string }

	IssueField                     struct{ Name string }
	Value, NewValue, PreviousValue string
}

// IsPriority reports whether the issue field with a name is the priority.
func IsPriority(field string) bool { return strings.EqualFold(field, "Priority") }

// past returns nil if the event does not say what changed: its label is deleted.
func (e *pastEvent) past() *Past {
	p := &Past{By: e.Actor.account(), At: e.CreatedAt}
	switch e.Type {
	case "LabeledEvent", "UnlabeledEvent":
		if e.Label == nil {
			return nil
		}
		p.Value = e.Label.Name
	case "AssignedEvent", "UnassignedEvent":
		who := e.Assignee.account()
		p.Value, p.ValueID = who.Login, who.ID
	case "ClosedEvent", "ReopenedEvent", "LockedEvent", "UnlockedEvent":
	case "MilestonedEvent":
		return p.planned("milestone", "", e.MilestoneTitle)
	case "DemilestonedEvent":
		return p.planned("milestone", e.MilestoneTitle, "")
	case "IssueTypeAddedEvent", "IssueTypeChangedEvent", "IssueTypeRemovedEvent":
		return p.planned("type", "", "")
	case "IssueFieldAddedEvent", "IssueFieldChangedEvent", "IssueFieldRemovedEvent":
		if !IsPriority(e.IssueField.Name) {
			return p.other(e.Type)
		}
		return p.planned("priority", e.PreviousValue, cmp.Or(e.Value, e.NewValue))
	case "RenamedTitleEvent":
		p.Action, p.Value, p.Was = "renamed", e.CurrentTitle, e.PreviousTitle
		return p
	case "ProjectV2ItemStatusChangedEvent":
		p.Action, p.Value, p.Was = "status", e.Status, e.PreviousStatus
		if e.Project != nil {
			p.Project = e.Project.ID
		}
		return p
	default:
		return p.other(e.Type)
	}
	p.Action = strings.ToLower(strings.TrimSuffix(e.Type, "Event"))
	return p
}

// planned returns the entry as the change of a milestone, a type or a priority.
func (p *Past) planned(field, was, value string) *Past {
	return &Past{Action: "planned", Field: field, Was: was, Value: value, By: p.By, At: p.At}
}

// history is a page of an issue's history.
type history struct {
	PageInfo pageInfo
	Nodes    [100]*pastEvent
}

// past returns what happened at a time or later.
func (h *history) past(since time.Time) (past []Past) {
	for _, e := range h.Nodes {
		if e == nil || e.CreatedAt.Before(since.Truncate(time.Second)) {
			continue
		}
		if p := e.past(); p != nil && fits(p.Value, p.Was, p.By.Login, p.Project) {
			past = append(past, *p)
		}
	}
	return past
}

// historyMax is how many pages of an issue's history are read.
const historyMax = 100

// History returns what changed of an issue at a time or later, oldest first. Without a project it leaves
// out statuses. It sends a request for each 100 changes.
func (c *Client) History(ctx context.Context, repo string, number int64, projectID string, since time.Time) ([]Past, error) {
	type page struct {
		Repository struct {
			Issue struct{ History history }
		}
	}
	text := historyQuery()
	if projectID == "" {
		text = withoutProjects(text)
	}
	var past []Past
	owner, name, _ := strings.Cut(repo, "/")
	variables := map[string]any{"owner": owner, "name": name, "number": number, "since": before(since)}
	for range historyMax {
		got, err := query[page](ctx, c, text, variables)
		if err != nil {
			return nil, err
		}
		history := &got.Repository.Issue.History
		past = append(past, history.past(since)...)
		if !history.PageInfo.HasNextPage {
			return past, nil
		}
		variables["after"] = history.PageInfo.EndCursor
	}
	return nil, errEndless
}

// pageInfo says where the next page of a GraphQL list begins.
type pageInfo struct {
	HasNextPage bool
	EndCursor   string
}

// SetClosed closes or reopens an issue. It returns the time of the change.
func (c *Client) SetClosed(ctx context.Context, repo string, number int64, closed bool) (at time.Time, err error) {
	state := "open"
	if closed {
		state = "closed"
	}
	issue, _, err := do[struct {
		UpdatedAt time.Time `json:"updated_at"`
	}](ctx, c, listMaxBytes, http.MethodPatch, issuePath(repo, number), map[string]string{"state": state})
	return issue.UpdatedAt, err
}

// CloseAs closes an issue as completed or not_planned, also one that is closed for another reason. It returns the
// time of the change. GitHub's manual says that it may ignore the reason, so the result is checked.
func (c *Client) CloseAs(ctx context.Context, repo string, number int64, reason string) (at time.Time, err error) {
	issue, _, err := do[struct {
		UpdatedAt time.Time `json:"updated_at"`
		Reason    string    `json:"state_reason"`
	}](ctx, c, listMaxBytes, http.MethodPatch, issuePath(repo, number), map[string]string{"state": "closed", "state_reason": reason})
	if err == nil && issue.Reason != "" && issue.Reason != reason {
		err = &trigger.LaunchError{Message: "GitHub did not close the issue as " + reason + ": change the reason there", Permanent: true, Definite: true}
	}
	return issue.UpdatedAt, err
}

// Label is a label of a repository.
type Label struct {
	ID   int64  `json:"id"`
	Name string `json:"name"`
}

// AddLabels sets labels on an issue, and returns all that it has then, and the time. GitHub makes
// labels that the repository does not have.
func (c *Client) AddLabels(ctx context.Context, repo string, number int64, labels []string) ([]Label, time.Time, error) {
	// GitHub allows 100 labels.
	set, header, err := do[[100]*Label](ctx, c, listMaxBytes, http.MethodPost, issuePath(repo, number)+"/labels", map[string][]string{"labels": labels})
	var all []Label
	for _, l := range set {
		if l != nil {
			all = append(all, *l)
		}
	}
	return all, answeredAt(header), err
}

// RemoveLabel takes a label off an issue, and returns the time. It is no error if the issue does not
// have it.
func (c *Client) RemoveLabel(ctx context.Context, repo string, number int64, label string) (time.Time, error) {
	if label == "." || label == ".." { // without the dot, the path means all labels
		return time.Time{}, &trigger.LaunchError{
			Message: fmt.Sprintf("GitHub's API can't remove the label %q: remove it on GitHub", label), Permanent: true, Definite: true,
		}
	}
	path := issuePath(repo, number) + "/labels"
	_, header, err := do[struct{}](ctx, c, listMaxBytes, http.MethodDelete, path+"/"+url.PathEscape(label), nil)
	if !isNotFound(err) {
		return answeredAt(header), unlessAccepted(err)
	}
	// Is it the label that is not there, or the issue or repository?
	labels, header, failed := do[[100]*Label](ctx, c, listMaxBytes, http.MethodGet, path+"?per_page=100", nil)
	if failed != nil {
		return time.Time{}, failed
	}
	for _, l := range labels {
		if l != nil && strings.EqualFold(l.Name, label) {
			return time.Time{}, err
		}
	}
	return answeredAt(header), nil
}

func isNotFound(err error) bool { return hasStatus(err, http.StatusNotFound) }

func hasStatus(err error, status int) bool {
	var e *trigger.LaunchError
	return errors.As(err, &e) && e.Status == status
}

// comment has what is needed of a comment.
type comment struct {
	ID   int64  `json:"id,omitempty"`
	Body string `json:"body"`
}

// Comment writes a comment, and returns its id.
func (c *Client) Comment(ctx context.Context, repo string, number int64, text string) (id int64, err error) {
	made, _, err := do[comment](ctx, c, listMaxBytes, http.MethodPost, issuePath(repo, number)+"/comments", comment{Body: text})
	return made.ID, err
}

// EditComment replaces the text of a comment.
func (c *Client) EditComment(ctx context.Context, repo string, id int64, text string) error {
	_, _, err := do[struct{}](ctx, c, listMaxBytes, http.MethodPatch, fmt.Sprintf("repos/%s/issues/comments/%d", repo, id), comment{Body: text})
	return unlessAccepted(err)
}

// clocksDiffer is more than this machine's clock and GitHub's differ.
const clocksDiffer = 10 * time.Minute

// FindComment returns the id of the first comment with a text in it that was written at a time of this
// machine or later; 0 if there is none.
func (c *Client) FindComment(ctx context.Context, repo string, number int64, text string, since time.Time) (id int64, err error) {
	query := url.Values{"since": {before(since.Add(-clocksDiffer)).Format(time.RFC3339)}}
	err = each(ctx, c, textsMaxBytes, issuePath(repo, number)+"/comments", query, func(page *[100]*comment) bool {
		for _, found := range page {
			if found != nil && strings.Contains(found.Body, text) {
				id = found.ID
				return false
			}
		}
		return true
	})
	return id, err
}

// SetAssignee adds an assignee to an issue or removes one. It returns the id of an added account, and the
// time. GitHub accepts a request that it does not carry out, so the result is checked.
func (c *Client) SetAssignee(ctx context.Context, repo string, number int64, login string, assigned bool) (id int64, at time.Time, err error) {
	method := http.MethodDelete
	verb := "unassign"
	if assigned {
		method = http.MethodPost
		verb = "assign"
	}
	sent := login
	if isAccount(login, address.Copilot) {
		sent = address.CopilotAssignee
	}
	issue, header, err := do[struct {
		Assignees [100]struct {
			ID    int64
			Login string
		}
	}](ctx, c, listMaxBytes, method, issuePath(repo, number)+"/assignees", map[string][]string{"assignees": {sent}})
	if err != nil {
		return 0, at, err
	}
	for _, a := range issue.Assignees {
		if isAccount(a.Login, login) {
			id = a.ID
		}
	}
	if assigned != (id != 0) {
		return 0, at, &trigger.LaunchError{Permanent: true, Definite: true, Message: fmt.Sprintf(
			"GitHub did not %s %q: the token's account needs write access, an assignee needs access to %s, and an issue has at most 10", verb, login, repo)}
	}
	return id, answeredAt(header), nil
}

// isAccount reports whether two logins belong to one account.
func isAccount(a, b string) bool { return strings.EqualFold(address.Login(a), address.Login(b)) }

// Pull is what the list of issues lacks about a pull request.
type Pull struct {
	Base, DefaultBranch string
	MergedAt, EditedAt  time.Time
	// MergedBy is zero if the account is deleted.
	MergedBy Account
}

const pullsQuery = `query($ids: [ID!]!) { nodes(ids: $ids) { ... on PullRequest {
  baseRefName mergedAt lastEditedAt mergedBy { ...who }
} } }` + actorFragment

// Pulls returns up to 100 pull requests of a repository in the order of their ids, with two requests. An
// entry is nil if the token can't see it.
func (c *Client) Pulls(ctx context.Context, repo string, nodeIDs []string) ([]*Pull, error) {
	type pull struct {
		BaseRefName            string
		MergedAt, LastEditedAt time.Time
		MergedBy               *actor
	}
	got, err := query[struct{ Nodes [100]*pull }](ctx, c, pullsQuery, map[string]any{"ids": nodeIDs})
	if err != nil {
		return nil, err
	}
	repository, err := c.withDefaultBranch(ctx, repo)
	if err != nil {
		return nil, err
	}
	all := make([]*Pull, len(nodeIDs))
	for i, p := range got.Nodes[:len(all)] {
		if p != nil && fits(p.MergedBy.account().Login) {
			all[i] = &Pull{p.BaseRefName, repository.DefaultBranch, p.MergedAt, p.LastEditedAt, p.MergedBy.account()}
		}
	}
	return all, nil
}

type branchedRepository struct {
	Repository
	DefaultBranch string `json:"default_branch"`
}

// withDefaultBranch uses the REST API, because in GraphQL the default branch needs the permission Contents.
func (c *Client) withDefaultBranch(ctx context.Context, repo string) (branchedRepository, error) {
	return get[branchedRepository](ctx, c.conditional(), "repos/"+repo)
}
