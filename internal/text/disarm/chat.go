package disarm

import (
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

var (
	// chatMarkup matches a URL, or the beginning of what a chat reads as a mention (@all, <!here>, <users/all>), as an
	// entity, which may stand for an @, or as the hidden address of a link or an image.
	chatMarkup = lazyregexp.MustCompile(webURL.String() + `|@|<|&(?:#|\w+;)|\]\(`)
	// linkDefinition matches the middle of a definition such as "[a]: https://x", which gives a link a hidden address.
	linkDefinition = lazyregexp.MustCompile(`\]:\s*\S*[:/]`)
	// inURL matches the beginning of a mention or an entity in a URL.
	inURL = lazyregexp.MustCompile(`@|&(?:#|\w+;)`)
)

// Chat returns a text that mentions nobody in Discord, Teams, Mattermost or Google Chat. The text looks the same, and
// its URLs keep working.
func Chat(s string) string {
	s = linkDefinition.ReplaceAllStringFunc(s, func(m string) string { return strings.ReplaceAll(m, "]:", "]"+joiner+":") })
	return chatMarkup.ReplaceAllStringFunc(s, func(m string) string {
		if m[0] != 'h' {
			return m[:1] + joiner + m[1:]
		}
		return inURL.ReplaceAllStringFunc(m, func(m string) string {
			if m == "@" {
				return "%40"
			}
			return "%26" + m[1:]
		})
	})
}
