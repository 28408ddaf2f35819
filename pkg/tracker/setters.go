package tracker

import "slices"

// Setter records who gave a card one of its settings. A schedule over cards has no event
// of a person, so it takes its cause from here (W15, outsiders).
type Setter struct {
	Setting Setting `json:"setting"`
	// Account is zero if nobody's access is in question.
	Account Account `json:"account,omitempty,omitzero"`
}

// TrackSetters updates Setters. Each write of a card must call it, with the finished event or nil. A card that no
// possible outsider has written or changed records nothing.
func (c *Card) TrackSetters(e *BoardEvent) {
	c.noteFormerSetters(e)
	concernsOutsider := len(c.Setters) > 0 || !c.Author.IsZero() || (e != nil && !e.Account.IsZero())
	if !concernsOutsider {
		return
	}
	current := c.Snapshot().settings()
	c.Setters = slices.DeleteFunc(slices.Clone(c.Setters), func(s Setter) bool {
		if removed, isRemoval := s.Setting.Removed(); isRemoval {
			return slices.Contains(current, removed)
		}
		return !slices.Contains(current, s.Setting)
	})
	if e == nil || e.Before == nil || e.Kind == KindImported {
		return // the card's author counts
	}
	if e.IsUndo() && e.ProjectedSeq == 0 {
		return // the undo has restored the setters
	}
	account := e.Account
	if !account.IsZero() && (e.Action != nil || e.ByRun != "") {
		account.ChoosesColumn = true // through the trigger that they fired
	}
	before := e.Before.settings()
	if !account.IsZero() {
		c.trackRemovals(before, current, account)
	}
	for _, setting := range current {
		if !slices.Contains(before, setting) {
			c.Setters = slices.DeleteFunc(c.Setters, func(s Setter) bool { return s.Setting == setting })
			c.Setters = append(c.Setters, Setter{Setting: setting, Account: account})
		}
	}
}

// removalsMax bounds the removals in a card's Setters. The oldest give way.
const removalsMax = 50

// The Fields of the Settings that stand for the absence of a column, a label or an assignee.
const (
	leftColumn      = "left_column"
	removedLabel    = "removed_label"
	removedAssignee = "removed_assignee"
)

// Removed returns the setting whose absence s stands for. A trigger can require that too, as with labels_none.
func (s Setting) Removed() (removed Setting, isRemoval bool) {
	switch s.Field {
	case leftColumn:
		return Setting{Column: s.Value}, true
	case removedLabel:
		return Setting{Label: s.Value}, true
	case removedAssignee:
		return Setting{Assignee: s.Value}, true
	}
	return Setting{}, false
}

// trackRemovals records who has taken settings from the card.
func (c *Card) trackRemovals(before, current []Setting, account Account) {
	for _, s := range before {
		var removal Setting
		switch {
		case s.Field != "" || slices.Contains(current, s):
			continue
		case s.Column != "":
			removal = Setting{Field: leftColumn, Value: s.Column}
		case s.Label != "":
			removal = Setting{Field: removedLabel, Value: s.Label}
		default:
			removal = Setting{Field: removedAssignee, Value: s.Assignee}
		}
		c.Setters = append(c.Setters, Setter{Setting: removal, Account: account})
	}
	isRemoval := func(s Setter) bool {
		_, is := s.Setting.Removed()
		return is
	}
	for len(c.Setters) > len(current)+removalsMax && slices.ContainsFunc(c.Setters, isRemoval) {
		oldest := slices.IndexFunc(c.Setters, isRemoval)
		c.Setters = slices.Delete(c.Setters, oldest, oldest+1)
	}
}

// SetterOf returns who set the latest of the card's required settings. If that is unknown, or none is required, it
// returns the card's author.
func (c *Card) SetterOf(required func(Setting) bool) Account {
	for _, s := range slices.Backward(c.Setters) {
		if required(s.Setting) {
			return s.Account
		}
	}
	// Earlier versions have recorded only trusted people's settings.
	for _, a := range c.Approvals {
		if slices.Contains(c.Snapshot().settings(), a.For) && required(a.For) {
			return Account{}
		}
	}
	return c.Author
}

func (s *Snapshot) settings() []Setting {
	all := []Setting{{Column: s.ColumnID}}
	for _, label := range s.Labels {
		all = append(all, Setting{Label: Fold(label)})
	}
	for _, who := range s.Assignees {
		all = append(all, Setting{Assignee: Fold(who)})
	}
	for _, field := range PlanningFields() {
		if value := *s.Planning.Field(field); value != "" {
			all = append(all, Setting{Field: field, Value: value})
		}
	}
	return all
}
