package linear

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

// The types of resources that a webhook needs.
const (
	typeIssue      = "Issue"
	typeComment    = "Comment"
	typeAttachment = "Attachment"
)

const (
	actionCreate = "create"
	actionRemove = "remove"
	// typeExternalUser is a type of actors, in lower case.
	typeExternalUser = "externaluser"
	// tolerance is how far a webhook's timestamp may be from the clock. Linear's last retry comes after seven
	// hours, and may have the first attempt's timestamp. A replay until then is like any repeat.
	tolerance = 8 * time.Hour
)

var errPayload = errors.New("the body is not the JSON of a Linear webhook, or lacks a required field")

// payload is the body of a webhook.
type payload struct {
	Action, Type, URL string
	Actor             struct {
		user
		Type, Service string
	}
	Data json.RawMessage
	// UpdatedFrom has the previous value of each field that has changed, which may be null.
	UpdatedFrom struct {
		Title, Description, DueDate, StateID, AssigneeID provider.Field[string]
		LabelIDs                                         provider.Field[[]string]
		Priority                                         provider.Field[priority]
		ProjectMilestoneID                               provider.Field[string]
		// No card has these, but the history lists their changes.
		CycleID, DelegateID, Estimate, ParentID, ProjectID, TeamID json.RawMessage
	}
	WebhookTimestamp float64
}

// Parse implements provider.Translator.
func (Provider) Parse(hook *trigger.Hook, _ http.Header, body []byte, now time.Time) (*provider.Delivery, error) {
	var p payload
	var fields map[string]json.RawMessage
	if json.Unmarshal(body, &p) != nil || json.Unmarshal(body, &fields) != nil {
		return nil, errPayload
	}
	if now.Sub(time.UnixMilli(int64(p.WebhookTimestamp))).Abs() > tolerance {
		return nil, errors.New("webhookTimestamp is missing or more than 8 hours off: the delivery is a replay, or this server's clock is wrong")
	}
	delete(fields, "webhookTimestamp") // a retry may have a new one
	content, err := json.Marshal(fields)
	if err != nil {
		return nil, errPayload
	}
	d := &provider.Delivery{Event: p.Type + "." + p.Action, Content: content}
	switch p.Type {
	case typeIssue:
		err = p.parseIssue(hook, d)
	case typeComment:
		err = p.parseComment(d)
	case typeAttachment:
		err = p.parseAttachment(hook, d)
	default:
		d.Ignored = "triggerd does not use this event"
	}
	return d, err
}

// sender returns the actor, who is unknown if the webhook has none.
func (p *payload) sender() provider.Person {
	switch a := p.Actor; strings.ToLower(a.Type) {
	case "":
		return provider.Person{ID: a.ID, Login: a.login()}
	case "user":
		return person(user{}, a.user, bot{})
	case typeExternalUser:
		return person(a.user, user{}, bot{})
	default:
		return person(user{}, user{}, bot{Type: cmp.Or(a.Service, a.Type), Name: a.Name})
	}
}

// member returns a user whose object a webhook may omit beside the id. The name is then known only if
// that is the actor.
func (p *payload) member(object user, id string) user {
	if object.ID == "" && id != "" && id == p.Actor.ID {
		return p.Actor.user
	}
	return cmp.Or(object, user{ID: id})
}

// externalUser is member for an external user. It also notes if that is the actor.
func (p *payload) externalUser(object user, id string) user {
	u := p.member(object, id)
	if u.ID != "" && u.ID == p.Actor.ID {
		p.Actor.Type = typeExternalUser
	}
	return u
}

func (p *payload) parseIssue(hook *trigger.Hook, d *provider.Delivery) error {
	var i issue
	if json.Unmarshal(p.Data, &i) != nil || i.ID == "" {
		return errPayload
	}
	i.URL = cmp.Or(i.URL, p.URL)
	i.Assignee = p.member(i.Assignee, i.AssigneeID)
	i.Creator = p.member(i.Creator, i.CreatorID)
	i.ExternalUserCreator = p.externalUser(i.ExternalUserCreator, i.ExternalUserCreatorID)
	if i.Trashed || p.Action == actionRemove && i.ArchivedAt.IsZero() { // an issue that is only archived keeps its card
		d.Reports = []provider.Report{i.deleted(p.sender())}
		return nil
	}
	if i.Identifier == "" || i.URL == "" || i.State.Name == "" || i.UpdatedAt.IsZero() {
		return errPayload
	}
	r := provider.Report{Issue: i.snapshot(hook), Actions: p.changes(hook, &i)}
	if len(r.Actions) == 0 && p.changesOtherField() {
		r.Others = []provider.Action{{Kind: provider.Unnamed, By: p.sender()}}
	}
	r.Issue.Omitted.Author = i.ExternalUserCreator.Name == ""
	if omitted := r.Issue.Omitted; omitted.Labels || omitted.Assignees || i.omitsMilestone() {
		d.LookUp = []tracker.External{i.external()}
		d.Sender = p.sender().Login
		d.Issue = &r.Issue
	}
	if p.Action == actionCreate {
		// The author is responsible for all of it, also if an integration has created it for an external user.
		by := r.Issue.Author
		if sender := p.sender(); by.Presumed == "" && (by.Login == "" || sender.Bot || sender.Presumed == tracker.Outsider) {
			by = sender
		}
		r.Issue.Author = by
		r.Actions = []provider.Action{{Kind: provider.Opened, By: by}}
	}
	d.Reports = []provider.Report{r}
	return nil
}

// changesOtherField reports whether an update has an entry in the history, unlike a new subscriber or position.
func (p *payload) changesOtherField() bool {
	was := &p.UpdatedFrom
	return len(slices.Concat(was.CycleID, was.DelegateID, was.Estimate, was.ParentID, was.ProjectID, was.TeamID)) > 0
}

// changes returns the actions of an update. The move is last, so that its event has the new labels.
func (p *payload) changes(hook *trigger.Hook, i *issue) (actions []provider.Action) {
	was, now, sender := &p.UpdatedFrom, i.snapshot(hook), p.sender()
	if was.Title.Present {
		actions = append(actions, provider.Action{Kind: provider.Renamed, Value: provider.Named{Name: now.Title}, From: was.Title.Value, By: i.editor(sender)})
	}
	if was.Description.Present {
		actions = append(actions, provider.Action{Kind: provider.Edited, From: tracker.ClipWithin(was.Description.Value, tracker.BodyMaxBytes), By: i.editor(sender)})
	}
	if was.DueDate.Present {
		actions = append(actions, provider.Reschedule(was.DueDate.Value, i.DueDate.Value))
	}
	actions = append(actions, p.plans(i)...)
	if was.LabelIDs.Present && (i.LabelIDs != nil || !now.Omitted.Labels) {
		actions = append(actions, provider.Difference(byID(was.LabelIDs.Value...), withIDs(now.Labels, i.LabelIDs...), provider.Unlabeled, provider.Labeled)...)
	}
	if was.AssigneeID.Present {
		actions = append(actions, provider.Difference(byID(was.AssigneeID.Value), withIDs(now.Assignees, i.Assignee.ID), provider.Unassigned, provider.Assigned)...)
	}
	if was.StateID.Present {
		actions = append(actions, provider.Action{Kind: provider.Moved, Value: now.Status.Named, From: was.StateID.Value})
	}
	for n := range actions {
		actions[n].By = cmp.Or(actions[n].By, sender)
	}
	// What is added without a name has to wait for a snapshot that has it.
	return slices.DeleteFunc(actions, func(a provider.Action) bool {
		return (a.Kind == provider.Labeled || a.Kind == provider.Assigned) && a.Value.Name == ""
	})
}

// withIDs returns labels or assignees, and in addition those that are only known by their ids.
func withIDs(named []provider.Named, ids ...string) []provider.Named {
	return slices.Concat(named, slices.DeleteFunc(byID(ids...), func(n provider.Named) bool {
		return slices.ContainsFunc(named, func(o provider.Named) bool { return o.ID == n.ID })
	}))
}

func (p *payload) parseComment(d *provider.Delivery) error {
	var data struct {
		comment
		IssueID string
	}
	if json.Unmarshal(p.Data, &data) != nil || data.ID == "" || data.CreatedAt.IsZero() {
		return errPayload
	}
	data.Issue.ID = cmp.Or(data.Issue.ID, data.IssueID)
	data.URL = p.URL
	data.User = p.member(data.User, data.UserID)
	data.ExternalUser = p.externalUser(data.ExternalUser, data.ExternalUserID)
	switch {
	case p.Action != actionCreate && p.Action != actionRemove && data.EditedAt.IsZero():
		d.Ignored = "the comment's text has not changed"
	case data.Issue.ID == "":
		d.Ignored = "the comment is not on an issue"
	case isOwnComment(data.ID):
		d.Ignored = "it is triggerd's own comment"
	default:
		c := data.translate()
		if data.User.ID == "" && c.By.Presumed == "" && p.Actor.Type != "" {
			c.By = p.sender()
		}
		r := provider.Report{Issue: provider.Issue{External: data.Issue.external()}, Partial: true}
		switch p.Action {
		case actionCreate:
			r.Comments = []provider.Comment{c}
		case actionRemove:
			r.Revisions = provider.DeletedComment(c)
		default:
			r.Revisions = provider.EditedComment(c, p.sender(), "")
		}
		d.Reports = []provider.Report{r}
	}
	return nil
}

// parseAttachment translates a change of a linked pull request. The webhook names only one of the issues
// that it closes. So without a token, links are added but never removed.
func (p *payload) parseAttachment(hook *trigger.Hook, d *provider.Delivery) error {
	var a attachment
	if json.Unmarshal(p.Data, &a) != nil || a.IssueID == "" {
		return errPayload
	}
	switch pr := a.pull(hook); {
	case pr == nil:
		d.Ignored = "the attachment is no pull request"
	case !hook.LinkPullRequests:
		d.Ignored = "the connection does not link pull requests"
	case hook.HasToken():
		d.LookUp = []tracker.External{pullOf(hook, a.URL)}
	case p.Action == actionRemove:
		d.Ignored = "removing a link needs a token"
	default:
		pr.ClosesUnknown = true
		d.Reports = []provider.Report{pullReport(hook, pr)}
	}
	return nil
}
