package web

import (
	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/rule/naming"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Addresses and forms have the stored names of triggers and bots. Texts have what package naming returns.

// ownName returns the name for the visitor's new trigger or bot.
func (c *call) ownName(name string) string {
	if c.isMember() {
		return member.Name(name)
	}
	return name
}

// called returns what the visitor calls triggers and bots.
func (c *call) called() naming.Names {
	if !c.isMember() {
		return naming.New(calledConfig{c}, nil, false)
	}
	return naming.New(calledConfig{c}, c.names(), true)
}

// Called returns what the visitor calls triggers and bots: {{$.Called.Trigger .Name}}, or {{$.Called.Bot .Bot}}.
func (v *view) Called() naming.Names { return v.call.called() }

// knownConfig has what a call has read of the tenant's lists. A field is nil until the call has tried to read that list.
type knownConfig struct {
	triggers map[string]*trigger.Subscription
	bots     map[string]*trigger.Bot
	boards   *int
}

func (k *knownConfig) addTriggers(list ...api.Subscription) {
	if k.triggers == nil {
		k.triggers = make(map[string]*trigger.Subscription)
	}
	for i := range list {
		k.triggers[list[i].Name] = storedTrigger(&list[i])
	}
}

func (k *knownConfig) addBots(list ...api.Bot) {
	if k.bots == nil {
		k.bots = make(map[string]*trigger.Bot)
	}
	for i := range list {
		bot := &trigger.Bot{ID: list[i].Name, BotSpec: list[i].BotSpec}
		bot.SetOfMembers(list[i].ByMember)
		k.bots[bot.ID] = bot
	}
}

// storedTrigger returns a trigger with its name as its id.
func storedTrigger(s *api.Subscription) *trigger.Subscription {
	return &trigger.Subscription{ID: s.Name, ByMember: s.ByMember, SubscriptionSpec: s.SubscriptionSpec}
}

// calledConfig is the naming.Config of a call. It reads each list that the call lacks. After an error, it finds nothing.
type calledConfig struct{ c *call }

func (x calledConfig) Trigger(id string) *trigger.Subscription {
	if x.c.known.triggers == nil {
		_, _ = x.c.triggers()
	}
	return x.c.known.triggers[tracker.NameOf(id)]
}

func (x calledConfig) Bot(id string) *trigger.Bot {
	if x.c.known.bots == nil {
		_, _ = x.c.bots()
	}
	return x.c.known.bots[tracker.NameOf(id)]
}

func (x calledConfig) HasOneBoard() bool {
	if x.c.known.boards == nil {
		_, _ = x.c.boards()
	}
	return *x.c.known.boards == 1
}

// ActorOf names what acts in a launch or an action.
func (v *view) ActorOf(e *api.Effect) string {
	if v.Member && e.Subscription != "" {
		return v.Called().Trigger(e.Subscription)
	}
	return runOf(e)
}
