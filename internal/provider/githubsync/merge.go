package githubsync

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/tracker"
)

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
	actionLocked     = "locked"
	actionUnlocked   = "unlocked"

	actionDeleted     = "deleted"
	actionTransferred = "transferred" // to another repository

	actionStatus = "status" // of the issue on a project
)

// used reports whether the action matters to cards.
func used(action string) bool {
	return slices.Contains([]string{
		actionOpened, actionLabeled, actionUnlabeled, actionClosed, actionReopened, actionEdited, actionAssigned, actionUnassigned,
		actionLocked, actionUnlocked, actionDeleted, actionTransferred, actionStatus,
	}, action)
}

// Mapping says where a hook puts cards, and who or what caused a delivery.
type Mapping mirror.Mapping

// Report translates the delivery into the form that all trackers share.
func (d *IssueDelivery) Report(tenantID, deliveryID string) *provider.Report {
	i := d.Issue
	r := &provider.Report{
		Issue: provider.Issue{
			External: *d.external(), Title: i.Title, Body: i.Body, Closed: i.State == stateClosed, NotPlanned: i.notPlanned(), Planning: i.planning(),
			Labels: named(i.Labels, (*Label).named), Assignees: named(i.Assignees, (*User).named), Locked: i.Locked, LockReason: i.LockReason,
			Author: author(i.User, i.Association, d.Repository), CreatedAt: i.CreatedAt, UpdatedAt: i.UpdatedAt,
			Omitted:     provider.Omitted{State: i.State == "", Labels: i.Labels == nil, Assignees: i.Assignees == nil},
			Transferred: d.Changes.OldIssue != nil, Stranger: !associated(i.Association), Pull: i.pull,
		},
		Card: &provider.CardScope{ID: d.CardID(tenantID)}, Single: true, Partial: d.partial, NoStatus: true, Project: d.status,
	}
	if d.revisions != nil {
		r.Partial = true
		r.Revisions = d.revisions
		return r
	}
	if d.comment != nil {
		r.Comments = []provider.Comment{*d.comment}
	}
	for _, a := range d.actions(tenantID, r.Issue.Planning) {
		if d.Sender.Login != ghost {
			a.By = d.Sender.person()
		}
		a.At = actionTime(deliveryID, i.UpdatedAt)
		r.Actions = append(r.Actions, a)
	}
	return r
}

// actions returns what the sender did, without who and when.
func (d *IssueDelivery) actions(tenantID string, planning provider.Planning) []provider.Action {
	a := provider.Action{Kind: provider.Kind(d.Action)}
	switch {
	case d.comment != nil:
		a.Kind = provider.Commented
	case d.dependency != nil:
		a = d.dependency.action(tenantID)
	case d.Gone():
		a.Kind = provider.Deleted
	case d.Label != nil && (d.Action == actionLabeled || d.Action == actionUnlabeled):
		a.Value = d.Label.named()
	case d.Assignee != nil && (d.Action == actionAssigned || d.Action == actionUnassigned):
		a.Value = d.Assignee.named()
	case d.Action == actionEdited:
		return d.edits()
	default:
		d.translatePlan(&a, planning)
	}
	return []provider.Action{a}
}

// edits returns the actions of an `edited` delivery.
func (d *IssueDelivery) edits() (edits []provider.Action) {
	if old := d.Changes.Title; old != nil {
		edits = append(edits, provider.Action{Kind: provider.Renamed, From: old.From})
	}
	if old := d.Changes.Body; old != nil {
		edits = append(edits, provider.Action{Kind: provider.Edited, From: old.From})
	}
	if edits == nil || d.Sender.Login == ghost {
		return []provider.Action{{}} // without the old texts, an edit is anonymous, and so counts as the author's
	}
	return edits
}

// named translates a list.
func named[T any](list []T, translate func(*T) provider.Named) []provider.Named {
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

// MovedThere reports whether the issue has a status on GitHub of which the card has not been told. If the
// card has never had a status on the project, an older one does not count: it may predate the connection.
func MovedThere(m Mapping, card *tracker.Card, item *githubapi.Item) bool {
	at := cmp.Or(item.StatusAt, item.UpdatedAt)
	known, _ := mirror.StatusFact(mirror.Mapping(m), card)
	mayPredate := known.At.IsZero() && at.Before(card.ColumnBy.At.Add(-window.Late))
	if item.StatusID == known.Value || mayPredate {
		return false
	}
	return !mirror.WasSent(card, provider.Write{Field: WriteStatus, Value: item.StatusID}, at) // triggerd may have moved it, and the answer was lost
}
