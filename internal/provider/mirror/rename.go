package mirror

import (
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// beginRenames notes the new names of labels and assignees in the mirror. On the card they get temporary names until
// finishRenames, because one snapshot can give a label the name of another that was renamed or deleted.
func (g *merge) beginRenames(fields map[string]string, own map[string]change) {
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		f, name := g.fact(key), fields[key]
		_, byAction := own[key]
		hasNewName := f.Value != "" && name != "" && f.Value != name
		if !isListed(key) || byAction || !hasNewName || g.snapshotTime(key).Before(g.seen(key)) {
			continue
		}
		g.rename(key, f.Value, temporaryName(key))
		f.FormerName = f.Value
		f.Value = name
		g.card.Upstream.Facts[key] = f
		g.renamed = append(g.renamed, key)
	}
}

func (g *merge) finishRenames() {
	for _, key := range g.renamed {
		g.rename(key, temporaryName(key), g.fact(key).Value)
	}
}

func temporaryName(key string) string { return "renaming-" + digest(key) }

// rename renames a label or an assignee on the card, and also in the state before the event, because that is no change.
func (g *merge) rename(key, from, to string) {
	if g.hasValue(g.card, key, from) {
		keepSetter(g.card, settingOf(key, from), settingOf(key, to))
	}
	for _, c := range []*tracker.Card{g.card, g.before} {
		if isLabel(key) {
			c.RenameLabel(from, to)
		} else if c.HasAssignee(from) {
			c.RemoveAssignees([]string{from})
			c.AddAssignees([]string{to})
		}
	}
}

func settingOf(key, name string) tracker.Setting {
	if isLabel(key) {
		return tracker.Setting{Label: tracker.Fold(name)}
	}
	return tracker.Setting{Assignee: tracker.Fold(name)}
}

// keepSetter moves the setter and the approval of a renamed value to its new name (W15, outsiders).
func keepSetter(card *tracker.Card, from, to tracker.Setting) {
	card.Setters = slices.DeleteFunc(card.Setters, func(s tracker.Setter) bool { return s.Setting == to })
	for i := range card.Setters {
		if card.Setters[i].Setting == from {
			card.Setters[i].Setting = to
		}
	}
	card.Approvals = slices.DeleteFunc(card.Approvals, func(a tracker.Approval) bool { return a.For == to })
	for i := range card.Approvals {
		if card.Approvals[i].For == from {
			card.Approvals[i].For = to
		}
	}
}

// NamesOf returns the name of a write's label or assignee, and its former name if it was renamed.
func NamesOf(card *tracker.Card, w provider.Write) []string {
	names := []string{w.Value}
	for key, f := range card.Upstream.Facts {
		if strings.HasPrefix(key, w.Field+"/") && f.Value == w.Value && f.FormerName != "" {
			names = append(names, f.FormerName)
		}
	}
	return names
}

// LabelNames returns the current and former names of the labels in a card's mirror.
func LabelNames(card *tracker.Card) (names []string) {
	for key, f := range card.Upstream.Facts {
		if isLabel(key) {
			names = append(names, f.Value, f.FormerName)
		}
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}
