package lint

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/listed"
	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// warnOfDues warns of a due date whose expressions can't make it a date. Saving rejects any other that is none.
func warnOfDues(w *warnings, s *trigger.Subscription) {
	for path, action := range s.Actions() {
		for field, text := range action.Texts() {
			if !strings.HasSuffix(field, "due") || !match.HasExpression(*text) || phrasebook.CanBeDue(*text) {
				continue
			}
			span, adds := strings.CutPrefix(strings.ReplaceAll(*text, " ", ""), "${card.due}+")
			if days, err := phrasebook.ParseDays(span); adds && err == nil && days > 0 {
				w.add(path+"."+field, "can never be a date, because days can't be added with a plus sign: postpone the due date instead, as the recipe for a repeating card does")
				w.offer("Postpone the due date", setText(path+"."+field, phrasebook.Postponed(days)))
			} else {
				w.add(path+"."+field, "can never be a date, so the action would fail: give a date, or a time ahead such as 3d")
			}
		}
	}
}

// warnOfLabelTexts warns of labels that are computed or matched as texts, on a board that declares its labels.
func (r *Tenant) warnOfLabelTexts(w *warnings, s *trigger.Subscription) {
	declaresLabels := func() bool {
		return r.Lists != nil && slices.Contains([]listed.Restriction{listed.Somewhere, listed.Everywhere}, r.Lists.Restriction(s.On.BoardID, listed.Label))
	}
	for path, action := range s.Actions() {
		for field, text := range action.Texts() {
			if strings.HasPrefix(field, "add_labels") && slices.ContainsFunc(exprtext.All(*text), phrasebook.IsFreeText) && declaresLabels() {
				w.add(path+"."+field, "a trigger can't create labels on this board, so it skips a label that is made from a date or a text: choose one of the board's labels")
			}
		}
	}
	testsPrefix := func(t phrasebook.Term) bool { return t.ID == phrasebook.LabelPrefix }
	if slices.ContainsFunc(phrasebook.Read(s.When, phrasebook.Everything).Terms, testsPrefix) && declaresLabels() {
		w.add("when", "on this board, the start of a label is compared with the application's id for it, and not with its name: choose the labels instead")
	}
}
