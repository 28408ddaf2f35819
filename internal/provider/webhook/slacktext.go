package webhook

import (
	"cmp"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// textFormat is what Slack's markup is converted to.
type textFormat int

const (
	markdown textFormat = iota
	plain
)

var (
	// slackCode matches a code block, whose content is the first group, or inline code.
	slackCode = lazyregexp.MustCompile("(?s)```(.+?)```|`[^`\n]+`")
	// slackReference matches a mention, a channel, a special word or a link, and its optional label.
	slackReference = lazyregexp.MustCompile(`<([@#!][^<>|\s]+|[a-zA-Z][a-zA-Z0-9+.-]*:[^<>|\s]+)(?:\|([^<>]*))?>`)
	slackMention   = lazyregexp.MustCompile(`<@([^<>|\s]+)(?:\|[^<>]*)?>[:,]?[ \t\x{a0}]*`)
	slackBullet    = lazyregexp.MustCompile(`(?m)^([ \t]*)[•◦▪]\x{fe0e}? `)
	// slackQuoteEnd matches the last line of a quote, and the first character of the line after it.
	slackQuoteEnd = lazyregexp.MustCompile(`(?m)^(>.*\n)([^>\n])`)
	slackStyles   = []struct {
		*lazyregexp.Regexp
		markdown string
	}{{styled(`\*`), "**"}, {styled(`_`), "_"}, {styled(`~`), "~~"}}

	slackUnescaper = strings.NewReplacer("&lt;", "<", "&gt;", ">", "&amp;", "&")
	labelEscaper   = strings.NewReplacer(`\`, `\\`, "[", `\[`, "]", `\]`)
	urlEscaper     = strings.NewReplacer("(", "%28", ")", "%29")
)

// styled matches a text between two marks, with the character before it and the one after it. Marks
// inside a word or a path are text.
func styled(mark string) *lazyregexp.Regexp {
	beside := strings.ReplaceAll("*_~", strings.TrimPrefix(mark, `\`), "") // styles can be nested
	return lazyregexp.MustCompile(`(^|[\s(\["'` + beside + `])` + mark + `([^\s` + mark + `](?:[^\n` + mark + `]*[^\s` + mark + `])?)` + mark + `($|[\s)\]"'.,:;!?` + beside + `])`)
}

// withoutMention removes the mentions of a user, unless nothing else would be left.
func withoutMention(text, user string) string {
	rest := slackMention.ReplaceAllStringFunc(text, func(mention string) string {
		if slackMention.FindStringSubmatch(mention)[1] == user {
			return ""
		}
		return mention
	})
	if rest == text {
		return text
	}
	return cmp.Or(strings.TrimSpace(rest), text)
}

// placeholder stands for code or a reference while the text around it is converted. It is a control
// character, which the text no longer has.
const placeholder = "\x00"

// slackVerbatim matches the parts in which the marks of styles are text.
var slackVerbatim = lazyregexp.MustCompile(slackCode.String() + "|" + slackReference.String())

// convert converts a text without control characters.
func (f textFormat) convert(text string) string {
	verbatim := slackVerbatim.FindAllString(text, -1)
	prose := strings.Split(f.prose(slackVerbatim.ReplaceAllString(text, placeholder)), placeholder)
	var out strings.Builder
	for i, part := range verbatim {
		switch block, isBlock := strings.CutPrefix(part, "```"); {
		case isBlock && f == markdown: // its fences need lines of their own
			out.WriteString(strings.TrimRight(prose[i], " "))
			if out.Len() > 0 && !strings.HasSuffix(out.String(), "\n") {
				out.WriteString("\n")
			}
			out.WriteString("```\n" + strings.Trim(asTyped(strings.TrimSuffix(block, "```")), "\n") + "\n```")
			if next := strings.TrimLeft(prose[i+1], " "); !strings.HasPrefix(next, "\n") && (next != "" || i+1 < len(verbatim)) {
				prose[i+1] = "\n" + next
			}
		case part[0] == '<':
			out.WriteString(prose[i] + slackUnescaper.Replace(f.reference(part)))
		case f == markdown:
			out.WriteString(prose[i] + asTyped(part))
		default:
			out.WriteString(prose[i] + asTyped(strings.Trim(part, "`")))
		}
	}
	return out.String() + prose[len(verbatim)]
}

// prose converts styles, lists and quotes.
func (f textFormat) prose(text string) string {
	text = slackUnescaper.Replace(text)
	for _, style := range slackStyles {
		mark := ""
		if f == markdown {
			mark = style.markdown
		}
		for range 2 { // a match takes the space that the next one needs before it
			text = style.ReplaceAllString(text, "${1}"+mark+"${2}"+mark+"${3}")
		}
	}
	if f == plain {
		return text
	}
	// Without an empty line, Markdown continues the quote.
	return slackQuoteEnd.ReplaceAllString(slackBullet.ReplaceAllString(text, "${1}- "), "${1}\n${2}")
}

// asTyped returns code as it was typed: Slack makes links there too.
func asTyped(code string) string {
	return slackUnescaper.Replace(slackReference.ReplaceAllStringFunc(code, plain.reference))
}

// reference converts a match of slackReference. The result is still escaped.
func (f textFormat) reference(text string) string {
	m := slackReference.FindStringSubmatch(text)
	target, label := m[1], m[2]
	switch sign := target[:1]; sign {
	case "@", "#":
		return sign + strings.TrimPrefix(cmp.Or(label, target), sign)
	case "!": // such as here, or a group or a date, which have labels
		return cmp.Or(label, "@"+target[1:])
	}
	// Slack makes a link of whatever looks like a domain, such as setup.py, or like an address.
	scheme, typed := strings.CutSuffix(target, label)
	if label == "" || f == plain || typed && (scheme == "" || scheme == "http://" || scheme == "mailto:" || scheme == "tel:") {
		return cmp.Or(label, target)
	}
	return "[" + labelEscaper.Replace(label) + "](" + urlEscaper.Replace(target) + ")"
}
