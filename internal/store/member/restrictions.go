package member

import (
	"strings"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// PerCardMax is the maximum of a members' trigger's max_per_card.
const PerCardMax = 100

// Restricts reports whether limits have a runs_per_month, which brings the limits on speed with it.
func Restricts(limits trigger.MemberLimits) bool {
	_, limited := limits.RunsPerMonth.Count()
	return limited
}

// NamePrefix keeps a file from taking over a member's trigger or bot by accident.
const NamePrefix = display.MemberPrefix

// Name returns the name that the editor gives to a member's trigger or bot. It leaves room for a number.
func Name(name string) string {
	const longest = 60
	if name == "" || strings.HasPrefix(name, NamePrefix) {
		return name
	}
	name = NamePrefix + name
	if len(name) > longest {
		return strings.TrimRight(name[:longest], "-")
	}
	return name
}

// ShownName returns the name of a members' trigger or bot as members read it.
func ShownName(name string) string { return display.Unprefixed(name) }
