package tracker

import (
	"slices"
	"time"
)

// approvalsMax limits Card.Approvals.
const approvalsMax = 32

// Approval records that a trusted person accepted a card's title and body as they were at one moment
// (W15, outsiders).
type Approval struct {
	// For is what the person set. The approval then counts only for triggers that require it. If For is
	// zero, it counts for all triggers.
	For Setting `json:"for,omitempty,omitzero"`
	// Rev is the card's revision at that moment, and At the tracker's time, if it is known.
	Rev int64     `json:"rev"`
	At  time.Time `json:"at,omitempty,omitzero"`
}

// Setting is one label, assignee, column or planning field of a card. Labels and assignees are folded.
type Setting struct {
	Label    string `json:"label,omitempty"`
	Assignee string `json:"assignee,omitempty"`
	Column   string `json:"column,omitempty"`
	// Field is one of PlanningFields, or names a removal (see Removed), and Value is its value. No approval is for one of them.
	Field string `json:"field,omitempty"`
	Value string `json:"value,omitempty"`
}

// OutdatedApproval returns the approval of an earlier text than any that the card has had.
func OutdatedApproval() Approval { return Approval{Rev: -1} }

// ForAll reports whether the approval counts for all triggers.
func (a Approval) ForAll() bool { return a.For == Setting{} }

// TextAuthor returns the possible outsider whose text is in the card's title or body; the zero value if
// there is none.
func (c *Card) TextAuthor() Account {
	if c.AuthorEdit.By.IsZero() {
		return c.Author
	}
	return c.AuthorEdit.By
}

// Covers reports whether no possible outsider has edited the card's text since the approval.
func (c *Card) Covers(a Approval) bool {
	return !c.AuthorEdit.Follows(&BoardEvent{CardRev: a.Rev, TrackerAt: a.At})
}

// Approved reports whether the card records an approval of its current text for all triggers.
func (c *Card) Approved() bool {
	return slices.ContainsFunc(c.Approvals, func(a Approval) bool { return a.ForAll() && c.Covers(a) })
}

// Approve records an approval in place of the previous one for the same setting, and reports whether the
// card changed. An approval of an outdated text, which may arrive late, does not replace a valid one.
func (c *Card) Approve(a Approval) bool {
	if i := slices.IndexFunc(c.Approvals, func(have Approval) bool { return have.For == a.For }); i >= 0 {
		if have := c.Approvals[i]; !c.Covers(a) || have.Rev == a.Rev && have.At.Equal(a.At) {
			return false
		}
		c.Approvals = slices.Delete(c.Approvals, i, i+1)
	}
	if len(c.Approvals) >= approvalsMax {
		oldest := slices.IndexFunc(c.Approvals, func(have Approval) bool { return !have.ForAll() })
		c.Approvals = slices.Delete(c.Approvals, oldest, oldest+1)
	}
	c.Approvals = append(c.Approvals, a)
	return true
}

// TrackApprovals records the labels, assignees and column that a trusted person has set with an event, if
// the card may have an outsider's text.
func (c *Card) TrackApprovals(e *BoardEvent) {
	if c.TextAuthor().IsZero() {
		return
	}
	for _, a := range e.SettingApprovals() {
		c.Approve(a)
	}
}

// Decides reports whether the event is a trusted person's change of its card, or comment on it. Only such
// an event can approve the card's text.
func (e *BoardEvent) Decides() bool {
	switch {
	case e.IsUndo():
		return false
	case e.ProjectedSeq != 0:
		return e.MirrorsDecision
	case e.Actor.ID == "": // it may have been the tracker's own automation
		return false
	case e.Actor.Kind != ActorHuman || !slices.Contains(Kinds(), e.Kind):
		return false
	case e.Kind == KindEdited && e.DueOnly:
		return false
	case e.Kind != KindCommented:
		return e.Account.IsZero()
	case e.Account.Presumed == Outsider: // a commenter's access was looked up on arrival
		return false
	case e.Comment == nil:
		return true
	}
	fromEvent := e.Actor.Via != "" && e.Comment.URL == "" // such as a reply in Slack
	return !fromEvent && e.After.LinkedPull(e.Comment.URL) == "" && TypedCommand(e.Comment.Text).Name != ownCommand
}

// LinkedPull returns the pull request on which the comment with a URL was written, unless that is the card's own.
// Its author has not seen the card's text there. s may be nil.
func (s *Snapshot) LinkedPull(commentURL string) string {
	_, pull := ParsePullURL(commentURL)
	if s != nil && s.External != nil && LinkKey(s.External.URL) == LinkKey(pull) {
		return ""
	}
	return pull
}

// SettingApprovals returns an approval for each label, assignee and column that a trusted person has set
// with the event.
func (e *BoardEvent) SettingApprovals() (approvals []Approval) {
	if !e.Decides() {
		return nil
	}
	add := func(s Setting) { approvals = append(approvals, Approval{For: s, Rev: e.CardRev, At: e.TrackerAt}) }
	if e.ToColumn != "" {
		add(Setting{Column: e.ToColumn})
	}
	if e.Before == nil || e.After == nil {
		return approvals
	}
	for _, label := range without(e.After.Labels, e.Before.Labels) {
		add(Setting{Label: Fold(label)})
	}
	for _, who := range without(e.After.Assignees, e.Before.Assignees) {
		add(Setting{Assignee: Fold(who)})
	}
	return approvals
}
