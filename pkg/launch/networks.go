package launch

import (
	"context"
	"errors"
	"net/netip"
	"net/url"
	"slices"
	"syscall"
)

// Loopback is this machine, for demos and tests.
var Loopback = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8"), netip.MustParsePrefix("::1/128")}

// errNetwork refuses an address before connecting. So the error does not reveal whether
// a port is open.
var errNetwork = errors.New("the address is not public or is this host's own: `triggerd serve` needs --bot-networks (TRIGGERD_BOT_NETWORKS) for it, such as 127.0.0.0/8 for an address on the same machine")

// errInterfaces refuses a public address because it could be one of this host's own.
var errInterfaces = errors.New("the bot's address can't be checked, because this host's own addresses can't be read (with systemd, RestrictAddressFamilies must allow AF_NETLINK)")

// nonPublic are the ranges that lead to this host or its private network although
// package netip has no method to recognize them. They come from IANA's registries of
// special-purpose addresses, and include the prefixes that embed an IPv4 address.
var nonPublic = []netip.Prefix{
	netip.MustParsePrefix("0.0.0.0/8"),
	netip.MustParsePrefix("100.64.0.0/10"),
	netip.MustParsePrefix("192.0.0.0/24"),
	netip.MustParsePrefix("198.18.0.0/15"),
	netip.MustParsePrefix("240.0.0.0/4"),
	netip.MustParsePrefix("::/96"),
	netip.MustParsePrefix("::ffff:0:0:0/96"),
	netip.MustParsePrefix("64:ff9b::/96"),
	netip.MustParsePrefix("64:ff9b:1::/48"),
	netip.MustParsePrefix("2001::/32"),
	netip.MustParsePrefix("2002::/16"),
	netip.MustParsePrefix("fec0::/10"),
}

// check returns an error unless a bot may be at the address.
func (h *HTTP) check(a netip.Addr) error {
	a = a.Unmap().WithZone("")
	for _, n := range h.networks {
		// Cloud providers serve credentials at a link-local address. A network like
		// 0.0.0.0/0 must not allow that by accident.
		if n.Contains(a) && (!a.IsLinkLocalUnicast() || n.Masked().Addr().IsLinkLocalUnicast()) {
			return nil
		}
	}
	if !a.IsGlobalUnicast() || a.IsPrivate() || slices.ContainsFunc(nonPublic, func(n netip.Prefix) bool { return n.Contains(a) }) {
		return errNetwork
	}
	// A public address of this host also reaches services that listen on all its
	// addresses.
	own, err := h.interfaces()
	if err != nil {
		return errInterfaces
	}
	for _, o := range own {
		if n, err := netip.ParsePrefix(o.String()); err == nil && n.Addr().Unmap() == a {
			return errNetwork
		}
	}
	return nil
}

// proxyKey is the context key for the proxy of a launch.
type proxyKey struct{}

func proxyOf(ctx context.Context) *url.URL {
	proxy, _ := ctx.Value(proxyKey{}).(*url.URL)
	return proxy
}

// control checks the address that is dialed, rather than the host name in the URL,
// which could resolve to another address a moment later. The proxy itself may be
// anywhere, because the operator has set it.
func (h *HTTP) control(ctx context.Context, _, address string, _ syscall.RawConn) error {
	if proxyOf(ctx) != nil {
		return nil
	}
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return errNetwork
	}
	return h.check(at.Addr())
}
