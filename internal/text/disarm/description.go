package disarm

import (
	"strings"

	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/text"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

const (
	commentStart = "<!--"
	commentEnd   = "-->"
	detailsEnd   = "</details>"
)

var (
	lineBreaks = strings.NewReplacer("\r\n", "\n", "\r", "\n")
	// withoutTags hides all HTML but comments from the parser, and keeps the offsets.
	withoutTags = strings.NewReplacer(commentStart, commentStart, "<", "x")
	// detailsTag matches the start of a section at the start of a line, with its attributes and summary, or its end.
	detailsTag    = lazyregexp.MustCompile(`(?ims)^[ \t]*<details(\s[^<>]*)?>(?:\s*<summary(?:\s[^<>]*)?>(.*?)</summary>)?|</details>`)
	openAttribute = lazyregexp.MustCompile(`(?i)\sopen(?:[\s=]|$)`)
	formattingTag = lazyregexp.MustCompile(`(?i)</?(?:b|i|em|strong|code|h[1-6])>`)
	// escapedDetails matches a paragraph that isolateDetails has written and Markdown has escaped.
	escapedDetails = lazyregexp.MustCompile(`^&lt;(?:/details>|(details(?: open)?>)(?:&lt;summary>(.*)&lt;/summary>)?)$`)
	// extendedBlock matches the start of a formula or a definition, which on some forges can swallow what follows.
	extendedBlock = lazyregexp.MustCompile(`(?m)^( {0,3})(\$\$|\\\[|:[ \t])`)
)

// Description is Markdown for the description of a pull request, which may follow a template. HTML comments outside
// code are removed, and <details> works at the start of a line. Sections that are left open are closed, so that text
// may follow after an empty line.
func Description(s string) string {
	s = isolateDetails(removeComments(lineBreaks.Replace(s)))
	s = extendedBlock.ReplaceAllString(s, "${1}"+joiner+"${2}")
	return directives(restoreDetails(Markdown(strings.Trim(s, "\n"))))
}

// maskLiterals returns a text of the same length, in which no HTML starts in code or after a backslash.
func maskLiterals(s string) string {
	masked := []byte(strings.ReplaceAll(s, `\<`, `\x`))
	for _, code := range codeSegments(withoutTags.Replace(s)) {
		copy(masked[code.Start:], strings.ReplaceAll(s[code.Start:code.Stop], "<", "x"))
	}
	return string(masked)
}

// removeComments removes the HTML comments outside code. One that does not end stays. So does one that starts within
// a line and does not end in its paragraph.
func removeComments(s string) string {
	masked := maskLiterals(s)
	var out strings.Builder
	done := 0
	for {
		before, _, found := strings.Cut(masked[done:], commentStart)
		if !found {
			break
		}
		start := done + len(before)
		comment, _, ends := strings.Cut(s[start:], commentEnd)
		if !ends {
			break
		}
		out.WriteString(s[done:start])
		done = start + len(comment) + len(commentEnd)
		if strings.Contains(comment, "\n\n") && !startsBlock(s[:start]) {
			out.WriteString(commentStart)
			done = start + len(commentStart)
		}
	}
	return out.String() + s[done:]
}

// startsBlock reports whether the last line of a text has at most the markers of lists and quotations.
func startsBlock(before string) bool {
	before = strings.TrimRight(before, " \t>-*+.0123456789")
	return before == "" || strings.HasSuffix(before, "\n")
}

// isolateDetails makes the start and the end of each section a paragraph of one line. What is between them is then
// Markdown, and never part of an HTML block, in which backticks would protect nothing.
func isolateDetails(s string) string {
	var blocks []string
	add := func(block string) {
		if strings.TrimSpace(block) != "" {
			blocks = append(blocks, strings.Trim(block, "\n"))
		}
	}
	done := 0
	depth := 0
	for _, at := range detailsTag.FindAllStringIndex(maskLiterals(s), -1) {
		tag := s[at[0]:at[1]]
		switch parts := detailsTag.FindStringSubmatch(tag); {
		case parts == nil:
			continue
		case !strings.EqualFold(tag, detailsEnd):
			tag = detailsStart(parts[1], parts[2])
			depth++
		case depth > 0:
			tag = detailsEnd
			depth--
		default:
			continue
		}
		add(s[done:at[0]])
		add(tag)
		done = at[1]
	}
	add(s[done:])
	return strings.Join(blocks, "\n\n")
}

// detailsStart returns the start of a section as one line, with no attribute but open, and a summary in plain text.
func detailsStart(attributes, summary string) string {
	tag := "<details>"
	if openAttribute.MatchString(attributes) {
		tag = "<details open>"
	}
	if words := strings.Fields(formattingTag.ReplaceAllString(summary, "")); len(words) > 0 {
		tag += "<summary>" + strings.Join(words, " ") + "</summary>"
	}
	return tag
}

// restoreDetails turns the paragraphs of isolateDetails in a disarmed text back into HTML, and balances them.
func restoreDetails(s string) string {
	var out strings.Builder
	done := 0
	depth := 0
	for node := parser.Parse(text.NewReader([]byte(s))).FirstChild(); node != nil; node = node.NextSibling() {
		if node.Kind() != ast.KindParagraph || node.Lines().Len() != 1 {
			continue
		}
		line := node.Lines().At(0)
		parts := escapedDetails.FindStringSubmatch(s[line.Start:line.Stop])
		afterGap := line.Start == 0 || strings.HasSuffix(s[:line.Start], "\n\n")
		beforeGap := line.Stop == len(s) || strings.HasPrefix(s[line.Stop:], "\n\n")
		tag := detailsEnd
		switch {
		case parts == nil, !afterGap, !beforeGap:
			continue
		case parts[1] != "":
			tag = "<" + parts[1]
			depth++
		case depth > 0:
			depth--
		default:
			continue
		}
		if summary := parts[2]; summary != "" {
			tag += "<summary>" + strings.ReplaceAll(prose(summary), "<", "&lt;") + "</summary>"
		}
		out.WriteString(s[done:line.Start] + tag)
		done = line.Stop
	}
	return out.String() + s[done:] + strings.Repeat("\n\n"+detailsEnd, depth)
}
