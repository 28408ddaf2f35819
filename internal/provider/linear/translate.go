package linear

import (
	"cmp"
	"encoding/json"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/duedate"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var (
	// openTypes and closedTypes are the types of statuses, in the order of a board.
	openTypes   = []string{"triage", "backlog", "unstarted", "started"}
	closedTypes = []string{"completed", "canceled", "duplicate"}
)

// The following types are decoded both from webhooks and from responses.

// list is a page of a response, or an array in a webhook.
type list[T any] struct {
	Nodes    []T
	PageInfo pageInfo
}

type pageInfo struct {
	HasNextPage bool
	EndCursor   string
}

func (l *list[T]) UnmarshalJSON(data []byte) error {
	if data[0] == '[' {
		return json.Unmarshal(data, &l.Nodes)
	}
	type page list[T]
	return json.Unmarshal(data, (*page)(l))
}

type node struct{ ID string }

type user struct {
	ID, Name, URL string
	// Responses have App, and webhooks Email.
	App   bool
	Email string
}

// bot is an integration, an automation or an OAuth application.
type bot struct{ Type, Name string }

func (b *bot) UnmarshalJSON(data []byte) error {
	var text string
	if json.Unmarshal(data, &text) == nil { // webhooks have it as a string
		data = []byte(text)
	}
	type fields bot
	_ = json.Unmarshal(data, (*fields)(b)) // it only supplies a name
	return nil
}

type state struct {
	ID, Name, Type string
	Position       float64
}

type label struct {
	provider.Named
	// Parent is the label's group. It is read only for a write, and with a team's labels.
	Parent node
}

type team struct {
	ID, Key, Name string
	States        list[state]
}

type issue struct {
	ID, Identifier, URL, Title, Description string
	Number                                  float64
	DueDate                                 provider.Field[string]
	Priority                                provider.Field[priority]
	ProjectMilestone                        provider.Field[milestone]
	CreatedAt, UpdatedAt, ArchivedAt        time.Time
	Trashed                                 bool
	Team                                    team
	State                                   state
	Labels                                  list[label]
	Assignee, Creator, ExternalUserCreator  user
	BotActor                                bot

	// Only webhooks have these. They may omit the objects.
	LabelIDs                                     []string
	AssigneeID, CreatorID, ExternalUserCreatorID string
	ProjectMilestoneID                           string

	// Only responses have these.
	History          list[entry]
	Comments         list[comment]
	Latest           *list[comment]
	Attachments      list[attachment]
	InverseRelations list[relation]
}

// entry is an entry of an issue's history. It merges the changes that one actor made within a short time.
type entry struct {
	CreatedAt, UpdatedAt           time.Time
	Actor                          user
	BotActor                       bot
	FromState, ToState             state
	AddedLabelIDs, RemovedLabelIDs []string
	ActorID, FromStateID           string
	FromAssigneeID, ToAssigneeID   string
	FromTitle, ToTitle             string
	FromDueDate, ToDueDate         string
	AttachmentID                   string
	UpdatedDescription, Trashed    bool

	FromPriority, ToPriority                 priority
	FromProjectMilestone, ToProjectMilestone milestone
}

type comment struct {
	ID, Body, URL          string
	CreatedAt, EditedAt    time.Time
	User, ExternalUser     user
	UserID, ExternalUserID string
	BotActor               bot
	Issue                  issue
}

type relation struct {
	Type  string
	Issue node
}

// attachment is a link of an issue. Linear's GitHub integration keeps one for each linked pull request.
type attachment struct {
	URL, Title            string
	Metadata              json.RawMessage
	UpdatedAt, ArchivedAt time.Time
	Issue, Creator        node
	IssueID, CreatorID    string
}

// login returns a member's user name; "" if only the id is known. Webhooks have it only as the end of the
// profile's URL.
func (u user) login() string {
	_, name, _ := strings.Cut(u.URL, "/profiles/")
	name, _ = url.PathUnescape(name)
	return cmp.Or(name, u.Name)
}

func (u user) named() provider.Named { return provider.Named{ID: u.ID, Name: u.login()} }

// person returns who did something: an external user, or else a member, or else a bot. Members include
// guests, who may change the issues that they see. External users write through Slack, email, a support
// tool or a synced GitHub issue, and are the outsiders. A comment or a history entry without any is an
// automation's, as the schema says.
func person(external, member user, b bot) provider.Person {
	switch {
	case external.ID != "":
		return provider.SelfNamed(external.ID, "external", cmp.Or(external.Name, external.ID))
	case member.ID != "":
		return provider.Person{ID: member.ID, Login: member.login(), Bot: member.App || strings.HasSuffix(member.Email, ".linear.app")}
	case strings.EqualFold(b.Type, "oauthClient"):
		b.Type = b.Name
	}
	name := cmp.Or(b.Type, "linear")
	return provider.Person{ID: name, Login: name, Bot: true}
}

// status returns the status of a state. Several teams share their columns by name. For a single team,
// the state's own id lets a column follow a renamed status.
func (s state) status(hook *trigger.Hook) provider.Status {
	out := provider.Status{Named: provider.Named{ID: tracker.Fold(s.Name), Name: s.Name}, Terminal: slices.Contains(closedTypes, s.Type)}
	out.Abandoned = out.Terminal && s.Type != "completed"
	out.Reopens = slices.Contains(openTypes, s.Type)
	if len(hook.Repositories) == 1 {
		out.ID = s.ID
	}
	return out
}

// compare orders states as a board does.
func (s state) compare(o state) int {
	types := slices.Concat(openTypes, closedTypes)
	return cmp.Or(cmp.Compare(slices.Index(types, s.Type), slices.Index(types, o.Type)), cmp.Compare(s.Position, o.Position))
}

func (i *issue) external() tracker.External {
	key, _, _ := strings.Cut(i.Identifier, "-")
	// The end of the URL is derived from the title, and is optional.
	link, _, found := strings.Cut(i.URL, "/issue/"+i.Identifier+"/")
	if found {
		link += "/issue/" + i.Identifier
	}
	return tracker.External{ID: i.ID, Key: i.Identifier, Repo: cmp.Or(i.Team.Key, key), Number: int64(i.Number), URL: link}
}

func (i *issue) author() provider.Person {
	if i.ExternalUserCreator.ID == "" && i.Creator.ID == "" && i.BotActor.Type == "" {
		return provider.Person{}
	}
	return person(i.ExternalUserCreator, i.Creator, i.BotActor)
}

// editor returns who is responsible for an edit of the text. An integration may relay the edit of an
// external author. Another external user is responsible for their own.
func (i *issue) editor(by provider.Person) provider.Person {
	if author := i.author(); author.Presumed == tracker.Outsider && (by.Bot || by.Login == "") {
		return author
	}
	return by
}

func (i *issue) snapshot(hook *trigger.Hook) provider.Issue {
	out := provider.Issue{
		External: i.external(), Title: tracker.ClipWithin(i.Title, tracker.TitleMaxBytes), Body: tracker.ClipWithin(i.Description, tracker.BodyMaxBytes),
		Status: i.State.status(hook), Author: i.author(), CreatedAt: i.CreatedAt, UpdatedAt: i.UpdatedAt,
	}
	out.Planning = i.planning()
	out.Closed = out.Status.Terminal
	if i.DueDate.Present || i.UpdatedAt.Equal(i.CreatedAt) { // a webhook may omit a field that is null
		out.Due = new(duedate.OfTracker(i.DueDate.Value))
	}
	for _, l := range i.Labels.Nodes {
		out.Labels = append(out.Labels, l.Named)
	}
	if i.Assignee.login() != "" {
		out.Assignees = []provider.Named{i.Assignee.named()}
	}
	out.Omitted.Labels = len(i.LabelIDs) > len(out.Labels) || i.LabelIDs == nil && i.Labels.Nodes == nil
	out.Omitted.Assignees = i.Assignee.ID != "" && out.Assignees == nil
	return out
}

func (i *issue) deleted(by provider.Person) provider.Report {
	return provider.Report{
		Issue: provider.Issue{External: i.external()}, Partial: true,
		Actions: []provider.Action{{Kind: provider.Deleted, By: by, At: i.UpdatedAt}},
	}
}

// report translates an issue of a response. Its history lacks the first three minutes, whose changes
// only the snapshot shows.
func (i *issue) report(hook *trigger.Hook) provider.Report {
	r := provider.Report{Issue: i.snapshot(hook)}
	var trashedBy provider.Person
	slices.SortFunc(i.History.Nodes, func(a, b entry) int { return a.CreatedAt.Compare(b.CreatedAt) })
	for _, e := range i.History.Nodes {
		e.Actor.ID = cmp.Or(e.Actor.ID, e.ActorID)
		by := person(user{}, e.Actor, e.BotActor)
		if e.Trashed {
			trashedBy = by
		}
		earlier := len(r.Actions)
		// With the entry's later time, a change that a webhook has reported would look like another one.
		for _, a := range e.changes(hook) {
			a.By = by
			a.At = e.CreatedAt
			r.Actions = append(r.Actions, a)
		}
		// An edit must not look older than an approval that it followed.
		if e.ToTitle != "" {
			r.Actions = append(r.Actions, provider.Action{Kind: provider.Renamed, Value: provider.Named{Name: e.ToTitle}, From: e.FromTitle, By: i.editor(by), At: e.UpdatedAt})
		}
		if e.FromDueDate != e.ToDueDate {
			a := provider.Reschedule(e.FromDueDate, e.ToDueDate)
			a.By = by
			a.At = e.UpdatedAt
			r.Actions = append(r.Actions, a)
		}
		for _, a := range e.plans() {
			a.By = by
			a.At = e.UpdatedAt
			r.Actions = append(r.Actions, a)
		}
		if e.UpdatedDescription {
			r.Actions = append(r.Actions, provider.Action{Kind: provider.Edited, By: i.editor(by), At: e.UpdatedAt})
		}
		if len(r.Actions) == earlier && e.AttachmentID == "" { // an attachment is a reference from elsewhere
			r.Others = append(r.Others, provider.Action{Kind: provider.Unnamed, By: by, At: e.UpdatedAt})
		}
	}
	if i.Trashed {
		return i.deleted(trashedBy)
	}
	slices.SortStableFunc(r.Actions, func(a, b provider.Action) int { return a.At.Compare(b.At) })
	slices.SortFunc(i.Comments.Nodes, func(a, b comment) int { return a.CreatedAt.Compare(b.CreatedAt) })
	for _, c := range i.Comments.Nodes {
		if !isOwnComment(c.ID) {
			r.Comments = append(r.Comments, c.translate())
		}
	}
	return r
}

// changes returns the changes of labels, assignee and status.
func (e *entry) changes(hook *trigger.Hook) []provider.Action {
	actions := slices.Concat(
		provider.Difference(byID(e.RemovedLabelIDs...), byID(e.AddedLabelIDs...), provider.Unlabeled, provider.Labeled),
		provider.Difference(byID(e.FromAssigneeID), byID(e.ToAssigneeID), provider.Unassigned, provider.Assigned),
	)
	if from, to := e.FromState.status(hook), e.ToState.status(hook); to.ID != "" && to.ID != from.ID {
		actions = append(actions, provider.Action{Kind: provider.Moved, Value: to.Named, From: cmp.Or(from.ID, e.FromStateID)})
	}
	return actions
}

// byID returns labels or assignees whose names are unknown. It skips empty ids.
func byID(ids ...string) (all []provider.Named) {
	for _, id := range ids {
		if id != "" {
			all = append(all, provider.Named{ID: id})
		}
	}
	return all
}

func (c *comment) translate() provider.Comment {
	return provider.Comment{ID: c.ID, Body: c.Body, URL: c.URL, By: person(c.ExternalUser, c.User, c.BotActor), At: c.CreatedAt, Edited: !c.EditedAt.IsZero(), EditedAt: c.EditedAt}
}

// pull returns the pull request of an attachment; nil if it has none. Linear does not say who merged it.
func (a *attachment) pull(hook *trigger.Hook) *tracker.PullRequest {
	var meta struct {
		Status, LinkKind, UserLogin string
		MergedAt, UpdatedAt         time.Time
	}
	repository, link := tracker.ParsePullURL(a.URL)
	if link == "" || json.Unmarshal(a.Metadata, &meta) != nil || meta.Status == "" {
		return nil
	}
	pr := &tracker.PullRequest{URL: link, Title: a.Title, State: tracker.PullOpen, UpdatedAt: cmp.Or(meta.UpdatedAt, a.UpdatedAt).UTC()}
	switch meta.Status {
	case "merged":
		pr.State = tracker.PullMerged
		pr.MergedAt = cmp.Or(meta.MergedAt, a.UpdatedAt).UTC()
		pr.MergedBy = provider.Person{}.Actor(hook.ID)
	case "closed":
		pr.State = tracker.PullClosed
	}
	if cmp.Or(a.Creator.ID, a.CreatorID) == "" { // anybody can mention an issue in a public repository
		pr.Author = person(user{ID: cmp.Or(meta.UserLogin, "unknown")}, user{}, bot{}).Account(hook.ID, repository)
	}
	if meta.LinkKind == "closes" && a.ArchivedAt.IsZero() {
		pr.Closes = []string{provider.CardID(hook, cmp.Or(a.Issue.ID, a.IssueID))}
	}
	return pr
}

// pullOf names a pull request, which belongs to no team. It counts as one of the hook's first team, so
// that the hook follows it.
func pullOf(hook *trigger.Hook, link string) tracker.External {
	return tracker.External{ID: link, PullRequest: true, Repo: cmp.Or(hook.Repositories...)}
}

func pullReport(hook *trigger.Hook, pr *tracker.PullRequest) provider.Report {
	return provider.Report{Issue: provider.Issue{External: pullOf(hook, pr.URL)}, Partial: true, Pull: pr}
}
