package mirror

import (
	"cmp"
	"strings"

	"github.com/triggerd/triggerd/internal/text/format1"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// adoptFormerFacts moves the facts of a migrated card to their real keys, as far as the delivery tells
// those. Otherwise its labels would look new, and a consumed one would come back and launch again.
func (g *merge) adoptFormerFacts() {
	facts := g.card.Upstream.Facts
	if unknown, ok := facts[format1.FactUnknownState]; ok {
		state, known := g.snapshotFields()[fieldState]
		if c, ok := g.actionFields()[fieldState]; ok {
			state = c.from
			known = true
		}
		if _, written := facts[fieldState]; known && !written {
			facts[fieldState] = tracker.Fact{Value: state, At: unknown.At}
		}
		if known {
			delete(facts, format1.FactUnknownState)
		}
	}
	for formerKey, f := range facts {
		if !strings.HasPrefix(formerKey, format1.FactLabel) && !strings.HasPrefix(formerKey, format1.FactAssignee) {
			continue
		}
		if key := g.listedKey(isLabel(formerKey), f.Value); key != "" {
			if _, written := facts[key]; !written {
				facts[key] = f
			}
			delete(facts, formerKey)
		}
	}
}

// listedKey returns the key of the label or assignee with a name; "" if the delivery does not mention it.
func (g *merge) listedKey(label bool, name string) string {
	fields := g.snapshotFields()
	for key, c := range g.actionFields() {
		fields[key] = cmp.Or(c.to, c.from)
	}
	for key, value := range fields {
		if isListed(key) && isLabel(key) == label && tracker.Fold(value) == tracker.Fold(name) {
			return key
		}
	}
	return ""
}
