// Package pausedby has the values of a trigger's PausedBy that concern its policy or members. They are no field of their own,
// so that whoever ends or replaces the pause also removes them, even in a version that knows no policies.
package pausedby

import "strings"

// Apply pauses a trigger that its policy's file has dropped, until the listed triggers are saved.
const Apply = "system:apply"

// ApplyWhy explains that pause.
const ApplyWhy = "the file of its policy has dropped it. If this pause stays, apply the file again"

const policyPrefix = "policy:"

// Policy returns the value for somebody who pauses a whole policy.
func Policy(person string) string { return policyPrefix + person }

// IsPolicy reports whether the trigger was paused with its policy.
func IsPolicy(by string) bool { return strings.HasPrefix(by, policyPrefix) }

// Person returns who has set the pause, of the trigger or of its policy.
func Person(by string) string {
	return strings.TrimPrefix(strings.TrimPrefix(by, policyPrefix), memberPrefix)
}

const memberPrefix = "member:"

// Member returns the value for a member who pauses a trigger or a bot.
func Member(person string) string { return memberPrefix + person }

// IsMember reports whether a member has set the pause.
func IsMember(by string) bool { return strings.HasPrefix(by, memberPrefix) }

// Yields reports whether a pause of the trigger alone replaces this one, and so outlasts it.
func Yields(by string) bool { return by == Apply || IsPolicy(by) }

// OverridesMember reports whether a new pause replaces an earlier one, because only the earlier one is a member's.
func OverridesMember(by, earlier string) bool { return IsMember(earlier) && !IsMember(by) }
