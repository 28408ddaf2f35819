package tracker

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// Typed returns the part of a comment that its author typed: without quotations, HTML comments, and what
// a mail program adds to a reply. Code blocks stay as they are.
func Typed(comment string) string {
	text, _ := typed(comment)
	return text
}

// WithoutMail returns Typed of a reply by mail, and any other comment as it is.
func WithoutMail(comment string) string {
	if text, byMail := typed(comment); byMail && text != "" {
		return text
	}
	return comment
}

// formattedCommand matches a command in a code span or with emphasis, as it is copied from instructions.
var formattedCommand = lazyregexp.MustCompile("^`+ ?(/[^`\n]*)`+|^\\*+(/[^*\n]*)\\*+")

// TypedCommand returns the command with which the typed part of a person's comment starts; the zero
// value if there is none.
func TypedCommand(comment string) Command {
	return ParseCommand(formattedCommand.ReplaceAllString(trimInvisible(Typed(comment)), "$1$2"))
}

var (
	quotation = lazyregexp.MustCompile(`^ {0,3}>($|[^=])`)
	// quoteSource matches the line that Forgejo puts before the quotation of a quote reply.
	quoteSource = lazyregexp.MustCompile(`^@\S+ wrote in https?://\S+:\s*$`)
	// mailDate and mailAddress are the parts of "On 4 May 2026, Mona <m@example.com> wrote:" that all
	// languages have. GitHub masks addresses with asterisks.
	mailDate    = lazyregexp.MustCompile(`20\d\d|\d:\d\d|^On \pL+day`)
	mailAddress = lazyregexp.MustCompile(`@\S+ ?>|\*\*\*@`)
	// mailHeaders matches the start of an earlier mail that follows without quotation marks.
	mailHeaders = lazyregexp.MustCompile(`^(-{3,} ?Original Message ?-{3,}|(_{8,}\n)?\*?(From|Von|De|Da|Van|Från|Od|От|发件人|差出人) ?[:：].*@.*\n\*?\pL[\pL ]*[:：])`)
	mailFooter  = lazyregexp.MustCompile(`^((—|--)\n)?(Reply to this email directly|You are receiving this because)`)
	mailProgram = lazyregexp.MustCompile(`^(Sent from (my (iPhone|iPad|Android|Galaxy|Samsung|phone|mobile)|Mail for|Outlook|Yahoo Mail|Proton ?Mail)|Get Outlook for)[^,]*$`)
)

func typed(comment string) (text string, byMail bool) {
	lines, byMail := typedLines(comment)
	return joinLines(lines), byMail
}

func typedLines(comment string) (own []commentLine, byMail bool) {
	lines := visibleLines(comment)
	for i := 0; i < len(lines); i++ {
		if lines[i].code {
			own = append(own, lines[i])
			continue
		}
		ahead := joinTrimmed(lines[i:min(i+3, len(lines))])
		n := attributionLines(lines[i:])
		if mailHeaders.MatchString(ahead) || mailFooter.MatchString(ahead) || n > 0 && !startsQuoted(lines[i+n:]) {
			byMail = true
			break
		}
		switch {
		case n > 0: // the author may continue below the quotation
			byMail = true
			i += n - 1
		case quoteSource.MatchString(lines[i].text) && startsQuoted(lines[i+1:]):
		case !quotation.MatchString(lines[i].text):
			own = append(own, lines[i])
		}
	}
	return withoutSignature(own, byMail), byMail
}

func joinLines(lines []commentLine) string {
	var b strings.Builder
	for _, line := range lines {
		b.WriteString(line.text + "\n")
	}
	return strings.TrimSpace(b.String())
}

// attributionLines returns how many of the first lines say who wrote a quoted mail: 0, 1, or 2 if the
// sentence is wrapped.
func attributionLines(lines []commentLine) int {
	if !mailDate.MatchString(lines[0].text) || quotation.MatchString(lines[0].text) {
		return 0
	}
	for n := 1; n <= min(2, len(lines)); n++ {
		text := joinTrimmed(lines[:n])
		switch {
		case n == 2 && mailDate.MatchString(lines[1].text): // the sentence begins there
		case !strings.HasSuffix(text, ":") && !strings.HasSuffix(text, "："):
		case mailAddress.MatchString(text), strings.HasSuffix(text, "wrote:") && startsQuoted(lines[n:]):
			return n
		}
	}
	return 0
}

func startsQuoted(lines []commentLine) bool {
	i := slices.IndexFunc(lines, func(l commentLine) bool { return !l.blank() })
	return i >= 0 && quotation.MatchString(lines[i].text)
}

// withoutSignature returns the lines before a signature. Outside mail, "--" directly below a line of
// text makes that a heading.
func withoutSignature(lines []commentLine, byMail bool) []commentLine {
	for i, line := range lines {
		text := strings.TrimSuffix(line.text, "\r")
		switch {
		case line.code || i == 0:
		case text == "-- ", text == "--" && (byMail || lines[i-1].blank()):
			return lines[:i]
		case mailProgram.MatchString(text) && joinTrimmed(lines[i+1:]) == "":
			return lines[:i]
		}
	}
	return lines
}

// commentLine is a line of a comment. code is set inside a fenced code block.
type commentLine struct {
	text string
	code bool
}

func (l commentLine) blank() bool { return strings.TrimSpace(l.text) == "" }

// joinTrimmed joins lines without the white space around each. Blank lines at the start stay.
func joinTrimmed(lines []commentLine) string {
	var b strings.Builder
	for _, line := range lines {
		b.WriteString(strings.TrimSpace(line.text) + "\n")
	}
	return strings.TrimRight(b.String(), "\n")
}

var (
	codeFence = lazyregexp.MustCompile("^\\s*(?:(?:[-*+]|\\d+[.)]) +)?(?:(`{3,})[^`]*$|(~{3,}))")
	codeSpan  = lazyregexp.MustCompile("^`+([^`\n]+`+)?")
)

// visibleLines splits Markdown into lines, without the HTML comments outside code.
func visibleLines(text string) (lines []commentLine) {
	fence := ""
	for text != "" {
		first, rest, _ := strings.Cut(text, "\n")
		line := commentLine{text: first, code: true}
		switch opening, trimmed := codeFence.FindStringSubmatch(first), strings.TrimSpace(first); {
		case fence != "":
			if strings.HasPrefix(trimmed, fence) && strings.Trim(trimmed, fence[:1]) == "" {
				fence = ""
			}
		case opening != nil:
			fence = opening[1] + opening[2]
		default:
			line.code = false
			line.text, rest = cutVisibleLine(text)
		}
		lines = append(lines, line)
		text = rest
	}
	return lines
}

// cutVisibleLine cuts text at the first line break outside an HTML comment, and leaves the comments out.
func cutVisibleLine(text string) (line, rest string) {
	var b strings.Builder
	for text != "" && text[0] != '\n' {
		if strings.HasPrefix(text, "<!--") {
			_, after, closed := strings.Cut(text[len("<!"):], "-->")
			if closed || strings.TrimSpace(b.String()) == "" { // an open one at the start of a line hides all that follows
				text = after
				continue
			}
		}
		n := 1
		if text[0] == '`' {
			n = len(codeSpan.FindString(text))
		}
		b.WriteString(text[:n])
		text = text[n:]
	}
	return b.String(), strings.TrimPrefix(text, "\n")
}
