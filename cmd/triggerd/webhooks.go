package main

import (
	"context"

	"github.com/triggerd/triggerd/internal/service/client"
)

// webhookFlags are the flags of a hook that sends custom events.
type webhookFlags struct {
	Auth       string `field:"auth" env:"-" help:"With --provider webhook, how requests are authenticated: standard, hmac, bearer or slack." placeholder:"AUTH"`
	AuthHeader string `field:"auth_header" env:"-" help:"The header that has the HMAC or the token." placeholder:"HEADER"`
	EventKind  string `field:"event.kind" env:"-" help:"The kind of the custom events. It may have expressions." placeholder:"TEXT"`
	EventID    string `field:"event.id" env:"-" help:"Their id, as a text with expressions." placeholder:"TEXT"`
	EventCard  string `field:"event.card" env:"-" help:"Their card's name or link, as a text with expressions." placeholder:"TEXT"`
	EventEach  string `field:"event.each" env:"-" help:"A list in CEL, such as data.alerts; each item becomes an event." placeholder:"CEL"`
	EventWhen  string `field:"event.when" env:"-" help:"A condition in CEL; other requests are ignored." placeholder:"CEL"`
}

type hooksDeliveriesCmd struct {
	namedFlags
	outputFlag
	apiFlags
}

// Run lists a hook's latest deliveries.
func (c *hooksDeliveriesCmd) Run(ctx context.Context, std streams) error {
	return withResource[hookKind](ctx, std, &c.apiFlags, c.tenantFlag, c.Name, func(a *apiClient, path string) error {
		var page client.Page
		if _, err := a.Get(ctx, path+"/deliveries", nil, &page); err != nil {
			return err
		}
		return c.printItems(a, columns("WHEN:at", "EVENT:event", "STATUS:status", "WHY:why", "+ID:id"), &page)
	})
}
