package sandbox

import (
	"net"
	"net/netip"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestHosts(t *testing.T) {
	t.Parallel()
	list, err := parseHosts([]string{" Packages.Example. ", "https://u:p@mirror.example:8443/npm/", "*.cdn.example", "localhost:5432", "*:9418"})
	require.NoError(t, err)
	for address, want := range map[string]access{
		"packages.example:443": named, "PACKAGES.example.:80": named, "mirror.example:8443": named, "localhost:5432": named,
		"a.b.cdn.example:443": ifPublic, "other.example:9418": ifPublic,
		"packages.example:22": refused, "mirror.example:443": refused, "a.packages.example:443": refused, "packages.example.net:443": refused,
		"cdn.example:443": refused, "xcdn.example:443": refused, "*.cdn.example:443": refused, "localhost:8080": refused,
	} {
		h, ok := parseHost(address)
		require.True(t, ok, address)
		require.Equal(t, want, list.access(h), address)
	}
	for _, text := range []string{"", "a b", "a*.example", "a.example:0", "a.example:70000", "localhost", "127.0.0.1:80", "https://u:hunter2@a b", "10.0.0.0/8"} {
		_, err := parseHosts([]string{text})
		require.ErrorContains(t, err, "--sandbox-host", text)
		require.NotContains(t, err.Error(), "hunter2")
	}
}

func TestIsPublic(t *testing.T) {
	t.Parallel()
	own := []net.Addr{&net.IPNet{IP: net.ParseIP("203.0.113.7"), Mask: net.CIDRMask(24, 32)}}
	for _, text := range []string{
		"127.0.0.2", "0.0.0.0", "10.1.2.3", "172.17.0.1", "192.168.1.1", "169.254.1.1", "100.100.1.1", "224.0.0.1", "203.0.113.9",
		"::", "::1", "::ffff:10.0.0.1", "fd00::1", "fe80::1", "64:ff9b::a00:1", "2002:a00:1::",
	} {
		require.False(t, isPublic(netip.MustParseAddr(text), own), text)
	}
	for _, text := range []string{"198.51.100.1", "::ffff:198.51.100.1", "2001:db8::1"} {
		require.True(t, isPublic(netip.MustParseAddr(text), own), text)
	}
}
