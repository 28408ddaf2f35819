package mirror

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// These are the keys of an issue's fields. Each label and each assignee is a field of
// its own, with the tracker's id after the slash, and so is the status on each project.
const (
	fieldState    = editplan.FactState
	fieldTitle    = "title"
	fieldBody     = "body"
	fieldDue      = "due"
	fieldLabel    = "label/"
	fieldAssignee = "assignee/"
	fieldStatus   = editplan.FactStatus
)

func isLabel(key string) bool  { return strings.HasPrefix(key, fieldLabel) }
func isListed(key string) bool { return isLabel(key) || strings.HasPrefix(key, fieldAssignee) }
func isStatus(key string) bool { return strings.HasPrefix(key, fieldStatus) }
func isText(key string) bool   { return key == fieldTitle || key == fieldBody }

// differs reports whether two values of a field differ. Another name is the same label or assignee.
func differs(key, a, b string) bool {
	if isListed(key) {
		return (a == "") != (b == "")
	}
	return a != b
}

const (
	stateOpen   = editplan.StateOpen
	stateClosed = editplan.StateClosed
)

// change is how an action changed a field. Values have the form of snapshotFields.
type change struct{ from, to string }

// fields returns the fields that the delivery reports, and those that its action is about.
func (g *merge) fields() (fields map[string]string, own map[string]change) {
	fields, own = g.snapshotFields(), g.actionFields()
	for key, f := range g.card.Upstream.Facts {
		if fields[key] == "" && f.Value != "" && g.snapshotLists(key) {
			fields[key] = ""
			if g.d.Action == provider.Unlabeled && g.d.Value.ID == "" && isLabel(key) {
				own[key] = change{from: f.Value} // the sender has deleted the label from the repository
			}
		}
	}
	for key, c := range own {
		fields[key] = c.to
	}
	return fields, own
}

// snapshotFields returns the values of all fields in the delivery's snapshot. The state
// "open" is an empty value, and the value of a text is its digest.
func (g *merge) snapshotFields() map[string]string {
	i, fields := g.d.Issue, make(map[string]string)
	if s := g.d.Status; s != nil && g.follows(g.card) && (s.ID == "" || g.statusColumn(s.ID) != "") {
		fields[g.statusKey()] = s.ID
	}
	if g.d.Partial {
		return fields
	}
	fields[fieldTitle] = digest(i.Title)
	if !i.Omitted.Body {
		fields[fieldBody] = digest(i.Body)
	}
	if i.Due != nil {
		fields[fieldDue] = dueValue(*i.Due)
	}
	if i.Locked != nil {
		fields[fieldLock] = lockValue(*i.Locked)
	}
	for field, name := range i.Planning {
		fields[fieldPlanning+field] = planningValue(name)
	}
	if i.Closed {
		fields[fieldState] = g.closedState(g.card, g.d)
	} else if !i.Omitted.State {
		fields[fieldState] = ""
	}
	for _, l := range i.Labels {
		fields[fieldLabel+l.ID] = l.Name
	}
	for _, a := range i.Assignees {
		fields[fieldAssignee+a.ID] = a.Name
	}
	return fields
}

// snapshotLists reports whether the snapshot has the list that the label or assignee
// would be in. Some deliveries have no lists.
func (g *merge) snapshotLists(key string) bool {
	if g.d.Partial {
		return false
	}
	if isLabel(key) {
		return g.d.Issue.Labels != nil && !g.d.Issue.Omitted.Labels
	}
	return isListed(key) && g.d.Issue.Assignees != nil && !g.d.Issue.Omitted.Assignees
}

// actionFields returns the fields that the action is about.
func (g *merge) actionFields() map[string]change {
	d, own := g.d, make(map[string]change)
	switch {
	case d.Action == provider.Labeled && d.Value.ID != "":
		own[fieldLabel+d.Value.ID] = change{to: d.Value.Name}
	case d.Action == provider.Unlabeled && d.Value.ID != "":
		own[fieldLabel+d.Value.ID] = change{from: d.Value.Name}
	case d.Action == provider.Assigned && d.Value.ID != "":
		own[fieldAssignee+d.Value.ID] = change{to: d.Value.Name}
	case d.Action == provider.Unassigned && d.Value.ID != "":
		own[fieldAssignee+d.Value.ID] = change{from: d.Value.Name}
	case d.Action == provider.Rescheduled:
		own[fieldDue] = change{dueValue(d.OldDue), dueValue(d.Value.Name)}
	case d.Action == provider.Planned:
		own[fieldPlanning+d.Value.ID] = change{planningValue(d.OldPlanning), planningValue(d.Value.Name)}
	case d.Action == provider.Locked:
		own[fieldLock] = change{to: valueLocked}
	case d.Action == provider.Unlocked:
		own[fieldLock] = change{from: valueLocked}
	case d.Action == provider.Closed:
		own[fieldState] = change{to: g.closedState(g.card, d)}
	case d.Action == provider.Reopened:
		own[fieldState] = change{from: stateClosed}
	case d.Action == provider.Moved && d.Status != nil && g.follows(g.card):
		own[g.statusKey()] = change{d.Status.Was, d.Status.ID}
	}
	if c := d.OldTitle; c != nil {
		own[fieldTitle] = change{digest(*c), digest(d.Issue.Title)}
	}
	if c := d.OldBody; c != nil {
		own[fieldBody] = change{digest(*c), digest(d.Issue.Body)}
	}
	return own
}

// setField changes a field of a card from one value of the mirror to another.
func (g *merge) setField(c *tracker.Card, key, from, to string) {
	switch {
	case (key == fieldState || isStatus(key)) && c.BoardID != g.BoardID:
		// The columns of this hook's board mean nothing to a card on another one.
	case isStatus(key):
		c.ColumnID = g.columnAfterStatus(c, to)
	case key == fieldState:
		c.ColumnID = g.columnAfterState(c, from, to)
	case isPlanning(key):
		*c.Planning.Field(strings.TrimPrefix(key, fieldPlanning)) = to
	case key == fieldDue:
		c.Due = dueOf(to)
	case key == fieldLock:
		g.setLock(c, to)
	case key == fieldTitle:
		c.Title = g.d.Issue.Title
	case key == fieldBody:
		c.Body = g.d.Issue.Body
	case isLabel(key) && to == "":
		c.CancelLabel(from, g.now) // also if an effect has used the label
		c.RemoveLabels([]string{from})
	case isLabel(key):
		c.SetLabel(to)
	case to == "":
		c.RemoveAssignees([]string{from})
	default:
		c.AddAssignees([]string{to})
	}
	keepConfirmed(c, key, change{from, to})
}

// hasValue reports whether the card has this state, due date, lock, planning value, label or assignee.
func (g *merge) hasValue(c *tracker.Card, key, value string) bool {
	switch {
	case key == fieldState:
		return c.ColumnID == g.column(g.fact(g.statusKey()).Value, value)
	case isStatus(key):
		return c.ColumnID == g.column(value, g.fact(fieldState).Value)
	case key == fieldDue:
		return c.Due == dueOf(value)
	case key == fieldLock:
		return lockValue(c.Locked) == value
	case isPlanning(key):
		return *c.Planning.Field(strings.TrimPrefix(key, fieldPlanning)) == value
	case isLabel(key):
		return c.HasLabel(value)
	}
	return c.HasAssignee(value)
}

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:8])
}
