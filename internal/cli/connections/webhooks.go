package connections

import (
	"context"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/resource"
	"github.com/triggerd/triggerd/internal/client"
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
	resource.NamedFlags
	call.OutputFlag
	call.APIFlags
}

// Run lists a hook's latest deliveries.
func (c *hooksDeliveriesCmd) Run(ctx context.Context, std output.Streams) error {
	return resource.WithResource[resource.HookKind](ctx, std, &c.APIFlags, c.TenantFlag, c.Name, func(a *call.APIClient, path string) error {
		var page client.Page
		if _, err := a.Get(ctx, path+"/deliveries", nil, &page); err != nil {
			return err
		}
		return c.PrintItems(a, output.Columns("WHEN:at", "EVENT:event", "STATUS:status", "WHY:why", "+ID:id"), &page)
	})
}
