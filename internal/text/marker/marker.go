// Package marker has the hidden line by which triggerd recognizes its own comments and issues on a tracker.
package marker

import (
	"strings"

	"github.com/google/uuid"
)

const (
	opening = "<!-- triggerd "
	closing = " -->"
)

// Of returns the marker with a key.
func Of(key string) string { return opening + key + closing }

// CutFromIssue returns an issue's body without its marker, and the marker's key, which is a UUID. If there is no
// such marker, the key is empty.
func CutFromIssue(body string) (text, key string) {
	at := strings.LastIndex(body, opening)
	if at < 0 {
		return body, ""
	}
	key, rest, _ := strings.Cut(body[at+len(opening):], closing)
	if uuid.Validate(key) != nil {
		return body, ""
	}
	return strings.TrimRight(body[:at], "\r\n") + rest, key
}
