// Package lockstate reads the reasons for locking a conversation, and has the texts that stand for a lock with its reason.
package lockstate

import (
	"strings"
	"unicode"
)

// Unlocked is the text of a conversation that is not locked.
const Unlocked = "unlocked"

const (
	locked       = "locked"
	beforeReason = " as "
)

// Reasons returns the reasons in their stored spelling, which is GitHub's.
func Reasons() []string { return []string{"resolved", "off-topic", "too heated", "spam"} }

// ParseReason returns the stored spelling of a reason such as "Off topic" or "TOO_HEATED"; "" if there is no such reason.
func ParseReason(typed string) string {
	for _, reason := range Reasons() {
		if strings.EqualFold(joined(typed), joined(reason)) {
			return reason
		}
	}
	return ""
}

func joined(words string) string {
	separates := func(r rune) bool { return r == '-' || r == '_' || unicode.IsSpace(r) }
	return strings.Join(strings.FieldsFunc(words, separates), "")
}

// Text returns "unlocked", "locked", or a text such as "locked as spam".
func Text(isLocked bool, reason string) string {
	switch {
	case !isLocked:
		return Unlocked
	case reason == "":
		return locked
	}
	return locked + beforeReason + reason
}

// Parse is the reverse of Text. The empty text is unlocked too.
func Parse(text string) (isLocked bool, reason string) {
	state, reason, _ := strings.Cut(text, beforeReason)
	return state == locked, reason
}
