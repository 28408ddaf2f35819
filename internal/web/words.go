package web

import (
	"cmp"
	"encoding/json"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// changeWords says what happened: "Codertocat moved it from Backlog to Ready".
func changeWords(launch *api.EffectDetail, names display.Names, titles titles) phrase {
	e := &launch.Event
	if e.Kind == trigger.KindScheduleDue {
		return phrase{"the schedule was due"}
	}
	if e.Problem != nil {
		if e.Kind == trigger.KindProblemCleared {
			return phrase{"a problem cleared: " + e.Problem.Summary}
		}
		return phrase{"a problem opened: " + e.Problem.Summary}
	}
	change := ops.TimelineEntry{
		EventBrief: ops.EventBrief{Kind: e.Kind, Actor: e.Actor}, FromColumn: e.FromColumn, ToColumn: e.ToColumn, Added: e.Added, Removed: e.Removed,
		Ran: tracker.NameOf(e.Fires), Lock: launch.Lock,
	}
	change.PullRequest = e.After != nil && e.After.External.IsPullRequest()
	change.Ran = titles.of(change.Ran)
	if e.Action != nil && e.Actor.Kind == tracker.ActorSystem {
		change.Actor.Name = titles.of(e.Actor.Name)
	}
	if e.Notice != nil {
		change.Notices = []tracker.Notice{*e.Notice}
	}
	if report := (trigger.EffectReport{}); trigger.IsEffectEvent(e.Kind) && json.Unmarshal([]byte(e.Payload), &report) == nil {
		change.Report = &ops.TimelineReported{Bot: titles.call.called().Bot(report.Bot)}
	}
	if names.Other(e.FromBoardID()).Declared() {
		change.FromBoard = tracker.NameOf(e.FromBoardID())
	}
	shown := namedChange(&change, names)
	return phrase{strong(actorOf(shown)), " ", did(shown, func(id string) strong { return strong(names.Column(id)) })}
}

// causeTitle says why effects wait, as a heading.
func causeTitle(c *ops.EffectCause) string {
	text := wording.Of(&trigger.Effect{State: c.State, Reason: c.Reason})
	detail := wording.Colon((&trigger.AttemptError{Message: c.Error, Said: c.Said}).Text())
	switch {
	case c.State == trigger.StateRunning:
		return c.Bot + " asks"
	case c.State == trigger.StateReconcile:
		return c.Bot + " " + text.Bot
	case c.State == trigger.StateHeld:
		return c.Subscription + ": " + text.Text
	case c.Reason == trigger.ReasonPoison && c.Subscription != "":
		return "The condition of " + c.Subscription + " can’t be evaluated"
	case c.Reason == trigger.ReasonPoison:
		return wording.Capital(text.Text)
	case c.Webhooks:
		return wording.Plural(c.Count, "webhook") + " not applied: " + cmp.Or(c.Said, c.Error)
	case c.Hook != "":
		return wording.Plural(c.Count, "change") + " not written back" + wording.OfTriggers(c.Triggers) + ": " + cmp.Or(c.Said, c.Error)
	case c.Action:
		return "An action of " + c.Subscription + " could not be applied" + detail
	case c.Projection != "":
		return c.Projection + " could not move cards" + detail
	}
	return c.Bot + " " + text.Bot + detail
}
