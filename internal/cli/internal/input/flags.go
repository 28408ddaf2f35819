package input

import (
	"net/netip"
	"slices"

	"github.com/alecthomas/kong"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// FlagNamed returns the command's flag of that name, or nil.
func FlagNamed(command *kong.Node, name string) *kong.Flag {
	if at := slices.IndexFunc(command.Flags, func(f *kong.Flag) bool { return f.Name == name }); at >= 0 {
		return command.Flags[at]
	}
	return nil
}

// Loopback reports whether a host is surely this machine: localhost or a loopback
// address. Another name may be of any address, and no host is all of them.
func Loopback(host string) bool {
	addr, err := netip.ParseAddr(host)
	return host == "localhost" || (err == nil && addr.Unmap().IsLoopback())
}

// CheckRange returns an error that names the flag if n is outside the range.
func CheckRange(flag string, n, least, most int) error {
	if n < least || n > most {
		return tracker.Fieldf(flag, "must be %d to %d", least, most)
	}
	return nil
}
