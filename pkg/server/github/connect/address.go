package connect

import (
	"cmp"
	"context"
	"strings"

	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// needsAddress adds a step if a hook that can't poll has an address that its tracker can't reach.
func (k *check) needsAddress(ctx context.Context) {
	server, address := k.hook.ServerURL(), cmp.Or(k.PublicURL, k.base)
	needed := "an address that it can reach"
	if p := providers.Of(&k.hook.HookSpec); p != nil && server == p.Info().Server || strings.HasSuffix(trigger.HostOf(server), ".atlassian.net") {
		server = "" // a hosted service
		needed = "a public https address"
	}
	sameMachine := server != "" && !Reaches(server, server, false)
	if address == "" || Reaches(server, address, k.PublicURL != "" || sameMachine) || k.heard(ctx) {
		return
	}
	k.add("webhook", Waits, k.hook.Title()+" needs "+needed+" for its webhooks, and can’t use "+address+": "+Unreachable(address),
		"Restart the server with --public-url set to such an address, for example that of a tunnel. The webhook’s URL is that address followed by "+pathOf(k.hook), "")
}
