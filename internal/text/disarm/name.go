package disarm

import (
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

var (
	// nameMarkup matches what an invisible character after it disarms: the middle of a link, the start of an address, a tag,
	// an entity or a mention, and a backslash that would escape something.
	nameMarkup = lazyregexp.MustCompile(`(?i)[\]\\<&@]|:/|\bwww`)
	// markupEnd has, for such a match, what must follow to make it markup. The name's end counts, because text follows it.
	markupEnd = map[string]*lazyregexp.Regexp{
		"]":   lazyregexp.MustCompile(`^(?:[(\[:]|$)`),
		`\`:   lazyregexp.MustCompile(`^(?:[[:punct:]]|$)`),
		"<":   lazyregexp.MustCompile(`^(?:[a-zA-Z/!?]|$)`),
		"&":   lazyregexp.MustCompile(`^#?\w+;`),
		"@":   lazyregexp.MustCompile(`^\S`),
		":/":  lazyregexp.MustCompile(`^/`),
		"www": lazyregexp.MustCompile(`^\.`),
	}
	// nameBlock matches a name that would begin a heading, a quotation, a list or a rule.
	nameBlock = lazyregexp.MustCompile(`^(?:>|(?:#{1,6}|[-+*]|\d{1,9}[.)])(?:\s|$)|[-=]+$)`)
	// pairedMarks match the marks of emphasis and code. An underscore within a word is none.
	pairedMarks = []*lazyregexp.Regexp{
		lazyregexp.MustCompile(`\*`), lazyregexp.MustCompile("`"), lazyregexp.MustCompile(`~`), lazyregexp.MustCompile(`\b_+|_+\b`),
	}
)

// Name returns a name of one line for a text that its reader may show as Markdown, or as plain text. In Markdown, the
// name is no link, tag or mention. An ordinary name stays as it is, and most others gain only invisible characters.
// Only a backslash disarms emphasis and code, so a pair of their marks gets backslashes.
func Name(name string) string {
	var out strings.Builder
	if nameBlock.MatchString(name) {
		out.WriteString(joiner)
	}
	done := 0
	for _, at := range nameMarkup.FindAllStringIndex(name, -1) {
		mark := strings.ToLower(name[at[0]:at[1]])
		if markupEnd[mark].MatchString(name[at[1]:]) {
			out.WriteString(name[done:at[1]] + joiner)
			done = at[1]
		}
	}
	text := out.String() + name[done:]
	for _, marks := range pairedMarks {
		if len(marks.FindAllStringIndex(text, 2)) == 2 {
			text = marks.ReplaceAllStringFunc(text, withBackslashes)
		}
	}
	return text
}

func withBackslashes(marks string) string { return `\` + strings.Join(strings.Split(marks, ""), `\`) }
