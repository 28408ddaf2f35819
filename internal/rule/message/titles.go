package message

import (
	"cmp"
	"context"
	"encoding/json"

	"github.com/triggerd/triggerd/internal/rule/naming"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// addTitles adds the titles of the launch's trigger, and of the one whose action or launch the event is about.
// In the message of a members' trigger, a trigger without a title gets its sentence.
func addTitles(ctx context.Context, event *trigger.LaunchEvent, from Sources) error {
	stored := naming.InStore(ctx, from.Tables, event.TenantID)
	event.TriggerTitles = make(map[string]string)
	add := func(id, title string) {
		if name := tracker.NameOf(id); title != name {
			event.TriggerTitles[name] = title
		}
	}
	called := naming.New(stored, event.Names, from.Trigger.ByMember)
	add(from.Trigger.ID, called.Of(from.Trigger))
	if id := otherTrigger(&event.Event); id != "" {
		if other := stored.Trigger(id); other != nil && other.ByMember {
			called = naming.New(stored, event.Names, true)
		}
		add(id, called.Trigger(id))
	}
	return stored.Err()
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
