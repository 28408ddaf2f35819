package mirror

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Change is one action on an issue, a snapshot of the issue, or both.
type Change struct {
	// Issue is the snapshot. Lists that are nil are unknown. Its status does not reach the mirror.
	Issue provider.Issue
	// Partial says that only the action or the status is reported: Issue is no snapshot.
	Partial bool
	// Status is nil if it is not reported.
	Status *Status
	// Asked is when the tracker was asked for the issue; zero if a webhook brought it. Merge compares Asked with
	// the tracker's times, so subtract provider.ClockLag if the issue may have just changed.
	Asked time.Time
	// Polled is as in tracker.Entry.
	Polled bool
	// MayBeOwn is as in tracker.BoardEvent.
	MayBeOwn bool
	// Veto, if set, is called within the write of an existing card, and prevents that write with an error.
	Veto func(*tracker.Card) error
	// FirstBlockers has the ids of the cards that block the issue. Only a new card gets them, with its first event.
	FirstBlockers []string

	Action provider.Kind
	Sender provider.Person
	// Value is the action's label or assignee. It is zero if a label was deleted from the repository.
	Value provider.Named
	// OldTitle and OldBody are set if the action edited that text.
	OldTitle, OldBody *string
	// OldDue is the due date that the action replaced with Value.Name.
	OldDue string
	// OldPlanning is the same for the planning field Value.ID.
	OldPlanning string
	// At is when the action happened; Issue.UpdatedAt if zero.
	At time.Time
	// ID identifies the action; empty if it has none.
	ID string
	// Seq is as in provider.Action.
	Seq int64

	edits edits // what the issue's history says about its text
	// contains has the kinds of the actions that a creation includes. They still fire, because a history does not
	// tell a form's label from one that was added a moment later.
	contains []tracker.Kind
	// snapshot is the issue as it is now, if the change is its reconstructed creation.
	snapshot *Change
	// movedAt is the time of a move in a project's history. At is then that of the item's snapshot.
	movedAt time.Time
	// ownWrite is triggerd's write of the same field that the issue's history lists before the action.
	ownWrite ownEntry
}

// Status is the status of an issue.
type Status = provider.DatedStatus

// ByBot reports whether a bot made the change. A bot that uses a person's token looks like that person.
func (d *Change) ByBot() bool { return d.Sender.Bot }

// ByAuthor reports whether everything that a new issue has can count as set by its author. This is so if
// the author sent the delivery, or if both are people and the author is no stranger.
func (d *Change) ByAuthor() bool {
	stranger := d.Issue.Stranger || d.Issue.Author.Presumed == tracker.Outsider
	return d.Sender.ID == d.Issue.Author.ID || (d.likeAuthor() && !stranger)
}

// likeAuthor reports whether the author sent the delivery, or both are people.
func (d *Change) likeAuthor() bool {
	return d.Sender.ID == d.Issue.Author.ID || !d.Sender.Bot && !d.Issue.Author.Bot
}

// Gone reports whether the issue has left the repository.
func (d *Change) Gone() bool { return d.Action == provider.Deleted }

// with returns one action on the issue, without a snapshot.
func (d *Change) with(a *provider.Action) *Change {
	out := &Change{
		Issue: d.Issue, Partial: true, edits: d.edits,
		Action: a.Kind, Sender: a.By, Value: a.Value, At: cmp.Or(a.At, d.Issue.UpdatedAt), Seq: a.Seq,
	}
	if a.Seq != 0 {
		out.ID = strconv.FormatInt(a.Seq, 10)
	}
	switch a.Kind {
	case provider.Renamed:
		out.Action = provider.Edited
		out.OldTitle = new(a.From)
	case provider.Edited:
		out.OldBody = new(a.From)
	case provider.Rescheduled:
		out.OldDue = a.From
	case provider.Planned:
		out.OldPlanning = a.From
	case provider.Moved:
		out.Status = &Status{ID: a.Value.ID, Was: a.From, OnProject: true}
	default:
	}
	return out
}

// NewSnapshot returns the change for an issue whose status is one of its fields. It fails if no card can
// have what the issue has.
func NewSnapshot(i provider.Issue) (*Change, error) {
	i.Title = Clean(i.Title)
	card := tracker.Card{Title: i.Title, Body: i.Body, External: &i.External}
	i.Labels, card.Labels = cleanAll(i.Labels)
	i.Assignees, card.Assignees = cleanAll(i.Assignees)
	return &Change{Issue: i, Status: &Status{ID: i.Status.ID, OnProject: true, At: i.UpdatedAt, Inline: true}}, card.Validate()
}

// SnapshotOf is NewSnapshot for any report.
func SnapshotOf(r *provider.Report) (*Change, error) {
	d, err := NewSnapshot(r.Issue)
	d.Partial = r.Partial
	if r.NoStatus {
		d.Status = r.Project
	}
	if r.Partial {
		return d, nil
	}
	return d, err
}

func cleanAll(list []provider.Named) (cleaned []provider.Named, names []string) {
	cleaned = make([]provider.Named, len(list))
	for i, n := range list {
		cleaned[i] = provider.Named{ID: n.ID, Name: Clean(n.Name)}
		names = append(names, cleaned[i].Name)
	}
	return cleaned, names
}

// Clean replaces the control characters in a title or name. The API rejects them, so such a label or
// assignee could not be removed.
func Clean(line string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return utf8.RuneError
		}
		return r
	}, line)
}

// Delivered splits a webhook with any number of actions into changes that make one event each: the
// creation of a missing card, each action, and what only the snapshot shows.
func Delivered(id string, snapshot *Change, actions []provider.Action, hasCard bool) (out []*Change) {
	last := *snapshot
	last.ID = id
	for _, a := range actions {
		last.Sender = a.By
		if a.Kind == provider.Opened || a.Kind == provider.Changed {
			last.Action = a.Kind
			continue
		}
		d := snapshot.with(&a)
		d.ID = cmp.Or(d.ID, id)
		d.Value.Name = Clean(d.Value.Name)
		out = append(out, d)
	}
	if !hasCard {
		out = slices.Insert(out, 0, &last)
	}
	status := last // by itself, because an event that is about something else would hide the move
	status.Partial = true
	return append(out, &status, &last)
}

// Single returns the one change of a webhook with provider.Report.Single. Only an edit can have two actions.
func Single(id string, snapshot *Change, actions []provider.Action) *Change {
	d := snapshot.with(&actions[0])
	d.OldBody = snapshot.with(&actions[len(actions)-1]).OldBody
	d.ID = id
	d.Partial = snapshot.Partial
	d.Status = snapshot.Status
	return d
}

// kinds are the actions that change what a card shows, with their events.
var kinds = map[provider.Kind]tracker.Kind{
	provider.Labeled: tracker.KindLabeled, provider.Unlabeled: tracker.KindUnlabeled,
	provider.Assigned: tracker.KindAssigned, provider.Unassigned: tracker.KindUnassigned,
	provider.Closed: tracker.KindMoved, provider.Reopened: tracker.KindMoved, provider.Edited: tracker.KindEdited,
	provider.Moved: tracker.KindMoved, provider.Rescheduled: tracker.KindEdited, provider.Planned: tracker.KindPlanningChanged,
	provider.Locked: tracker.KindPlanningChanged, provider.Unlocked: tracker.KindPlanningChanged,
}

// changeEvent returns the event for the difference between before and card, or nil if
// there is none. The delivery's sender is its actor only if the action changed the
// card: who made the other changes is not known.
func (g *merge) changeEvent() *tracker.BoardEvent {
	b, c := g.before, g.card
	kind := tracker.KindOfChange(b, c)
	if kind == "" {
		return nil
	}
	actor := provider.Person{}.Actor(g.HookID)
	var cause tracker.Cause
	own := kinds[g.d.Action]
	hidesOthers := own == tracker.KindPlanningChanged && kind != own // no trigger can name that kind
	onlyRevealsPlan := kind == tracker.KindPlanningChanged && kind != own
	// If the issue has a status, closing it moves nothing.
	if g.actionApplied && !hidesOthers && !onlyRevealsPlan && (own != tracker.KindMoved || b.ColumnID != c.ColumnID) {
		kind = own
		actor = g.d.Sender.Actor(g.HookID)
		cause = g.Cause
	} else if g.d.Action == provider.Changed {
		actor = g.d.Sender.Actor(g.HookID)
		cause = g.Cause
	}
	e := tracker.EventOfChange(kind, b, c)
	if shown := tracker.KindOfChange(b, c); shown != kind && e.Contains == nil { // the action itself has changed nothing
		e.Contains = []tracker.Kind{shown}
	}
	e.Actor = actor
	e.Cause = cause
	e.Before = b.Snapshot()
	return e
}

// imported returns the event for a change of the card that no action on the tracker has just caused.
func (g *merge) imported() *tracker.BoardEvent {
	return &tracker.BoardEvent{Kind: tracker.KindImported, Actor: Importer(g.HookID), ToColumn: g.card.ColumnID}
}
