package editor

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// stepTurns is the step that assigns one of several people. It is an entry of do.assign, but has a line of its own.
const stepTurns = "turns"

// turns has the people of that step.
type turns struct {
	Typed string `json:"typed"`
	// Written is the entry as the trigger was opened, and Index its place in do.assign.
	Written string `json:"written"`
	Index   int    `json:"index"`
}

// openTurns moves the entry from the draft's action to its own line, and reports whether there is one.
func (d *Draft) openTurns() bool {
	for i, entry := range d.Do.Assign {
		if people := phrasebook.ReadTurns(entry); people != nil {
			d.Turns = turns{Typed: strings.Join(people, ", "), Written: entry, Index: i}
			d.keepWhole(people)
			d.Do = d.Do.Clone()
			d.Do.Assign = append([]string(nil), slices.Delete(d.Do.Assign, i, i+1)...)
			return true
		}
	}
	return false
}

// applyTurns adds the entry to Spec.
func (b *Builder) applyTurns() {
	d := &b.Draft
	people := b.resolve(PeopleList, splitValues(phrasebook.Clean(d.Turns.Typed), d.Whole))
	if !d.acts() || !b.hasStep(stepTurns) || len(people) == 0 {
		return
	}
	entry := d.Turns.Written
	if !slices.Equal(people, phrasebook.ReadTurns(entry)) {
		entry = phrasebook.Turns(tracker.ParsePeople(people))
	}
	do := b.Spec.Do
	do.Assign = slices.Insert(do.Assign, max(0, min(d.Turns.Index, len(do.Assign))), entry)
}

func (b *Builder) turnsControl() Control {
	return Control{Name: "do." + stepTurns, Label: "Spread among", Value: b.Draft.Turns.Typed, List: "people", Wrong: b.Wrong["do."+stepTurns]}
}
