// Package jira translates the webhooks of Jira Cloud and Data Center. It calls no API, so nothing is imported
// or written back. A hook's repositories are the keys of projects, and their statuses are the columns.
package jira

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/trackercap"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/internal/text/duedate"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The events that a webhook needs.
const (
	eventCreated = "jira:issue_created"
	eventUpdated = "jira:issue_updated"
	eventDeleted = "jira:issue_deleted"
	eventComment = "comment_created"

	eventCommentUpdated = "comment_updated"
	eventCommentDeleted = "comment_deleted"
)

var (
	// projectPage matches the path of a project's or an issue's page.
	projectPage = lazyregexp.MustCompile(`/(?:browse|projects)/(\w+)`)
	issueKey    = lazyregexp.MustCompile(`^(\w+)-(\d{1,18})$`)
)

// Provider is a provider.Translator.
type Provider struct{}

var _ provider.Translator = Provider{}

// Info implements provider.Provider.
func (Provider) Info() provider.Info {
	return provider.Info{
		Name: "jira", Title: "Jira", Capabilities: trackercap.Of("jira"), Accepted: http.StatusOK, Keys: true, DisplayNames: true,
		Outsiders: provider.OutsiderRights{ChooseColumn: true, ChangeOthers: true},
		Planning:  []string{provider.Type, provider.Priority},
	}
}

// Guide implements provider.Guided.
func (Provider) Guide() provider.Guide {
	return provider.Guide{
		Follow:  "The URLs of projects",
		Example: "https://acme.atlassian.net/browse/ENG",
		Webhook: "the events Issue created, updated and deleted, and Comment created, updated and deleted. Don't select Exclude body",
		Columns: []string{"To Do", "In Progress", "Done"},
	}
}

// Envelope implements provider.Provider. Only the body names the event.
func (Provider) Envelope(_ *trigger.Hook, header http.Header) provider.Envelope {
	return provider.Envelope{ID: header.Get("X-Atlassian-Webhook-Identifier")}
}

// Verifier implements provider.Provider.
func (Provider) Verifier(hook *trigger.Hook, secret []byte, header http.Header, _ time.Time) provider.Verifier {
	return provider.HMAC(hook, secret, header, "X-Hub-Signature", "sha256=")
}

// Check implements provider.Translator.
func (Provider) Check(spec *trigger.HookSpec) []tracker.FieldError {
	return provider.CheckKeys(spec, projectPage, "https://acme.atlassian.net", "/browse/ENG")
}

// payload is the body of a webhook.
type payload struct {
	// hidesComment is set if no part of Comment may reach the card.
	hidesComment bool

	// User is absent if an anonymous user has made the change.
	User  user
	Issue struct {
		ID, Key string
		// A comment's webhook has only a few of the fields, and not the time of the last update.
		Fields struct {
			Summary                     string
			Description                 provider.Field[text]
			DueDate                     provider.Field[string]
			Labels                      provider.Field[[]string]
			Assignee, Creator, Reporter provider.Field[user]
			IssueType, Priority         provider.Field[struct{ Name string }]
			Resolution                  struct{ Name string }
			Created, Updated            timestamp
			Security                    *struct{}
			Status                      struct {
				ID, Name       string
				StatusCategory struct{ Key string }
			}
		}
	}
	Changelog struct{ Items []item }
	Comment   struct {
		ID               string
		Body             text
		Author           user
		UpdateAuthor     provider.Field[user]
		Created, Updated timestamp
		Visibility       *struct{}
		// Jira Cloud marks a service project's internal note with JSDPublic, and Data Center with one of Properties.
		JSDPublic  *bool
		Properties json.RawMessage
	}
}

// item is the change of one field.
type item struct{ Field, FieldType, From, To, FromString, ToString string }

// user has an account in Jira Cloud, and a key and a name in Data Center.
type user struct{ AccountID, AccountType, Key, Name, DisplayName string }

// timestamp is a time whose zone may lack the colon, such as +0100.
type timestamp struct{ at time.Time }

func (t *timestamp) UnmarshalJSON(data []byte) (err error) {
	if t.at, err = time.Parse(`"2006-01-02T15:04:05Z0700"`, string(data)); err != nil {
		err = t.at.UnmarshalJSON(data)
	}
	t.at = t.at.UTC()
	return err
}

// named returns a user's id and login. Jira Cloud has no logins, so the display name is used.
func (u user) named() provider.Named {
	if u.AccountID != "" {
		return provider.Named{ID: u.AccountID, Name: cmp.Or(u.DisplayName, u.AccountID)}
	}
	return provider.Named{ID: cmp.Or(u.Key, u.Name), Name: cmp.Or(u.Name, u.DisplayName, u.Key, "anonymous")}
}

// person translates a user. Customers and anonymous users are the outsiders.
func (u user) person() provider.Person {
	n := u.named()
	if u.AccountType == "customer" || n.ID == "" {
		return provider.SelfNamed(n.ID, "customer", n.Name)
	}
	return provider.Person{ID: n.ID, Login: n.Name, Bot: u.AccountType == "app"}
}

// Parse implements provider.Translator.
func (Provider) Parse(hook *trigger.Hook, _ http.Header, body []byte, _ time.Time) (*provider.Delivery, error) {
	var head struct{ WebhookEvent string }
	if json.Unmarshal(body, &head) != nil || head.WebhookEvent == "" {
		return nil, errors.New("the body is not the JSON of a Jira webhook: clear Exclude body in the webhook's settings")
	}
	d := &provider.Delivery{Event: head.WebhookEvent}
	ofComment := slices.Contains([]string{eventComment, eventCommentUpdated, eventCommentDeleted}, d.Event)
	if !ofComment && !slices.Contains([]string{eventCreated, eventUpdated, eventDeleted}, d.Event) {
		d.Ignored = "triggerd does not use this event"
		return d, nil
	}
	var p payload
	err := json.Unmarshal(body, &p)
	if err == nil && ofComment && p.Comment.ID != "" && p.Issue.ID == "" {
		d.Ignored = "the webhook names no issue. Jira Data Center also sends the comment with the event Issue updated, which is used"
		return d, nil
	}
	key := issueKey.FindStringSubmatch(p.Issue.Key)
	if err != nil || key == nil || p.Issue.ID == "" {
		return nil, errors.New("the body lacks the issue's id or key, or a field has an unexpected type")
	}
	x := tracker.External{ID: p.Issue.ID, Key: key[0], Repo: key[1], URL: hook.ServerURL() + "/browse/" + key[0]}
	x.Number, _ = strconv.ParseInt(key[2], 10, 64) // the pattern allows no other error
	r := provider.Report{Issue: provider.Issue{External: x}, Partial: true}
	hasNote := !hook.IncludeRestricted && p.hasInternalNote()
	if hasNote {
		p.Comment.Body = commandsOf(p.Comment.Body)
	}
	secured := !hook.IncludeRestricted && p.Issue.Fields.Security != nil
	p.hidesComment = p.Comment.Visibility != nil || (hasNote && p.Comment.Body == "")
	switch c, fields := &p.Comment, &p.Issue.Fields; {
	case secured && d.Event != eventDeleted:
		// A card would get the later comments, whose webhooks lack the level. Without the level, the issue can return.
		r.Card = &provider.CardScope{ID: provider.CardID(hook, x.ID), OnlyExisting: true}
		r.Actions = []provider.Action{{Kind: provider.Deleted, By: p.User.person()}}
	case d.Event == eventDeleted:
		r.Actions = []provider.Action{{Kind: provider.Deleted, By: p.User.person()}}
	case ofComment && (c.ID == "" || c.Created.at.IsZero()):
		return nil, errors.New("the body lacks the comment's id or time")
	case d.Event == eventComment && c.Visibility != nil:
		d.Ignored = "the comment is restricted to a role or group"
		return d, nil
	case d.Event == eventComment && p.hidesComment:
		d.Ignored = "the comment is an internal note without a command: to take such notes, set the connection's include_restricted"
		return d, nil
	case d.Event == eventComment:
		r.Comments = p.comments(x)
	case ofComment:
		r.Revisions = p.revisions(x, d.Event)
	case fields.Updated.at.IsZero() || fields.Status.Name == "":
		return nil, errors.New("the body lacks the issue's fields updated or status")
	default:
		r = p.report(x, d.Event)
	}
	r.Restricted = secured || hasNote || p.hidesComment
	d.Reports = []provider.Report{r}
	return d, nil
}

func (p *payload) comments(x tracker.External) []provider.Comment {
	c := &p.Comment
	return []provider.Comment{{ID: c.ID, Body: string(c.Body), URL: x.URL + "?focusedCommentId=" + c.ID, By: c.Author.person(), At: c.Created.at}}
}

// revisions translates the edit or the deletion of a comment. One that was restricted leaves the card too.
func (p *payload) revisions(x tracker.External, event string) *provider.Revisions {
	c := p.comments(x)[0]
	if event == eventCommentDeleted || p.hidesComment {
		return provider.DeletedComment(c)
	}
	c.EditedAt = p.Comment.Updated.at
	editor := c.By
	if p.Comment.UpdateAuthor.Present {
		editor = p.Comment.UpdateAuthor.Value.person()
	}
	return provider.EditedComment(c, editor, "")
}

// author returns who wrote the issue. An app or an agent may have entered a customer's text.
func (p *payload) author(event string) provider.Person {
	creator, reporter := p.Issue.Fields.Creator, p.Issue.Fields.Reporter
	switch {
	case reporter.Value.AccountType == "customer":
		return reporter.Value.person()
	case creator.Present || reporter.Present:
		return cmp.Or(creator.Value, reporter.Value).person()
	case event == eventCreated:
		return p.User.person()
	}
	return provider.Person{}
}

func (p *payload) report(x tracker.External, event string) provider.Report {
	f := &p.Issue.Fields
	i := provider.Issue{
		External: x, Title: f.Summary, Body: tracker.ClipWithin(string(f.Description.Value), tracker.BodyMaxBytes), Closed: f.Status.StatusCategory.Key == "done",
		Labels: labels(f.Labels.Value), Assignees: assignee(f.Assignee.Value.named()),
		Author: p.author(event), CreatedAt: f.Created.at, UpdatedAt: f.Updated.at,
		Omitted: provider.Omitted{
			Body: !f.Description.Present, Labels: !f.Labels.Present, Assignees: !f.Assignee.Present, Author: !f.Creator.Present || !f.Reporter.Present,
		},
	}
	i.Planning = provider.Planning{}
	if f.IssueType.Present {
		i.Planning[provider.Type] = f.IssueType.Value.Name
	}
	if f.Priority.Present {
		i.Planning[provider.Priority] = f.Priority.Value.Name
	}
	if f.DueDate.Present {
		i.Due = new(duedate.OfTracker(f.DueDate.Value))
	}
	i.NotPlanned = i.Closed && editplan.MeansNotPlanned(f.Resolution.Name)
	i.Status = provider.Status{Named: status(f.Status.Name), Terminal: i.Closed, Abandoned: i.Closed && editplan.MeansNotPlanned(f.Status.Name)}
	if event == eventCreated {
		return provider.Report{Issue: i, Actions: []provider.Action{{Kind: provider.Opened, By: i.Author}}}
	}
	var actions, moves []provider.Action
	for _, c := range p.Changelog.Items {
		if c.FieldType == "custom" { // it can have any name
			continue
		}
		switch c.Field {
		case "summary":
			actions = append(actions, provider.Action{Kind: provider.Renamed, Value: provider.Named{Name: c.ToString}, From: c.FromString})
		case "description":
			if i.Omitted.Body {
				i.Body = tracker.ClipWithin(fromWiki(c.ToString), tracker.BodyMaxBytes)
			}
			actions = append(actions, provider.Action{Kind: provider.Edited, From: tracker.ClipWithin(fromWiki(c.FromString), tracker.BodyMaxBytes)})
		case "duedate":
			actions = append(actions, provider.Reschedule(c.From, c.To))
		case "issuetype": // the item's name may be in another language than the issue's
			actions = append(actions, provider.Plan(provider.Type, c.FromString, cmp.Or(f.IssueType.Value.Name, c.ToString)))
		case "priority":
			actions = append(actions, provider.Plan(provider.Priority, c.FromString, cmp.Or(f.Priority.Value.Name, c.ToString)))
		case "labels": // a label has no spaces
			actions = append(actions, provider.Difference(labels(strings.Fields(c.FromString)), labels(strings.Fields(c.ToString)), provider.Unlabeled, provider.Labeled)...)
		case "assignee":
			from, to := provider.Named{ID: c.From, Name: c.FromString}, provider.Named{ID: c.To, Name: c.ToString}
			if u := f.Assignee.Value; c.To != "" && slices.Contains([]string{u.AccountID, u.Key, u.Name}, c.To) {
				to = u.named() // the item may have another of the user's ids, and never has the login
			}
			actions = append(actions, provider.Difference(assignee(from), assignee(to), provider.Unassigned, provider.Assigned)...)
		case "status":
			if c.To == f.Status.ID { // the two names may be in different languages
				c.ToString = f.Status.Name
			}
			if from, to := status(c.FromString), status(c.ToString); c.From != c.To || from != to {
				moves = append(moves, provider.Action{Kind: provider.Moved, Value: to, From: from.ID})
			}
		}
	}
	if i.NotPlanned && len(moves) > 0 { // before the move, which would otherwise count as a completion
		actions = append(actions, provider.Action{Kind: provider.Closed})
	}
	actions = append(actions, moves...) // last, so that the move's event has the new labels
	for n := range actions {
		actions[n].By = p.User.person()
	}
	r := provider.Report{Issue: i, Actions: actions}
	if len(actions) == 0 {
		r.Others = p.others()
	}
	switch c := &p.Comment; { // Data Center has a new or edited comment here
	case c.ID == "" || c.Created.at.IsZero():
	case c.Updated.at.After(c.Created.at):
		r.Revisions = p.revisions(x, event)
	case !p.hidesComment:
		r.Comments = p.comments(x)
	}
	return r
}

// others returns provider.Report.Others for an update that changes no field of a card.
func (p *payload) others() []provider.Action {
	for _, c := range p.Changelog.Items {
		fromElsewhere := strings.HasPrefix(c.Field, "Remote") && strings.HasSuffix(c.Field, "Link")
		if c.Field != "Rank" && !fromElsewhere {
			return []provider.Action{{Kind: provider.Touched, Value: provider.Named{Name: c.Field}, By: p.User.person()}}
		}
	}
	return nil
}

// status identifies a status by its name, so that projects share their columns.
func status(name string) provider.Named { return provider.Named{ID: tracker.Fold(name), Name: name} }

func labels(names []string) (all []provider.Named) {
	for _, name := range names {
		all = append(all, provider.Named{ID: tracker.Fold(name), Name: name})
	}
	return all
}

func assignee(n provider.Named) []provider.Named {
	if n.ID == "" {
		return nil
	}
	return []provider.Named{{ID: n.ID, Name: cmp.Or(n.Name, n.ID)}}
}

// Warning implements provider.Warner. Jira Cloud can have a custom domain, so only its own proves what it is.
func (Provider) Warning(hook *trigger.Hook) (text, do string) {
	if strings.HasSuffix(trigger.HostOf(hook.ServerURL()), ".atlassian.net") {
		return "", ""
	}
	return "on Jira Data Center, everyone who is signed in can start bots, including a service portal's customers. Its webhooks don't say who is a customer",
		"Exclude service projects with the webhook's JQL filter, or name the people who may start bots in your triggers' on.actors"
}
