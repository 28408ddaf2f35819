package editor

import "github.com/triggerd/triggerd/pkg/trigger"

// applyFeed sets Spec to the few fields of the draft that a feed allows.
func (b *Builder) applyFeed() {
	d := &b.Draft
	b.Spec = trigger.SubscriptionSpec{Feed: true, Compact: d.Compact, Title: d.Title, Disabled: d.Disabled}
	if !d.Compact {
		b.Spec.Args = argsOf(d.Pairs)
	}
	if !d.acts() && b.Lacking() == nil {
		b.Spec.BotID = d.Bot
	}
}

// feedLine chooses among the bots that call a service.
func (b *Builder) feedLine() line {
	menu := []Option{{"", "which service?"}}
	bots := b.BotsFor(useCall)
	for _, name := range bots {
		menu = append(menu, Option{name, name})
	}
	chosen := b.Spec.BotID
	if b.Lacking() == useCall {
		chosen = b.Draft.Bot
	}
	if len(bots) == 0 || b.Lacking() == useCall {
		menu = append(menu, Option{useCall.Placeholder(), "a new service"})
	}
	if !Offers(menu, chosen) { // the API says why a feed can't have it
		menu = append(menu, Option{chosen, chosen})
	}
	bot := Control{Before: "send its state to", Name: "bot", Label: "Service", Value: chosen, Options: menu, Wrong: b.wrong("bot", 0)}
	return line{Word: "then", Parts: []Control{bot}}
}
