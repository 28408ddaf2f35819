package launch

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"net/url"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/placeholder"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// neverPrivate matches the hosts that are not worth a look-up: Slack, and names that RFC 2606 reserves.
var neverPrivate = lazyregexp.MustCompile(`(?i)(^|\.)(slack\.com|example(\.com|\.net|\.org)?|invalid)$`)

// CheckAddress returns an error if every address of a bot's host is outside the allowed networks. It connects to
// nothing. A host that can't be resolved, or that a proxy would resolve, passes.
func (l *Launcher) CheckAddress(ctx context.Context, bot *trigger.BotSpec) error {
	u, err := url.Parse(placeholder.StripURL(bot.URL))
	if err != nil {
		return nil //nolint:nilerr // Check reports it
	}
	sender := l.http.senderFor(bot)
	if proxy, _ := sender.proxy(&http.Request{URL: u}); proxy != nil && !sender.forMembers {
		return nil
	}
	for _, address := range addressesOf(ctx, u.Hostname()) {
		if err = sender.check(address); err == nil {
			break
		}
	}
	if sender.forMembers && errors.Is(err, errNetwork) {
		return errors.New(memberNetworkDenied)
	}
	return err
}

func addressesOf(ctx context.Context, host string) []netip.Addr {
	if host == "" || neverPrivate.MatchString(host) {
		return nil
	}
	addresses, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	return addresses
}
