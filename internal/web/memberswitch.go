package web

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// A member stops a trigger with one switch, which disables it. The switch and the button Resume send the field ask. If
// the change has consequences, they lead to a question, whose form sends the same change without that field.

const (
	lockedByEditor = "an administrator of this service has paused the trigger, so only they can change that"
	needsRepair    = "the trigger refers to something that no longer exists. Open it, and choose another value first"
)

// isSwitching reports whether a change starts or stops a trigger.
func isSwitching(change string) bool {
	return slices.Contains([]string{"disable", "enable", "pause", "resume"}, change)
}

// cameFrom returns the page to which a form or a question leads back; "" if it names none.
func (c *call) cameFrom() string {
	if from := c.FormValue("back"); isPage(from) {
		return from
	}
	return ""
}

// CameFrom is cameFrom for templates.
func (v *view) CameFrom() string { return v.call.cameFrom() }

// switchTrigger makes a member's change, or leads to its question.
func (c *call) switchTrigger(s *api.Subscription, change string) (string, error) {
	if c.PostForm.Has("ask") {
		if s.PausedByEditor {
			return "", &client.Error{Status: http.StatusForbidden, Problem: true, Detail: lockedByEditor}
		}
		question, err := c.questionBefore(s, change)
		if err != nil {
			return "", err
		}
		if question != nil && len(question.Effects) > 0 {
			return c.to("triggers", s.Name, change) + "?" + url.Values{"back": {cmp.Or(c.cameFrom(), c.back())}}.Encode(), nil
		}
	}
	if change == "resume" {
		return c.cameFrom(), c.resumeAsChosen(s)
	}
	var changed api.Subscription
	err := c.api.Post(c.Context(), c.path("subscriptions", s.Name, change), nil, &changed)
	if isStatus(err, http.StatusConflict) && change == "enable" && len(s.Dangling) > 0 { // the error quotes the id of what is gone
		return "", &client.Error{Status: http.StatusConflict, Problem: true, Detail: needsRepair}
	}
	if err != nil {
		return "", err
	}
	switch {
	case change == "pause":
		c.say("The trigger is paused. Its runs wait until you resume it.")
	case change == "disable":
		c.say("The trigger is off." + asSentences(changed.Notes))
	case s.Paused:
		c.say("The trigger is on, but it is still paused.")
	case s.Timed():
		c.say("The trigger is on. Its timers start again." + asSentences(changed.Notes))
	default:
		c.say("The trigger is on. It runs for changes from now on.")
	}
	return c.cameFrom(), nil
}

// askingFirst makes an explanation's buttons that start the trigger work as the switch and Resume do.
func (q *whyNot) askingFirst(fixes []fix) []fix {
	for i := range fixes {
		switch to := fixes[i].To; to {
		case q.to("triggers", q.s.Name, "resume"):
			fixes[i] = fix{Text: "Resume…", To: to, Name: "ask", Value: "1"}
		case q.to("triggers", q.s.Name, "enable"):
			fixes[i] = fix{Text: "Switch it on", To: to, Name: "ask", Value: "1"}
		}
	}
	return fixes
}

// resumeAsChosen ends a pause, and runs or discards what has waited.
func (c *call) resumeAsChosen(s *api.Subscription) error {
	var done api.SubscriptionPause
	if err := c.api.Post(c.Context(), c.path("subscriptions", s.Name, "resume"), api.ResumeBody{Held: c.PostForm.Get("held")}, &done); err != nil {
		return err
	}
	text := "The trigger is no longer paused."
	if s.Disabled {
		text = "The trigger is no longer paused, but it is still off."
	}
	if done.Released > 0 {
		text += " Started " + wording.Plural(done.Released, "run") + "."
	}
	if done.Discarded > 0 {
		text += " Discarded " + wording.Plural(done.Discarded, "run") + "."
	}
	if done.TimersEnded > 0 {
		text += " To start " + wording.Plural(done.TimersEnded, "discarded timer") + " again, switch the trigger off and on."
	}
	c.say(text)
	c.sayStillPaused(s.BotID)
	return nil
}

// triggerQuestion asks a member before a trigger is switched, resumed or deleted.
func (p *Pages) triggerQuestion(c *call) (*page, error) {
	if !c.isMember() {
		return redirect(c.to("triggers", c.PathValue("name"))), nil
	}
	var s api.Subscription
	if _, err := c.api.Get(c.Context(), c.path("subscriptions", c.PathValue("name")), nil, &s); err != nil {
		return nil, err
	}
	if c.hides(&s) {
		return errorPage(http.StatusNotFound, httpcall.NotFound), nil
	}
	if c.setSubject(startableByMembers(&s)); !c.canEdit() {
		return readOnly(), nil
	}
	question, err := c.questionBefore(&s, c.PathValue("change"))
	if err != nil {
		return nil, err
	}
	if question == nil {
		return errorPage(http.StatusNotFound, httpcall.NotFound), nil
	}
	question.Subject = c.shownName(&s)
	question.Back = cmp.Or(c.cameFrom(), c.to("triggers", s.Name))
	question.Hidden = map[string]string{"back": question.Back}
	pg := c.confirm(question)
	pg.Tab = "triggers"
	return pg, nil
}

// questionBefore returns nil for a change that has no question. Without Effects, the change has no consequences.
func (c *call) questionBefore(s *api.Subscription, change string) (*confirmation, error) {
	switch change {
	case "disable":
		return c.questionBeforeOff(s)
	case "enable":
		return c.questionBeforeOn(s), nil
	case "resume":
		return c.questionBeforeResume(s)
	case "delete":
		impact, err := c.impactOf(s)
		effects := append(sentences(impact.IfDeleted), "What it has already done stays. You can’t restore a deleted trigger, but you can switch it off instead.")
		return &confirmation{Question: "Delete this trigger?", Effects: effects, Button: "Delete"}, err
	}
	return nil, nil
}

func (c *call) impactOf(s *api.Subscription) (impact api.SubscriptionImpact, err error) {
	_, err = c.api.Get(c.Context(), c.path("subscriptions", s.Name, "impact"), nil, &impact)
	return impact, err
}

func sentences(clauses []string) (out []string) {
	for _, clause := range clauses {
		out = append(out, wording.Sentence(clause))
	}
	return out
}

func (c *call) questionBeforeOff(s *api.Subscription) (*confirmation, error) {
	impact, err := c.impactOf(s)
	question := &confirmation{Question: "Switch this trigger off?", Effects: sentences(impact.IfDisabled), Button: "Switch off"}
	if len(question.Effects) > 0 {
		question.Effects = append(question.Effects, "While it is off, it ignores all changes, and uses no runs.")
	}
	return question, err
}

// questionBeforeOn counts the cards whose timers would start. A timer forgets for which cards it has fired.
func (c *call) questionBeforeOn(s *api.Subscription) *confirmation {
	question := &confirmation{Question: "Switch this trigger on?", Button: "Switch on"}
	if !s.Timed() || !s.Disabled {
		return question
	}
	const again = "It may run again for cards for which it has run before."
	enabled := s.SubscriptionSpec
	enabled.Disabled = false
	dry, err := c.dryRun(s.Name, &enabled, url.Values{"since": {"1m"}, "quick": {"true"}})
	switch {
	case err != nil || dry.Matching == nil: // a forecast that is busy must not block the switch
		question.Effects = []string{"Its timers start for all matching cards, which can’t be counted at the moment.", again}
	case dry.Matching.DueNow > 0:
		question.Effects = []string{"Its timers start for " + wording.Plural(dry.Matching.Total, "card") + ". It runs at once for " + wording.Plural(dry.Matching.DueNow, "card") + ".", again}
	case dry.Matching.Total > 0:
		question.Effects = []string{"Its timers start for " + wording.Plural(dry.Matching.Total, "card") + ".", again}
	}
	return question
}

func (c *call) questionBeforeResume(s *api.Subscription) (*confirmation, error) {
	question := &confirmation{Question: "Resume this trigger?", Button: "Resume"}
	var list ops.CauseList
	if _, err := c.api.Get(c.Context(), c.path("effects", "causes"), url.Values{"effects": {"0"}}, &list); err != nil {
		return nil, err
	}
	waiting, more := 0, list.More
	for i := range list.Causes {
		if cause := &list.Causes[i]; cause.Subscription == s.Name && isBehindPause(cause) {
			waiting += cause.Count
		}
		more = more || list.Causes[i].AtLeast
	}
	isComplete := !more && s.PausedBy != trigger.StormGuard // after a storm, runs may still be on their way
	switch {
	case waiting == 0 && isComplete:
		return question, nil
	case waiting == 0:
		question.Effects = []string{"Runs may have waited during the pause."}
	case more:
		question.Effects = []string{"At least " + wording.Plural(waiting, "run") + " waited during the pause."}
	default:
		question.Effects = []string{wording.Plural(waiting, "run") + " waited during the pause."}
	}
	question.Effects = append(question.Effects, "Their cards may have changed since. Do you want to run them now, or discard them?")
	question.Button = ""
	question.Choices = []confirmChoice{{"Resume and discard them", "held", "discard"}, {"Resume and run them", "held", "release"}}
	return question, nil
}

// isBehindPause reports whether resuming their trigger decides about the rows of a cause.
func isBehindPause(cause *ops.EffectCause) bool {
	return cause.State == trigger.StateHeld && slices.Contains(trigger.PauseReasons(), cause.Reason)
}

// memberStatusOf is statusOf in a member's words. The switch comes first, because a trigger that is off has no problem.
func memberStatusOf(s *api.Subscription, stats *ops.SubscriptionStats, week int) triggerStatus {
	is := func(class, word string) triggerStatus { return triggerStatus{state: state{class, word}} }
	switch {
	case s.PausedByEditor:
		return is("held", "Paused by an administrator")
	case s.Paused && s.Disabled:
		return is("held", "Off and paused")
	case s.Paused:
		return is("held", "Paused")
	case s.Disabled:
		return is("stopped", "Off")
	case len(s.Dangling) > 0, s.Failing != "", stats.Failed > 0:
	case stats.Unclear > 0:
		return is("unclear", atLeast(stats.Unclear, stats.AtLeast)+" without a response")
	case stats.Held > 0:
		return is("held", atLeast(stats.Held, stats.AtLeast)+" waiting for you")
	}
	status := statusOf(s, stats, week)
	if status.Class == "done" && status.Next.IsZero() {
		status.Word = "Working"
	}
	if status.Class == "queued" && stats.Waiting == 0 && s.Timed() {
		status.Icon = "clock"
		status.Word = "Watching " + wording.Plural(stats.Later, "card")
		if stats.AtLeast {
			status.Word = "Watching many cards"
		}
	}
	if status.Class == "waits" {
		status.Word = "No runs this week"
	}
	return status
}
