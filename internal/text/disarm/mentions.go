package disarm

import (
	"slices"
	"strings"

	"github.com/yuin/goldmark/text"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// liveMention matches a mention that is not disarmed. Its login may have the escapes of Literal.
var liveMention = lazyregexp.MustCompile(`(?:^|[\s(,;*])(@[\pL\pN]+(?:(?:\\?[._-])+[\pL\pN]+)*)`)

// ReplaceMentions replaces the mentions in Markdown that are neither disarmed nor code. If replace returns "", the mention stays.
func ReplaceMentions(s string, replace func(login string) string) string {
	code := codeSegments(s)
	var out strings.Builder
	done := 0
	for _, at := range liveMention.FindAllStringSubmatchIndex(s, -1) {
		start, end := at[2], at[3]
		inCode := slices.ContainsFunc(code, func(c text.Segment) bool { return c.Start <= start && start < c.Stop })
		if inCode || strings.HasPrefix(s[end:], "/") { // a team, or a package
			continue
		}
		if with := replace(strings.ReplaceAll(s[start+1:end], `\`, "")); with != "" {
			out.WriteString(s[done:start] + with)
			done = end
		}
	}
	return out.String() + s[done:]
}
