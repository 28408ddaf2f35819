package provider

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/githubaddr"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// closesMax is how many issues a pull request is linked to by its text.
const closesMax = 50

// These are parts of closing.
const (
	emphasis = `(?:[*_~]|</?(?:b|strong|i|em|u|ins)>)*`
	space    = `[ \t\x{a0}]`
)

var (
	// closing matches a closing keyword and the reference after it: #12, GH-12, octo/hello#12, or an
	// issue's URL, which may be that of a Markdown link. Either may be emphasized.
	closing = regexp.MustCompile(`(?i)\b_*(?:close[sd]?|fix(?:e[sd])?|resolve[sd]?)` +
		emphasis + `(?:` + space + `*:` + emphasis + space + `*|` + space + `+)` + emphasis +
		`(?:(?:([\w.-]+/[\w.-]+)?#|gh-)(\d+)|(?:<|\[[^\]\n]*\]\()?(https?://[^\s/]+/[\w.-]+/[\w.-]+/issues/\d+))_*\b`)
	// notProse matches HTML comments and code, where templates have examples of those keywords.
	notProse = regexp.MustCompile("(?s)<!--.*?(?:-->|$)|```.*?(?:```|$)|~~~.*?(?:~~~|$)|`[^`\n]*`")
)

// Closes returns the URLs of the issues that the text of a pull request says it closes, in its own
// repository and those that the hook follows.
func Closes(hook *trigger.Hook, repository, text string) (urls []string) {
	for _, m := range closing.FindAllStringSubmatch(notProse.ReplaceAllString(text, "\n"), -1) {
		url := cmp.Or(m[3], fmt.Sprintf("%s/%s/issues/%s", hook.ServerURL(), cmp.Or(m[1], repository), m[2]))
		a, err := githubaddr.Parse(url)
		_, _, isCard := tracker.ParseCard(url)
		followed := strings.EqualFold(a.Repository(), repository) || hook.Owns(a.Repository())
		if err == nil && isCard && followed && hook.IsOn(a.Server) && !slices.Contains(urls, url) && len(urls) < closesMax {
			urls = append(urls, url)
		}
	}
	return urls
}
