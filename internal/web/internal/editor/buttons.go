package editor

import (
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/manage/lint"
	"github.com/triggerd/triggerd/internal/rule/chain"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// The values of the form's field "press". Its buttons change the draft, and save nothing.
const (
	pressRemove   = "remove." // followed by the index of a phrase
	pressRepair   = "repair." // followed by a warning
	pressSweep    = "sweep"
	pressAnyLabel = "any-label"
)

// Advice is a text with an optional button.
type Advice struct {
	Text   string
	Button *Option
	// Section is the manual's section for a warning.
	Section string
}

// Suggestions returns the notes below the sentence, with the changes that they offer.
func (b *Builder) Suggestions() (out []Advice) {
	if b.narrowedBy != "" {
		out = append(out, b.narrowedAdvice())
	}
	if b.isChosen(stepPostpone) {
		out = append(out, Advice{Text: "A card without a due date stays without one."})
	}
	if b.isChosen(stepClear) && b.Has().DeclaredBoards {
		out = append(out, Advice{Text: "Labels in a group, such as a priority, stay on the card."})
	}
	if slices.ContainsFunc(b.phrases(), func(p phrase) bool { return b.needsSweep(p.row()) }) {
		const text = "Time passes without a change of the card, so this condition needs a schedule. The trigger then acts each day on every card that matches."
		out = append(out, Advice{Text: text, Button: &Option{pressSweep, "Check the cards every day"}})
	}
	if b.listsRequiredLabels() {
		out = append(out, Advice{Text: "The card needs all of these labels.", Button: &Option{pressAnyLabel, "One of them is enough"}})
	}
	if b.Draft.acts() && b.hasStep(stepTurns) {
		out = append(out, Advice{Text: "The card’s number decides who gets it. Shares even out over time, but one person can get several cards in a row."})
	}
	return out
}

// listsRequiredLabels reports whether the only input for a required label has several, which may be meant as alternatives.
func (b *Builder) listsRequiredLabels() bool {
	return len(filled(b.Draft.If.LabelsAll)) == 1 && len(b.Spec.If.LabelsAll) > 1 && len(b.Spec.If.LabelsAny) == 0
}

// press applies a button.
func (b *Builder) press(value string) {
	d := &b.Draft
	index, removes := strings.CutPrefix(value, pressRemove)
	warning, repairs := strings.CutPrefix(value, pressRepair)
	switch i, err := strconv.Atoi(index); {
	case removes && err == nil && i >= 0 && i < len(d.Phrases):
		d.Phrases = slices.Delete(slices.Clone(d.Phrases), i, i+1)
	case repairs:
		b.repair(warning)
	case value == pressSweep:
		d.Event = eventSweep
		d.Days = everyDay
	case strings.HasPrefix(value, pressDrop):
		b.drop(strings.TrimPrefix(value, pressDrop))
	case value == pressAnyLabel && b.listsRequiredLabels():
		d.If.LabelsAny = b.Spec.If.LabelsAll
		d.If.LabelsAll = nil
	}
}

// repair continues with the trigger that lacks a warning. Nothing happens if another edit has ended the warning, or if
// the trigger leaves out something that the form has.
func (b *Builder) repair(warning string) {
	repairs := b.repairs()
	i := slices.IndexFunc(repairs, func(r lint.Repair) bool { return r.String() == warning })
	if i < 0 || len(b.faults()) > 0 {
		return
	}
	old := b.Draft
	b.Draft = DraftFrom(repairs[i].Apply(&b.Spec))
	b.Draft.Outsiders = old.Outsiders // the spec may have the suggestion
	b.Draft.CopyOf = old.CopyOf
	b.Draft.OpenSuggested = old.OpenSuggested
	b.Draft.BoardOffered = old.BoardOffered
	b.Draft.Stored = old.Stored
}

func (b *Builder) repairs() []lint.Repair {
	tenant := lint.Tenant{
		Names:  b.Names,
		Boards: b.boardsByName(), Bots: make(map[string]*trigger.Bot), Triggers: b.subscriptions, Chains: &chain.Finder{}, Planner: b.planner(),
		Hooks: func() (map[string]*trigger.Hook, bool) { return nil, false }, // no warning about a connection has a repair
	}
	for i := range b.Bots {
		tenant.Bots[b.Bots[i].Name] = &trigger.Bot{ID: b.Bots[i].Name, BotSpec: b.Bots[i].BotSpec}
	}
	return tenant.Repairs(&trigger.Subscription{ID: b.SavedAs, ByMember: b.ByMember, SubscriptionSpec: b.Spec})
}

// Advise returns the warnings of the trigger as sentences, each with its repair if it has one.
func (b *Builder) Advise(warnings []match.Warning) (out []Advice) {
	if len(warnings) == 0 {
		return nil
	}
	repairs := b.repairs()
	for _, w := range warnings {
		advice := warningAdvice(w)
		if i := slices.IndexFunc(repairs, func(r lint.Repair) bool { return r.Warning == w }); i >= 0 {
			advice.Button = &Option{pressRepair + w.String(), repairs[i].Label}
		}
		if !slices.ContainsFunc(out, func(other Advice) bool { return other.Text == advice.Text }) {
			out = append(out, advice)
		}
	}
	return out
}
