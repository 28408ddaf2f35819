package web

import (
	"net/url"
	"slices"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Rights returns the rights that the bot's form offers.
func (f *botForm) Rights() []trigger.Right { return trigger.Rights() }

// readRights sets the bot's `may` from its form. The default stays implicit.
func readRights(form url.Values, b *trigger.BotSpec) {
	field := "may-" + string(b.Kind)
	if !form.Has(field) {
		return
	}
	var chosen []trigger.Right
	changed := false
	for _, right := range trigger.Rights() {
		checked := slices.Contains(form[field], string(right))
		changed = changed || checked != b.Allows(right)
		if checked {
			chosen = append(chosen, right)
		}
	}
	if changed && chosen == nil {
		b.May = []trigger.Right{trigger.RightNone}
	} else if changed {
		b.May = chosen
	}
}

// Allowed reports whether the form checks a right for a kind of bot. Other kinds than the bot's show their default.
func (f *botForm) Allowed(kind string, right trigger.Right) bool {
	if trigger.BotKind(kind) == f.KindOf() {
		return f.Allows(right)
	}
	return (&trigger.BotSpec{Kind: trigger.BotKind(kind)}).Allows(right)
}
