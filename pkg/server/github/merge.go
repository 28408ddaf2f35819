package github

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/triggerd/triggerd/internal/githubapi"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// skew is how much GitHub's times for one change usually differ.
const skew = mirror.Skew

const (
	stateOpen   = "open"
	stateClosed = "closed"
)

// These are the actions of deliveries that matter to cards.
const (
	actionOpened     = "opened"
	actionLabeled    = "labeled"
	actionUnlabeled  = "unlabeled"
	actionClosed     = "closed"
	actionReopened   = "reopened"
	actionEdited     = "edited"
	actionAssigned   = "assigned"
	actionUnassigned = "unassigned"

	actionDeleted     = "deleted"
	actionTransferred = "transferred" // to another repository

	actionStatus = "status" // of the issue on a project
)

// used reports whether the action matters to cards.
func used(action string) bool {
	return slices.Contains([]string{
		actionOpened, actionLabeled, actionUnlabeled, actionClosed, actionReopened, actionEdited, actionAssigned, actionUnassigned,
		actionDeleted, actionTransferred, actionStatus,
	}, action)
}

var (
	// ErrNoCard says that the card can't be made of the delivery alone. Ask GitHub for the issue (Found),
	// apply what Missed returns, and then the delivery again.
	ErrNoCard = mirror.ErrNoCard
	// ErrNewStatus says that no column stands for the status on the hook's project. Add the columns
	// that are missing, and apply the delivery again.
	ErrNewStatus = mirror.ErrNewStatus
	// ErrDeleted says that the issue gets no card for what happened before its card was deleted.
	ErrDeleted = mirror.ErrDeleted
)

// Mapping says where a hook puts cards, and who or what caused a delivery.
type Mapping mirror.Mapping

// NewMapping returns the mapping of a hook. follow is what is known of its project, or nil.
func NewMapping(hook *trigger.Hook, follow *trigger.HookFollow) Mapping {
	m := Mapping{HookID: hook.ID, BoardID: hook.BoardID, OpenColumn: hook.Columns.Open, ClosedColumn: hook.Columns.Closed, NotPlannedColumn: hook.Columns.NotPlanned}
	if hook.Project != "" && follow != nil && follow.ProjectID != "" && follow.Project == hook.Project {
		m.Project = follow
	}
	return m
}

// Change translates the delivery into the form that all trackers share.
func (d *IssueDelivery) Change(deliveryID string) *mirror.Change {
	if d.missed != nil {
		return d.missed
	}
	i := d.Issue
	c := &mirror.Change{
		Issue: provider.Issue{
			External: *d.external(), Title: i.Title, Body: i.Body, Closed: i.State == stateClosed, NotPlanned: i.notPlanned(), Planning: i.planning(),
			Labels: named(i.Labels, (*Label).named), Assignees: named(i.Assignees, (*User).named),
			Author: author(i.User, i.Association, d.Repository), CreatedAt: i.CreatedAt, UpdatedAt: i.UpdatedAt,
		},
		NoState: i.State == "", Partial: d.partial, Status: d.status, Asked: d.asked,
		Action: provider.Kind(d.Action), Sender: d.Sender.person(), At: actionTime(deliveryID, i.UpdatedAt),
		ID: deliveryID, Later: func(other string) bool { return isLater(deliveryID, other) },
		Transferred: d.Changes.OldIssue != nil, Stranger: !associated(i.Association),
	}
	switch {
	case d.Gone():
		c.Action = provider.Deleted
	case d.Label != nil && (d.Action == actionLabeled || d.Action == actionUnlabeled):
		c.Value = d.Label.named()
	case d.Assignee != nil && (d.Action == actionAssigned || d.Action == actionUnassigned):
		c.Value = d.Assignee.named()
	}
	d.translatePlan(c)
	if d.Sender.Login == ghost {
		c.Sender = provider.Person{}
		return c // without the old texts, an edit is anonymous, and so counts as the author's
	}
	if old := d.Changes.Title; old != nil {
		c.OldTitle = &old.From
	}
	if old := d.Changes.Body; old != nil {
		c.OldBody = &old.From
	}
	return c
}

// named translates a list. One that is nil stays so.
func named[T any](list []T, translate func(*T) provider.Named) []provider.Named {
	if list == nil {
		return nil
	}
	out := make([]provider.Named, len(list))
	for i := range list {
		out[i] = translate(&list[i])
	}
	return out
}

func (l *Label) named() provider.Named {
	return provider.Named{ID: strconv.FormatInt(l.ID, 10), Name: l.Name}
}

func (u *User) named() provider.Named {
	return provider.Named{ID: strconv.FormatInt(u.ID, 10), Name: address.Login(u.Login)}
}

func (u *User) person() provider.Person {
	return provider.Person{ID: strconv.FormatInt(u.ID, 10), Login: address.Login(u.Login), Bot: u.isBot()}
}

// ghost is GitHub's login for a deleted account, and for a sender that it can't identify.
const ghost = "ghost"

const associationOwner = "OWNER"

// associated reports whether an author_association does not mark a person as an outsider.
func associated(association string) bool {
	return slices.Contains([]string{"", associationOwner, "MEMBER", "COLLABORATOR"}, association)
}

// presume returns the trust of an author, as far as a delivery reports it.
func presume(association string, r *Repository) tracker.Trust {
	if r.Private || associated(association) {
		return tracker.Trusted
	}
	return tracker.Outsider
}

// author returns the author of an issue, a comment or a review.
func author(u User, association string, r *Repository) provider.Person {
	p := u.person()
	if p.Login == "" && association != "" { // a report without an author has neither
		p.Login = ghost
	}
	if association != associationOwner {
		p.Presumed = presume(association, r)
	}
	return p
}

// account returns an author's account, or the zero value for one who is never an outsider.
func account(hookID string, u User, association string, r *Repository) tracker.Account {
	return author(u, association, r).Account(hookID, r.FullName)
}

// These are the fields that Write can name.
const (
	WriteStatus = provider.WriteStatus
	WriteState  = provider.WriteState
	WriteLabel  = provider.WriteLabel
)

// Write is a change of a card that GitHub does not have yet.
type Write provider.Write

// Written returns the result of a write whose response lists the issue's labels, or its new assignee.
func Written(w Write, at time.Time, labels []githubapi.Label) provider.Written {
	out := provider.Written{At: at}
	for _, l := range labels {
		if tracker.Fold(l.Name) == tracker.Fold(w.Value) {
			out.Added = provider.Named{ID: strconv.FormatInt(l.ID, 10), Name: l.Name}
		}
	}
	return out
}

// sameTime is how much earlier than a move here the first known status on a project may be set to win.
const sameTime = time.Minute

// MovedThere reports whether the issue has a status on GitHub of which the card has not been told. If the
// card has never had a status on the project, an older one does not count: it may predate the connection.
func MovedThere(m Mapping, card *tracker.Card, item *githubapi.Item) bool {
	at := cmp.Or(item.StatusAt, item.UpdatedAt)
	known, _ := mirror.StatusFact(mirror.Mapping(m), card)
	if item.StatusID == known.Value || known.At.IsZero() && at.Before(card.ColumnBy.At.Add(-sameTime)) {
		return false
	}
	return !mirror.WasSent(card, provider.Write{Field: WriteStatus, Value: item.StatusID}, at) // triggerd may have moved it, and the answer was lost
}
