package lint

import (
	"strings"

	"github.com/triggerd/triggerd/internal/text/exprsource"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// wholeLists has the expression for all of a card's entries, by the field of an action.
var wholeLists = map[string]string{
	"add_labels": "card.labels", "remove_labels": "card.labels", "create.labels": "card.labels",
	"assign": "card.assignees", "unassign": "card.assignees", "create.assignees": "card.assignees",
}

// warnOfWildcards warns of entries in an action's lists that look like patterns, and are taken literally.
func warnOfWildcards(w *warnings, s *trigger.Subscription) {
	for path, action := range s.Actions() {
		for field, text := range action.Texts() {
			name, _, _ := strings.Cut(field, "[")
			list := wholeLists[name]
			prefix, starred := strings.CutSuffix(strings.TrimSpace(*text), "*")
			switch {
			case list == "" || !starred:
			case prefix == "":
				w.addFor(s, path+"."+field, `"*" is no wildcard`, `"*" is no wildcard: for all that the card has, write "${%s}"`, list)
				w.offer("Use all that the card has", setText(path+"."+field, "${"+list+"}"))
			case name == "remove_labels":
				w.addFor(s, path+"."+field, `"*" is no wildcard`, `"*" is no wildcard: for all labels that begin so, write ${card.labels.filter(l, l.startsWith(%q))}`, prefix)
				w.offer("Remove the labels that start with “"+prefix+"”", setText(path+"."+field, "${card.labels.filter(l, l.startsWith("+exprsource.Quote(prefix)+"))}"))
			}
		}
	}
}
