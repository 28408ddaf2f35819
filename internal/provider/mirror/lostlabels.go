package mirror

import (
	"github.com/triggerd/triggerd/pkg/tracker"
)

// LostLabels returns the labels that a merge takes from a card, each with its new name if it was renamed.
func LostLabels(was, next *tracker.Card) map[string]string {
	lost := make(map[string]string)
	for key, f := range was.Upstream.Facts {
		if isLabel(key) && was.HasLabel(f.Value) && !next.HasLabel(f.Value) {
			lost[f.Value] = next.Upstream.Facts[key].Value
		}
	}
	return lost
}
