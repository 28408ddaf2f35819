package message

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"

	"github.com/triggerd/triggerd/internal/service/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// addTitles adds the titles of the launch's trigger, and of the one whose action or launch the event is about.
// A members' trigger without a title gets its name without the prefix.
func addTitles(ctx context.Context, event *trigger.LaunchEvent, from Sources) error {
	named := []*trigger.Subscription{from.Trigger}
	if id := otherTrigger(&event.Event); id != "" {
		other, err := from.Triggers.Get(ctx, from.Row.TenantID, id)
		if err == nil {
			named = append(named, other)
		} else if !errors.Is(err, tracker.ErrNotFound) {
			return err
		}
	}
	event.TriggerTitles = make(map[string]string)
	for _, s := range named {
		if s.Title != "" {
			event.TriggerTitles[s.Name()] = s.Title
		} else if shown := member.ShownName(s.Name()); s.ByMember && shown != s.Name() {
			event.TriggerTitles[s.Name()] = shown
		}
	}
	return nil
}

// otherTrigger returns the id of the trigger that made a change, or whose row an event reports; "" if there is none.
func otherTrigger(e *trigger.Event) string {
	if byTrigger(e) {
		return e.Actor.ID
	}
	var report trigger.EffectReport
	if trigger.IsEffectEvent(e.Kind) && json.Unmarshal([]byte(e.Payload), &report) == nil {
		return report.Subscription
	}
	return ""
}

func byTrigger(e *trigger.Event) bool { return e.Action != nil && e.Actor.Kind == tracker.ActorSystem }

// titleOf returns what a message calls a trigger, given its id or name.
func titleOf(body *trigger.LaunchBody, id string) string {
	name := tracker.NameOf(id)
	return cmp.Or(body.Event.TriggerTitles[name], name)
}

// actorOf returns what a message calls the event's actor.
func actorOf(body *trigger.LaunchBody) string {
	e := &body.Event.Event
	if byTrigger(e) {
		return titleOf(body, e.Actor.ID)
	}
	return cmp.Or(namesOf(body).Actor, tracker.NameOf(e.Actor.ID))
}
