package sandbox

import (
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// firstUnprivilegedPort is the lowest port on which a sandbox can listen.
const firstUnprivilegedPort = 1024

// host is a name or an address, and a port. In a hostList, the name may be a wildcard, and no port stands for
// those of HTTP and HTTPS.
type host struct{ name, port string }

var hostName = lazyregexp.MustCompile(`^(\*|(\*\.)?[\w-]{1,63}(\.[\w-]{1,63}){0,12})$`)

// parseHost reads HOST, HOST:PORT or a URL.
func parseHost(text string) (h host, ok bool) {
	if text = strings.TrimSpace(text); !strings.Contains(text, "://") {
		text = "//" + text
	}
	u, err := url.Parse(text)
	if err != nil {
		return h, false
	}
	h.name = strings.TrimSuffix(strings.ToLower(u.Hostname()), ".")
	if u.Port() != "" {
		port, err := strconv.ParseUint(u.Port(), 10, 16)
		if err != nil || port == 0 {
			return h, false
		}
		h.port = strconv.FormatUint(port, 10)
	}
	return h, hostName.MatchString(h.name) || net.ParseIP(h.name) != nil
}

func (h host) address() string  { return net.JoinHostPort(h.name, h.port) }
func (h host) hasWebPort() bool { return h.port == "80" || h.port == "443" }
func (h host) isWildcard() bool { return strings.HasPrefix(h.name, "*") }
func (h host) isLoopback() bool { return h.name == "localhost" || net.ParseIP(h.name).IsLoopback() }

// String returns the value of --sandbox-host that allows the host.
func (h host) String() string {
	if h.hasWebPort() {
		return strings.TrimSuffix(h.address(), ":"+h.port)
	}
	return h.address()
}

// hostList has the hosts that commands may reach.
type hostList []host

func parseHosts(texts []string) (list hostList, err error) {
	for _, text := range texts {
		h, ok := parseHost(text)
		port, _ := strconv.Atoi(h.port)
		_, notRange := netip.ParsePrefix(text)
		switch {
		case !ok || notRange == nil:
			afterCredentials := text[strings.LastIndexByte(text, '@')+1:]
			return nil, tracker.Fieldf("--sandbox-host", "must be HOST, HOST:PORT, *.DOMAIN or *, not %q", afterCredentials)
		case h.isLoopback() && port < firstUnprivilegedPort:
			return nil, tracker.Fieldf("--sandbox-host", "needs a port of %d or above for %s, such as localhost:5432", firstUnprivilegedPort, h.name)
		case h.isLoopback() && strings.HasSuffix(proxyAddress, ":"+h.port):
			return nil, tracker.Fieldf("--sandbox-host", "can't forward the port %s, which the sandbox's proxy uses", h.port)
		}
		list = append(list, h)
	}
	return list, nil
}

// access is how a hostList treats a host.
type access int

const (
	refused access = iota
	// ifPublic is the access by a wildcard.
	ifPublic
	named
)

func (l hostList) access(wanted host) (found access) {
	for _, h := range l {
		samePort := h.port == wanted.port || (h.port == "" && wanted.hasWebPort())
		switch {
		case !samePort, wanted.isWildcard():
		case h.name == wanted.name:
			return named
		case h.isWildcard() && strings.HasSuffix(wanted.name, h.name[1:]):
			found = ifPublic
		}
	}
	return found
}

// forwards returns the allowed ports of the runner's machine, by their addresses inside. Programs use no proxy
// for those.
func (l hostList) forwards() map[string]host {
	all := make(map[string]host)
	for _, h := range l {
		if h.name == "localhost" {
			all["127.0.0.1:"+h.port] = h
			all["[::1]:"+h.port] = h
		} else if h.isLoopback() {
			all[h.address()] = h
		}
	}
	return all
}

var (
	globalIPv6 = netip.MustParsePrefix("2000::/3")
	// specialNetworks are neither public nor known to package netip. Those of IPv6 contain addresses of IPv4.
	specialNetworks = []string{
		"0.0.0.0/8", "100.64.0.0/10", "168.63.129.16/32", "192.0.0.0/24", "198.18.0.0/15", "240.0.0.0/4", "2001::/32", "2002::/16",
	}
)

// isPublic reports whether an address is on the internet, and in none of the machine's own networks.
func isPublic(address netip.Addr, own []net.Addr) bool {
	address = address.Unmap()
	if !address.IsGlobalUnicast() || address.IsPrivate() {
		return false
	}
	if address.Is6() && !globalIPv6.Contains(address) {
		return false
	}
	networks := slices.Clone(specialNetworks)
	for _, network := range own {
		networks = append(networks, network.String())
	}
	return !slices.ContainsFunc(networks, func(text string) bool {
		network, err := netip.ParsePrefix(text)
		return err == nil && network.Contains(address)
	})
}
