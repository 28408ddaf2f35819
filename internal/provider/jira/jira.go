// Package jira translates the webhooks of Jira Cloud. It calls no API, so nothing is imported or written
// back. A hook's repositories are the keys of projects, and their statuses are the columns.
package jira

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The events that a webhook needs.
const (
	eventCreated = "jira:issue_created"
	eventUpdated = "jira:issue_updated"
	eventDeleted = "jira:issue_deleted"
	eventComment = "comment_created"
)

var (
	// projectPage matches the path of a project's or an issue's page.
	projectPage = regexp.MustCompile(`/(?:browse|projects)/(\w+)`)
	issueKey    = regexp.MustCompile(`^(\w+)-(\d{1,18})$`)
)

// Provider is a provider.Translator.
type Provider struct{}

var _ provider.Translator = Provider{}

// Info implements provider.Provider.
func (Provider) Info() provider.Info {
	return provider.Info{
		Name: "jira", Accepted: http.StatusOK, Keys: true,
		Outsiders: provider.OutsiderRights{ChooseColumn: true, ChangeOthers: true},
	}
}

// Guide implements provider.Guided.
func (Provider) Guide() provider.Guide {
	return provider.Guide{
		Follow:  "The URLs of projects",
		Example: "https://acme.atlassian.net/browse/ENG",
		Webhook: "the events Issue created, updated and deleted, and Comment created. Don't select Exclude body",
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
	User  user
	Issue struct {
		ID, Key string
		// A comment's webhook has only a few of the fields, and not the time of the last update.
		Fields struct {
			Summary                     string
			Description                 text
			Labels                      []string
			Assignee, Creator, Reporter user
			Created, Updated            timestamp
			Status                      struct {
				ID, Name       string
				StatusCategory struct{ Key string }
			}
		}
	}
	Changelog struct{ Items []item }
	Comment   struct {
		ID         string
		Body       text
		Author     user
		Created    timestamp
		Visibility *struct{}
	}
}

// item is the change of one field.
type item struct{ Field, FieldType, From, To, FromString, ToString string }

type user struct{ AccountID, AccountType, DisplayName string }

// timestamp is a time whose zone may lack the colon, such as +0100.
type timestamp struct{ at time.Time }

func (t *timestamp) UnmarshalJSON(data []byte) (err error) {
	if t.at, err = time.Parse(`"2006-01-02T15:04:05Z0700"`, string(data)); err != nil {
		err = t.at.UnmarshalJSON(data)
	}
	t.at = t.at.UTC()
	return err
}

// person translates a user. Jira has no logins, so the display name is used. Customers and anonymous
// users are the outsiders.
func (u user) person() provider.Person {
	name := cmp.Or(u.DisplayName, u.AccountID, "anonymous")
	if u.AccountType == "customer" || u.AccountID == "" {
		return provider.SelfNamed(u.AccountID, "customer", name)
	}
	return provider.Person{ID: u.AccountID, Login: name, Bot: u.AccountType == "app"}
}

// Parse implements provider.Translator.
func (Provider) Parse(hook *trigger.Hook, _ http.Header, body []byte, _ time.Time) (*provider.Delivery, error) {
	var head struct{ WebhookEvent string }
	if json.Unmarshal(body, &head) != nil || head.WebhookEvent == "" {
		return nil, errors.New("the body is not the JSON of a Jira webhook: clear Exclude body in the webhook's settings")
	}
	d := &provider.Delivery{Event: head.WebhookEvent}
	if !slices.Contains([]string{eventCreated, eventUpdated, eventDeleted, eventComment}, d.Event) {
		d.Ignored = "triggerd does not use this event"
		return d, nil
	}
	var p payload
	err := json.Unmarshal(body, &p)
	key := issueKey.FindStringSubmatch(p.Issue.Key)
	if err != nil || key == nil || p.Issue.ID == "" {
		return nil, errors.New("the body lacks the issue's id or key, or a field has an unexpected type")
	}
	x := tracker.External{ID: p.Issue.ID, Key: key[0], Repo: key[1], URL: hook.ServerURL() + "/browse/" + key[0]}
	x.Number, _ = strconv.ParseInt(key[2], 10, 64) // the pattern allows no other error
	r := provider.Report{Issue: provider.Issue{External: x}, Partial: true}
	switch c, fields := &p.Comment, &p.Issue.Fields; {
	case d.Event == eventDeleted:
		r.Actions = []provider.Action{{Kind: provider.Deleted, By: p.User.person()}}
	case d.Event == eventComment && (c.ID == "" || c.Created.at.IsZero()):
		return nil, errors.New("the body lacks the comment's id or time")
	case d.Event == eventComment && c.Visibility != nil:
		d.Ignored = "the comment is restricted to a role or group"
		return d, nil
	case d.Event == eventComment:
		r.Comments = []provider.Comment{{ID: c.ID, Body: string(c.Body), URL: x.URL + "?focusedCommentId=" + c.ID, By: c.Author.person(), At: c.Created.at}}
	case fields.Updated.at.IsZero() || fields.Status.Name == "":
		return nil, errors.New("the body lacks the issue's fields updated or status")
	default:
		r = p.report(x, d.Event)
	}
	d.Reports = []provider.Report{r}
	return d, nil
}

func (p *payload) report(x tracker.External, event string) provider.Report {
	f := &p.Issue.Fields
	i := provider.Issue{
		External: x, Title: f.Summary, Body: tracker.ClipWithin(string(f.Description), tracker.BodyMaxBytes), Closed: f.Status.StatusCategory.Key == "done",
		Labels: labels(f.Labels), Assignees: assignee(f.Assignee.AccountID, f.Assignee.DisplayName),
		Author: cmp.Or(f.Creator, f.Reporter).person(), CreatedAt: f.Created.at, UpdatedAt: f.Updated.at,
	}
	i.Status = provider.Status{Named: status(f.Status.Name), Terminal: i.Closed}
	if f.Reporter.AccountType == "customer" { // an app or an agent may have entered the customer's text
		i.Author = f.Reporter.person()
	}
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
			actions = append(actions, provider.Action{Kind: provider.Edited, From: fromWiki(c.FromString)})
		case "labels": // a label has no spaces
			actions = append(actions, provider.Difference(labels(strings.Fields(c.FromString)), labels(strings.Fields(c.ToString)), provider.Unlabeled, provider.Labeled)...)
		case "assignee":
			actions = append(actions, provider.Difference(assignee(c.From, c.FromString), assignee(c.To, c.ToString), provider.Unassigned, provider.Assigned)...)
		case "status":
			if c.To == f.Status.ID { // the two names may be in different languages
				c.ToString = f.Status.Name
			}
			if from, to := status(c.FromString), status(c.ToString); c.From != c.To || from != to {
				moves = append(moves, provider.Action{Kind: provider.Moved, Value: to, From: from.ID})
			}
		}
	}
	actions = append(actions, moves...) // last, so that the move's event has the new labels
	for n := range actions {
		actions[n].By = p.User.person()
	}
	return provider.Report{Issue: i, Actions: actions}
}

// status identifies a status by its name, so that projects share their columns.
func status(name string) provider.Named { return provider.Named{ID: tracker.Fold(name), Name: name} }

func labels(names []string) (all []provider.Named) {
	for _, name := range names {
		all = append(all, provider.Named{ID: tracker.Fold(name), Name: name})
	}
	return all
}

func assignee(accountID, name string) []provider.Named {
	if accountID == "" {
		return nil
	}
	return []provider.Named{{ID: accountID, Name: cmp.Or(name, accountID)}}
}
