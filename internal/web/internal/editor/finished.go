package editor

import (
	"slices"

	"github.com/triggerd/triggerd/internal/manage/lint"
	"github.com/triggerd/triggerd/internal/rule/phrasebook"
)

// suggestOpen gives a new trigger the line "it is open" for as long as the trigger would move finished cards without
// it. Once the visitor has removed or changed the line, it does not return.
func (b *Builder) suggestOpen() {
	d := &b.Draft
	if !b.IsNew || d.CopyOf != "" {
		return
	}
	open := phrase{ID: phrasebook.Finished, Not: true}
	place := len(d.Phrases)
	if d.OpenSuggested {
		if place = slices.Index(d.Phrases, open); place < 0 {
			return
		}
		d.Phrases = slices.Delete(slices.Clone(d.Phrases), place, place+1)
		b.apply()
	}
	d.OpenSuggested = b.allows(open.row()) && lint.MovesFinished(b.planner(), &b.Spec)
	if d.OpenSuggested {
		d.Phrases = slices.Insert(d.Phrases, place, open)
		b.apply()
	}
}
