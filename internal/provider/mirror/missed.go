package mirror

import (
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Found is what a tracker says of an issue when it is asked.
type Found struct {
	// Now is the issue without an action. It is partial if only its status is compared.
	Now *Change
	// History is what happened since Since, oldest first. It may begin earlier.
	Since   time.Time
	History []provider.Action
	// Until is the time after which changes are left to their webhooks, unless an earlier one is missing,
	// too; zero if none are.
	Until time.Time
	// InferMove says that the history has had time to record the status. One that was set since Since is
	// then a move even without an entry, by an unknown person.
	InferMove bool
}

// Snapshot returns a copy of Now, with what the history says about edits.
func (f *Found) Snapshot() *Change {
	now := *f.Now
	now.edits = f.edits()
	return &now
}

// Differs reports whether a snapshot has something besides its status that the card's mirror lacks.
func Differs(m Mapping, card *tracker.Card, d *Change) bool {
	g := &merge{Mapping: m, d: d, card: card}
	fields, _ := g.fields()
	for key, value := range fields {
		if !isStatus(key) && value != g.fact(key).Value {
			return true
		}
	}
	return g.teachesPlanning()
}

// Bring returns the tracker.Changer that brings a card from another board to the hook's, into the column of
// its issue. This fires nothing.
func Bring(m Mapping) tracker.Changer {
	return func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil || card.BoardID == m.BoardID {
			return nil, nil, nil
		}
		facts := card.Upstream.Facts
		card.BoardID, card.ColumnID = m.BoardID, m.column(facts[m.statusKey()].Value, m.stateOf(card))
		return card, (&merge{Mapping: m, card: card}).imported(), nil
	}
}

// Missed returns what deliveries would have reported, had they all arrived. Apply it in this order,
// with Merge. card is nil if there is none.
//
// Only what still holds is reported, once for each field, by whoever did it last: a card that was
// moved on twice has never entered the column between. At the end comes the issue as it is now, for
// what its history does not tell, such as an edited text.
func Missed(m Mapping, card *tracker.Card, f *Found) (out []*Change) {
	now := f.Snapshot()
	actions := f.actions(&m, card, now)
	moved := slices.ContainsFunc(actions, func(d *Change) bool { return d.Action == provider.Moved })
	if card == nil {
		first := new(*now)
		if i := slices.IndexFunc(actions, func(d *Change) bool { return d.Action == provider.Reopened }); !now.Issue.CreatedAt.Before(f.Since) {
			first = now.opened(moved)
			first.omitLaterPlans(actions)
			actions = first.takeForm(actions)
		} else if i >= 0 {
			first = actions[i]
			actions = slices.Delete(actions, i, i+1)
			first.Partial, first.Status, first.Asked = false, now.Status, now.Asked
		}
		actions = slices.Insert(actions, 0, first)
	}
	if card != nil && !moved && !f.Until.IsZero() && f.hasNewStatus(&m, card) {
		now.Status = nil // the comparison of the project's items reports it
	}
	if now.Status != nil {
		// By itself, because an event that is about something else would hide the move.
		only := new(*now)
		only.Partial, now.Status = true, nil
		if now.Issue.Closed && only.Status.Inline && !m.StatusIsLabel { // without entries, the close was probably last
			actions = append(actions, now)
		}
		actions = append(actions, only)
	}
	for _, d := range append(actions, now) {
		next, _, err := Merge(m, d)(card.Clone(), now.Asked)
		if err == nil && next != nil {
			out, card = append(out, d), next
		}
	}
	if !f.Until.IsZero() && !slices.ContainsFunc(out, func(d *Change) bool { return !d.changedAt().After(f.Until) }) {
		return nil
	}
	return out
}

// opened returns the creation of the issue, before all that its history may show. If it was not moved, it
// was created with its status.
func (d *Change) opened(moved bool) *Change {
	first := &Change{Action: provider.Opened, Issue: d.Issue, Sender: d.Issue.Author, edits: d.edits, snapshot: new(*d)}
	first.Issue.Closed = false
	first.Issue.Locked = nil
	first.Issue.Labels = []provider.Named{}
	first.Issue.Assignees = []provider.Named{}
	first.Issue.UpdatedAt = d.Issue.CreatedAt
	if s := d.Status; s != nil && s.Inline && !moved {
		first.Status = &Status{ID: s.ID, OnProject: true, At: s.At, Inline: true} // an older webhook must not undo it
	}
	return first
}

// takeForm gives a creation the labels and assignees that the author set with it, as its webhook would have them.
// Conditions on card.created need those. It returns the other actions.
func (d *Change) takeForm(actions []*Change) (later []*Change) {
	for _, a := range actions {
		inForm := d.isFromForm(a)
		switch {
		case inForm && a.Action == provider.Labeled:
			d.Issue.Labels = append(d.Issue.Labels, a.Value)
		case inForm && a.Action == provider.Assigned:
			d.Issue.Assignees = append(d.Issue.Assignees, a.Value)
		default:
			later = append(later, a)
			continue
		}
		if kind := kinds[a.Action]; !slices.Contains(d.contains, kind) {
			d.contains = append(d.contains, kind)
		}
	}
	return later
}

// isFromForm reports whether the issue's author made a change together with its creation.
func (d *Change) isFromForm(a *Change) bool {
	return opening{author: d.Issue.Author.Login, at: d.Issue.CreatedAt}.includes(a.Sender, a.At)
}

// opening is the creation of an issue.
type opening struct {
	author string
	at     time.Time
}

// includes reports whether a person's change counts as part of the creation.
func (o opening) includes(by provider.Person, at time.Time) bool {
	byAuthor := by.Login != "" && by.Login == o.author
	return byAuthor && !at.After(o.at.Add(window.Skew))
}

// changedAt returns when the issue was as the delivery says, as far as that is known.
func (d *Change) changedAt() time.Time {
	if d.At.IsZero() {
		return d.Issue.UpdatedAt
	}
	return d.At
}

// actions returns for each field the latest action that led to what the issue has now, oldest first.
func (f *Found) actions(m *Mapping, card *tracker.Card, now *Change) []*Change {
	latest, known := make(map[string]*Change), labelsOf(card, &now.Issue)
	since := f.Since.Truncate(time.Second).Add(-window.Skew) // what a webhook has told is not told again
	own := make(ownEntries)
	var out []*Change
	for _, p := range f.history(m, card) {
		if p.At.Before(since) || now.Partial && p.Kind != provider.Moved || card != nil && p.At.Before(card.Upstream.Since) {
			continue
		}
		d := now.with(&p)
		d.ownWrite = own.pass(card, &p)
		if d.At.After(now.Issue.UpdatedAt) {
			d.At = now.Issue.UpdatedAt
		}
		if s := now.Status; p.Kind == provider.Moved && s != nil && s.ID != "" && !s.Inline && p.At.After(s.SetAt) {
			p.At = s.SetAt // the entry can be dated late
		}
		if key := d.take(m, card, known, &p, now.Status); key != "" && !f.isLateEntry(m, card, key, &p) {
			out = append(slices.DeleteFunc(out, func(earlier *Change) bool { return earlier == latest[key] }), d)
			latest[key] = d
		}
	}
	slices.SortStableFunc(out, func(a, b *Change) int { return a.At.Compare(b.At) }) // within a second, the history has the order
	return out
}

// isSame reports whether two entries name the same label or assignee. A history may omit its id.
func isSame(a, b provider.Named) bool {
	if a.ID != "" && b.ID != "" {
		return a.ID == b.ID
	}
	return tracker.Fold(a.Name) == tracker.Fold(b.Name)
}

// labelsOf returns the labels of the issue, and then those of its card's mirror.
func labelsOf(card *tracker.Card, i *provider.Issue) []provider.Named {
	known := slices.Clone(i.Labels)
	if card != nil {
		for key, f := range card.Upstream.Facts {
			if id, ok := strings.CutPrefix(key, fieldLabel); ok && f.Value != "" {
				known = append(known, provider.Named{ID: id, Name: f.Value})
			}
		}
	}
	return known
}

// toldStatus reports whether an event has told that the issue got a status at a time of its history.
func (m *Mapping) toldStatus(card *tracker.Card, p *provider.Action) bool {
	if card == nil {
		return false
	}
	f := card.Upstream.Facts[m.statusKey()]
	return f.Told == p.Value.ID && !p.At.After(f.ToldAt.Add(window.Skew))
}

// take completes the delivery with what the history says, and returns the key of the field that was
// changed. It returns "" if the issue no longer has what came of the change.
func (d *Change) take(m *Mapping, card *tracker.Card, labels []provider.Named, p *provider.Action, now *Status) string {
	i := &d.Issue
	named := func(n provider.Named) bool { return isSame(n, p.Value) }
	switch p.Kind {
	case provider.Labeled, provider.Unlabeled:
		if at := slices.IndexFunc(labels, named); at >= 0 && at < len(i.Labels) == (p.Kind == provider.Labeled) {
			d.Value = labels[at]
			return fieldLabel + d.Value.ID
		}
	case provider.Assigned, provider.Unassigned:
		key, at := fieldAssignee+p.Value.ID, slices.IndexFunc(i.Assignees, named)
		if at >= 0 && p.Kind == provider.Assigned {
			d.Value = i.Assignees[at]
			return fieldAssignee + d.Value.ID
		}
		if at < 0 && p.Kind == provider.Unassigned && card != nil && card.Upstream.Facts[key].Value != "" {
			d.Value.Name = card.Upstream.Facts[key].Value
			return key
		}
	case provider.Closed, provider.Reopened:
		if i.Closed == (p.Kind == provider.Closed) {
			return fieldState
		}
	case provider.Locked, provider.Unlocked:
		if i.Locked != nil && *i.Locked == (p.Kind == provider.Locked) {
			return fieldLock
		}
	case provider.Rescheduled:
		if i.Due != nil && p.Value.Name == *i.Due {
			return fieldDue
		}
	case provider.Planned:
		if name, known := i.Planning[p.Value.ID]; known && name == p.Value.Name {
			return fieldPlanning + p.Value.ID
		}
	case provider.Renamed:
		if p.Value.Name == i.Title {
			return fieldTitle
		}
	case provider.Moved:
		if now != nil && p.Value.ID == now.ID && !m.toldStatus(card, p) {
			if !now.Inline {
				d.At = now.At
				d.movedAt = p.At
			}
			return fieldStatus
		}
	default:
	}
	return ""
}
