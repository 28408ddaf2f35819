package editor

import (
	"slices"

	"github.com/triggerd/triggerd/internal/rule/phrasebook"
)

// stepClear is the step that removes all labels outside groups. It is an entry of do.remove_labels, but has a line of
// its own.
const stepClear = "clear_labels"

// openClear moves the entry from the draft's action to its own line, and reports whether there is one.
func (d *Draft) openClear() bool {
	labels := d.Do.RemoveLabels
	if len(labels) == 0 || labels[len(labels)-1] != phrasebook.UngroupedLabels { // applyClear could not restore another order
		return false
	}
	d.Do = d.Do.Clone()
	d.Do.RemoveLabels = append([]string(nil), labels[:len(labels)-1]...)
	return true
}

// applyClear adds the entry to Spec.
func (b *Builder) applyClear() {
	if b.isChosen(stepClear) {
		b.Spec.Do.RemoveLabels = slices.Concat(b.Spec.Do.RemoveLabels, []string{phrasebook.UngroupedLabels})
	}
}
