package editor

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/pkg/tracker"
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

// chooseStart applies an entry of the menu "What happens".
func (d *Draft) chooseStart(value string) {
	d.Event = value
	for _, s := range shortcuts {
		if s.value != value {
			continue
		}
		d.Event = s.start
		if s.start == eventSweep {
			d.Days = everyDay
		}
		if !slices.ContainsFunc(d.Phrases, func(p phrase) bool { return p.ID == s.phrase && !p.Not }) {
			d.Phrases = append(d.Phrases, phrase{ID: s.phrase})
		}
	}
}

// completedNames are the folded names of a label with which an application marks finished work in any column.
var completedNames = []string{"completed", "complete", "done"}

// skipCompleted adds a line that excludes such a label, if the board has one. A completed card is not overdue.
func (b *Builder) skipCompleted() {
	if b.board() == "" {
		return
	}
	d, directory := &b.Draft, b.Directory(b.board(), LabelList)
	named := b.resolve(LabelList, d.entries(slices.Concat(d.If.LabelsAll, d.If.LabelsAny, d.If.LabelsNone)))
	for _, o := range directory.Options() {
		name := directory.name(o.Value)
		if _, withinGroup, grouped := strings.Cut(name, ": "); grouped {
			name = withinGroup
		}
		if slices.Contains(completedNames, tracker.Fold(name)) && !tracker.ContainsFold(named, o.Value) {
			d.If.LabelsNone = append(filled(d.If.LabelsNone), o.Text)
		}
	}
}
