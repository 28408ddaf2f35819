package tracker

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"time"
)

// Limits of declared boards. Retired boards and columns count toward none of them.
const (
	DeclaredBoardsMax = 1000 // per tenant
	BoardPeopleMax    = 5000
	BoardLabelsMax    = 1000
)

// Both stand for a card's key in Declaration.CardURL. Migration tools such as Flyway would replace the second one.
const (
	cardKeyPlaceholder = "{key}"
	cardKeyVariable    = "${card.key}"
)

// Declaration is what a board keeps of its application's latest BoardChange (ADR 55). The board's Columns are those of
// that change. Every other column id is retired, whether or not the board has ever had the column.
type Declaration struct {
	Version int64 `json:"version"`
	// Digest tells a repeat from other content with the same version.
	Digest  string `json:"digest"`
	Title   string `json:"title,omitempty"`
	CardURL string `json:"card_url,omitempty"`
	// Retired is set while the application has deleted the board, which then has no Columns.
	Retired bool `json:"retired,omitempty"`
	// SwitchedAt is when the board was last retired or brought back; zero if neither has happened.
	SwitchedAt time.Time `json:"switched_at,omitempty,omitzero"`
	// TimersPending is set until the timers of the board's cards have followed that switch.
	TimersPending bool `json:"timers_pending,omitempty"`
	// FormerColumns has the latest removed columns, oldest first, for their names and Terminal.
	FormerColumns []Column `json:"former_columns,omitempty"`
	// LabelGroups has the ids of each group's labels.
	LabelGroups [][]string `json:"label_groups,omitempty"`
	// TerminalLabels has the ids of the labels that finish a card.
	TerminalLabels []string `json:"terminal_labels,omitempty"`
	// PendingLabels has the labels that have entered or left TerminalLabels, until the timers of their cards have followed.
	PendingLabels []string `json:"pending_labels,omitempty"`
	// OneAssignee is set if the board's people are one group, so that assigning a person replaces the former one.
	OneAssignee bool `json:"one_assignee,omitempty"`
	// TimeZone is the exact IANA name of BoardChange.TimeZone. If that names no zone, UnknownTimeZone has its text instead.
	TimeZone        string `json:"time_zone,omitempty"`
	UnknownTimeZone string `json:"unknown_time_zone,omitempty"`
	// People and Labels are stored beside the board, because a change of a card doesn't need them.
	People ListRef `json:"people,omitempty,omitzero"`
	Labels ListRef `json:"labels,omitempty,omitzero"`
}

// ListRef names a stored list of a declared board. It is zero for an absent list, which restricts nothing.
type ListRef struct {
	ID string `json:"id"`
	// Digest is equal for lists with equal entries, also of different boards.
	Digest string `json:"digest"`
}

// IsDeclared reports whether an application owns the board. b may be nil, as in all methods of this file.
func (b *Board) IsDeclared() bool { return b != nil && b.Declared != nil }

// IsRetired reports whether the board's application has deleted the board.
func (b *Board) IsRetired() bool { return b.IsDeclared() && b.Declared.Retired }

// Title returns what people call the board: its title, or else its name.
func (b *Board) Title() string {
	switch {
	case b == nil:
		return ""
	case b.IsDeclared():
		return cmp.Or(b.Declared.Title, b.Name())
	}
	return cmp.Or(b.OwnTitle, b.Name())
}

// AnyColumn is Column that also finds a retired column, as long as the board remembers that column.
func (b *Board) AnyColumn(id string) *Column {
	if b == nil {
		return nil
	}
	if column := b.Column(id); column != nil || !b.IsDeclared() {
		return column
	}
	former := b.Declared.FormerColumns
	if i := slices.IndexFunc(former, func(c Column) bool { return c.ID == id }); i >= 0 {
		return &former[i]
	}
	return nil
}

// IsTerminal reports whether the cards in a column are finished. They stay so if the column is retired.
func (b *Board) IsTerminal(columnID string) bool {
	column := b.AnyColumn(columnID)
	return column != nil && column.Terminal
}

// TerminalLabels returns those of a card's labels that finish it.
func (b *Board) TerminalLabels(labels []string) (terminal []string) {
	if !b.IsDeclared() {
		return nil
	}
	for _, label := range b.Declared.TerminalLabels {
		if ContainsFold(labels, label) {
			terminal = append(terminal, label)
		}
	}
	return terminal
}

// IsFinished reports whether a card in a column and with some labels is finished.
func (b *Board) IsFinished(columnID string, labels []string) bool {
	return b.IsTerminal(columnID) || len(b.TerminalLabels(labels)) > 0
}

// MayFinish reports whether the event can have finished its card: it moves the card, or labels a keyed one.
func (e *BoardEvent) MayFinish() bool {
	mayBeTerminal := e.Before != nil && e.After != nil && e.After.AppKey != ""
	return e.Moved() || (mayBeTerminal && len(without(e.After.Labels, e.Before.Labels)) > 0)
}

// GroupOf returns the labels of a label's group, including that label; nil if the label has no group.
func (b *Board) GroupOf(label string) []string {
	if !b.IsDeclared() {
		return nil
	}
	for _, group := range b.Declared.LabelGroups {
		if ContainsFold(group, label) {
			return group
		}
	}
	return nil
}

// WithGroups returns an edit that also removes the other labels of each added label's group. If the edit adds several
// labels of one group, the last one stays.
func (b *Board) WithGroups(edit Edit) Edit {
	for _, label := range slices.Backward(edit.AddLabels) {
		group := b.GroupOf(label)
		if group == nil || !ContainsFold(edit.AddLabels, label) { // a later label has replaced it
			continue
		}
		others := slices.DeleteFunc(slices.Clone(group), InFold([]string{label}))
		edit.AddLabels = slices.DeleteFunc(slices.Clone(edit.AddLabels), InFold(others))
		edit.RemoveLabels = UniqueFold(slices.Concat(edit.RemoveLabels, others))
	}
	return edit
}

// HasOneAssignee reports whether the board's application allows only one assignee for each card.
func (b *Board) HasOneAssignee() bool { return b.IsDeclared() && b.Declared.OneAssignee }

// WithOneAssignee returns an edit whose assignment also unassigns the card's other assignees, if the board has one
// assignee for each card. If the edit assigns several people, the last one stays.
func (b *Board) WithOneAssignee(edit Edit, card *Card) Edit {
	if !b.HasOneAssignee() || len(edit.Assign) == 0 {
		return edit
	}
	last := edit.Assign[len(edit.Assign)-1]
	others := slices.DeleteFunc(slices.Clone(card.Assignees), func(have string) bool { return foldPerson(have) == foldPerson(last) })
	edit.Assign = []string{last}
	edit.Unassign = addVerbatim(slices.Clone(edit.Unassign), others, foldPerson)
	return edit
}

// CardURL returns the address of a keyed card in its application: its own, or else the board's card_url. It returns ""
// if there is neither, or if the card has no key.
func (b *Board) CardURL(card *Card) string {
	if card.AppKey == "" {
		return ""
	}
	template := card.AppURL
	if template == "" && b.IsDeclared() {
		template = b.Declared.CardURL
	}
	escaped := strings.ReplaceAll(url.QueryEscape(card.AppKey), "+", "%20") // valid in a path, a query and a fragment
	return withKey(template, escaped)
}

// withKey replaces the placeholders of a card's address with an escaped key, which has no braces.
func withKey(template, key string) string {
	return strings.ReplaceAll(strings.ReplaceAll(template, cardKeyVariable, key), cardKeyPlaceholder, key)
}
