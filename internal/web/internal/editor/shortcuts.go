package editor

import (
	"slices"

	"github.com/triggerd/triggerd/internal/rule/phrasebook"
)

// shortcuts are entries of the menu "What happens" that choose a start together with a phrase. People look for these
// rules there, and the menu "and…" has their phrases only after the right start.
var shortcuts = []struct {
	value, words, start string
	phrase              phrasebook.ID
}{
	{"undescribed", "a card is created without a description", "created", phrasebook.EmptyBody},
	{"due-changed", "a card’s due date changes", eventEdited, phrasebook.DueChanged},
	{"overdue", "a card is overdue", eventSweep, phrasebook.Overdue},
}

// shortcutsTo returns the entries that follow a start in the menu.
func (b *Builder) shortcutsTo(start string) (menu []Option) {
	for _, s := range shortcuts {
		if s.start == start {
			menu = append(menu, Option{s.value, b.withNoun(s.words)})
		}
	}
	return menu
}

// takenShortcut is what a shortcut has changed in the draft. Another entry of the menu takes that back, because the
// arrow keys choose each entry that they pass.
type takenShortcut struct {
	Value string `json:"value"`
	// Added is the phrase, unless the draft had it before.
	Added phrasebook.ID `json:"added"`
	// Days are the schedule's former ones.
	Days string `json:"days"`
}

// startChoice returns the chosen entry of the menu "What happens".
func (b *Builder) startChoice() string {
	for _, s := range shortcuts {
		if s.value == b.Draft.Shortcut.Value && s.start == b.Event && b.hasPhrase(s.phrase, false) {
			return s.value
		}
	}
	return b.Event
}

// shortcutSays reports whether the chosen entry has added a phrase, which then has no line. A schedule keeps the
// line, which says what it checks each time.
func (b *Builder) shortcutSays(p phrase) bool {
	isAdded := p.ID == b.Draft.Shortcut.Added && !p.Not
	return isAdded && b.startChoice() != b.Event && b.Event != eventSweep
}

// chooseStart applies an entry of that menu.
func (d *Draft) chooseStart(value string) {
	d.leaveShortcut()
	d.Event = value
	for _, s := range shortcuts {
		if s.value != value {
			continue
		}
		d.Event = s.start
		d.Shortcut.Value = value
		if s.start == eventSweep {
			d.Shortcut.Days = d.Days
			d.Days = everyDay
		}
		if !slices.ContainsFunc(d.Phrases, func(p phrase) bool { return p.ID == s.phrase && !p.Not }) {
			d.Shortcut.Added = s.phrase
			d.Phrases = append(d.Phrases, phrase{ID: s.phrase})
		}
	}
}

func (d *Draft) leaveShortcut() {
	taken := d.Shortcut
	d.Shortcut = takenShortcut{}
	d.Phrases = slices.DeleteFunc(slices.Clone(d.Phrases), func(p phrase) bool { return p.ID == taken.Added && !p.Not })
	if taken.Days != "" && d.Days == everyDay {
		d.Days = taken.Days
	}
}
