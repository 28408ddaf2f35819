package launch

import (
	"net"
	"net/http"

	"github.com/triggerd/triggerd/pkg/trigger"
)

const memberNetworkDenied = "the address can't be reached from the internet: use a public one"

// receiverAt returns what an error calls a bot at a host. Members know no bots.
func receiverAt(bot *trigger.BotSpec, host string) string {
	if bot.OfMembers() {
		return host
	}
	return "bot at " + host
}

// senderFor returns the sender with the networks that a bot may reach (T13, members).
func (h *HTTP) senderFor(bot *trigger.BotSpec) *HTTP {
	if bot.OfMembers() {
		return h.members
	}
	return h
}

// checkedRoundTrip sends a request. A proxy can't tell members' bots from others, so their addresses are checked first.
func (h *HTTP) checkedRoundTrip(req *http.Request) (*http.Response, error) {
	if !h.forMembers || proxyOf(req.Context()) == nil {
		return h.transport.RoundTrip(req)
	}
	addresses, err := net.DefaultResolver.LookupNetIP(req.Context(), "ip", req.URL.Hostname())
	if err != nil {
		return nil, err
	}
	for _, address := range addresses {
		if err := h.check(address); err != nil {
			return nil, err
		}
	}
	return h.transport.RoundTrip(req)
}
