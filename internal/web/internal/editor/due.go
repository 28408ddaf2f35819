package editor

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// stepPostpone is the step that moves a due date. It is an expression in do.due, but has a line of its own.
const stepPostpone = "postpone"

// codeBadDue marks the fault of a due date, whose message is a whole sentence.
const codeBadDue = "bad-due"

// openPostpone moves the expression from the draft's action to its own line, and reports whether there is one.
func (d *Draft) openPostpone() bool {
	days, ok := phrasebook.ReadPostponed(d.Do.Due)
	if ok {
		d.Postpone = wording.Plural(days, "day")
		d.Do = d.Do.Clone()
		d.Do.Due = ""
	}
	return ok
}

// postponeDays returns 0 unless the line has a valid number of days.
func (d *Draft) postponeDays() int {
	days, _ := phrasebook.ParseDays(strings.TrimPrefix(strings.TrimSpace(d.Postpone), "+")) // dueFaults reports it
	return days
}

// applyPostpone adds the expression to Spec.
func (b *Builder) applyPostpone() {
	if days := b.Draft.postponeDays(); b.isChosen(stepPostpone) && days > 0 && b.Spec.Do.Due == "" {
		b.Spec.Do.Due = phrasebook.Postponed(days)
	}
}

func (b *Builder) postponeControl() Control {
	c := Control{Name: "do." + stepPostpone, Label: "Postpone by", Value: b.Draft.Postpone, Wrong: b.Wrong["do."+stepPostpone]}
	if c.Value != "" {
		c.After = daysAfter(c.Value)
	}
	return c
}

// namedDue is a due date in one of a trigger's actions.
type namedDue struct{ field, text string }

func duesIn(s *trigger.SubscriptionSpec) (dues []namedDue) {
	for path, a := range s.Actions() {
		for field, text := range a.Texts() {
			if strings.HasSuffix(field, "due") {
				dues = append(dues, namedDue{path + "." + field, *text})
			}
		}
	}
	return dues
}

// countsDays reports whether one of the trigger's due dates depends on its time zone.
func (b *Builder) countsDays() bool {
	return slices.ContainsFunc(duesIn(&b.Spec), func(due namedDue) bool {
		_, postpones := phrasebook.ReadPostponed(due.text)
		return !postpones
	})
}

// dueFaults returns what is wrong with due dates, apart from what the API rejects. It only warns of expressions.
func (b *Builder) dueFaults() (wrong []client.Field) {
	add := func(field, message string) {
		wrong = append(wrong, client.Field{Field: field, Code: codeBadDue, Message: message})
	}
	d := &b.Draft
	switch {
	case !b.isChosen(stepPostpone), strings.TrimSpace(d.Postpone) == "":
	case d.postponeDays() == 0:
		add("do."+stepPostpone, "Postpone the due date by whole days or weeks, such as 7 days.")
	case b.hasStep("due") && editable(d.Do).Due != "":
		add("do."+stepPostpone, "A trigger can set the due date or postpone it. Empty one of the two.")
	}
	for _, due := range duesIn(&b.Spec) {
		isKept := !b.IsNew && slices.Contains(d.Stored, due.text)
		if match.HasExpression(due.text) && !phrasebook.CanBeDue(due.text) && !isKept {
			add(due.field, "This due date can never be a date. Enter a date, or a time ahead such as 3d. To count from the card’s own date, choose “postpone the due date by”.")
		}
	}
	return wrong
}
