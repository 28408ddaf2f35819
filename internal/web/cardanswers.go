package web

import (
	"cmp"
	"slices"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// status returns the badge of the answer.
func (q *whyNot) status() wording.Status {
	switch {
	case q.x.Wait != "":
		return wording.NewWait(wording.WaitCode(q.x.Wait)).For(&trigger.Effect{ForMember: q.isMember()}).Status
	case q.x.Row != nil:
		return wording.Of(q.effect().Row()).Status
	}
	return wording.Unfired(string(q.x.Answer)).Status
}

// words returns the short form of the answer. Some answers are shown with links, times or names.
func (q *whyNot) words() phrase {
	if q.x.Row != nil && q.effect().Row().AwaitsBase() {
		return phrase{"it continues when the base branch is fixed"}
	}
	if q.x.Row != nil && q.effect().Row().Deferred() {
		return phrase{"it resumes at ", at(q.effect().NotBefore)}
	}
	switch q.x.Answer {
	case ops.AnswerFired, ops.AnswerRunning:
		// The row of a timer is created when its wait begins.
		return phrase{"started at ", at(cmp.Or(q.effect().Row().AcceptedAt(), q.x.Row.UpdatedAt))}
	case ops.AnswerActor:
		if len(q.s.On.Actors) > 0 {
			return phrase{"only ", join(people(q.names().On(q.s.On.BoardID).People(q.s.On.Actors)), "or"), " can fire it"}
		}
	case ops.AnswerHeldByPause:
		if q.s.Paused {
			return phrase{q.who(q.s.PausedBy) + " paused the trigger" + wording.Colon(q.s.PausedWhy)}
		}
	case ops.AnswerOneShotSpent:
		if q.x.Taker != nil {
			return phrase{q.d.titles.of(q.x.Taker.Subscription) + " consumed the label first"}
		}
	}
	return timed(q.plain().Text)
}

// plain returns the answer and its next step, without ids and the names of fields.
func (q *whyNot) plain() wording.Entry {
	answer := wording.Entry{Text: q.x.Short, More: q.x.Next}
	if q.isMember() { // the API's texts for members are plain already
		return answer
	}
	return wording.Plain(cmp.Or(q.x.Wait, string(q.x.Answer)), answer)
}

// fixes returns the buttons that lead to a launch, other than the decisions about an existing one.
func (q *whyNot) fixes() []fix {
	switch q.x.Answer {
	case ops.AnswerHeldByPause:
		return []fix{{Text: "Resume the trigger", To: q.to("triggers", q.s.Name, "resume")}}
	case ops.AnswerDisabled:
		return []fix{{Text: "Enable the trigger", To: q.to("triggers", q.s.Name, "enable")}}
	case ops.AnswerEvaluation:
		return []fix{{Text: "Open the trigger", To: q.to("triggers", q.s.Name), Link: true}}
	case ops.AnswerDiscarded, ops.AnswerLoopCut, ops.AnswerSchedule, ops.AnswerUnexplained:
		return runNow(q)
	case ops.AnswerAlreadyTrue:
		if q.s.On.To != "" { // a label would not start it
			return runNow(q)
		}
		return again(q)
	case ops.AnswerOneShotSpent, ops.AnswerNotLaunched, ops.AnswerActor, ops.AnswerEdgeSpent, ops.AnswerEnabledAfter, ops.AnswerChangedSince, ops.AnswerEventNotKept:
		return again(q)
	}
	code := q.x.Wait
	if code == "" && q.x.Row != nil {
		code = string(q.x.Row.Reason)
	}
	if remedy := q.remedy(code, &api.Effect{Bot: q.s.BotID, Subscription: q.s.Name}); remedy != nil {
		return []fix{*remedy}
	}
	return nil
}

// runNow launches whatever the conditions say.
func runNow(q *whyNot) []fix {
	text := "Launch now"
	if q.isMember() {
		text = "Run now"
	}
	return []fix{{
		Text: text, To: q.to("triggers", q.s.Name, "run"), Name: "card", Value: q.d.ID,
		Note: phrase{"This starts ", q.started(), ", even if the conditions are not met."}.html(),
	}}
}

// started returns what a button starts: the trigger's bot, or the trigger.
func (q *whyNot) started() phrase {
	if q.isMember() {
		return phrase{"the trigger"}
	}
	return phrase{strong(cmp.Or(q.s.BotID, q.s.Name))}
}

// again makes the label set anew, so that it can start something once more. Without a label it
// launches the bot by hand.
func again(q *whyNot) []fix {
	labels := slices.Concat(q.s.If.LabelsAll, q.s.If.LabelsAny)
	i := slices.IndexFunc(labels, tracker.InFold(q.d.Labels))
	if i < 0 || q.x.Verdict == nil || slices.ContainsFunc(q.unmet(), match.Condition.OfCard) {
		return runNow(q)
	}
	return []fix{{
		Text: "Add " + q.d.Names.Label(labels[i]) + " again", To: q.d.At + "/relabel", Name: "label", Value: labels[i], Main: true,
		Note: phrase{"This removes the label and adds it again, which starts ", q.started(), "."}.html(),
	}}
}

// unmet returns the conditions that the card's latest change did not meet.
func (q *whyNot) unmet() []match.Condition {
	return cmp.Or(q.x.Latest, q.x.Verdict, &match.Verdict{}).Unmet()
}

// effect returns the launch that the answer is about, with all fields if it is among the card's latest.
func (q *whyNot) effect() *api.Effect {
	row := q.x.Row
	if i := slices.IndexFunc(q.d.Effects, func(e api.Effect) bool { return e.ID == row.ID }); i >= 0 {
		return &q.d.Effects[i]
	}
	return &api.Effect{ID: row.ID, State: row.State, Outcome: row.Outcome, Reason: row.Reason, ForMember: q.isMember()}
}
