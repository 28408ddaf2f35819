// Package disarm prepares an agent's text for a forge. The text keeps its formatting, but mentions nobody, loads no
// image, closes no issue and is no bot's command.
package disarm

import (
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/text"

	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

const (
	// joiner is invisible, and no part of a word for a forge.
	joiner = "\u2060"
	// passesMax bounds the passes over a text. One can change what is code, by turning an HTML block into prose.
	passesMax = 4
	// referenceWithin is how far behind a keyword its reference is searched.
	referenceWithin = 500
	// beforeReference matches what may stand between a keyword and the name of an issue.
	beforeReference = `^(?:[*_~]|</?\w+>)*[\s\p{Zs}:](?:\W|_|</?\w+>)*(?:\[[^\]]*\]\()?\S*`
	// forgeIssue matches the name of an issue on GitHub or Gitea, up to its first digit.
	forgeIssue = `[#!]\d|(?:\b|_)(?i:gh)-\d|` + address.NumberedPattern
)

var (
	keyword = lazyregexp.MustCompile(`(?i)(?:clos|resolv|complet)(?:e[sd]?|ing)|fix(?:e[sd]|ing)?|reopen(?:s|ed)?`)
	// reference matches what follows a keyword that names an issue: of GitHub, Gitea, Linear or Jira.
	reference = lazyregexp.MustCompile(beforeReference + `(?:` + forgeIssue + `|[A-Z]-\d)`)
	// command matches a line that starts with /name, also after mentions, in emphasis or in a code span, but not with a path.
	command = lazyregexp.MustCompile("(?m)^([\\s\\p{Zs}\\p{Cf}`*]*(?:@\\S+?[\\t\\p{Zs}]+[`*]*)*/)([\\pL\\pN][\\pL\\pM\\pN_-]*[:,.!?`*]*(?:$|[ \\t\\r\\f\\p{Zs}]))")
	skipsCI = lazyregexp.MustCompile(`(?i)\[(?:(?:skip|no) (?:ci|actions)|(?:ci|actions) skip)\]|skip-checks:`)
	mention = lazyregexp.MustCompile(`(^|[^a-zA-Z0-9])@+([^\s@\x{2060}])`)
	webURL  = lazyregexp.MustCompile(`https?://[^\s<>()\[\]]+`)
	// profile matches the URL of a member's profile, which Linear turns into a mention.
	profile = lazyregexp.MustCompile(`(?i)(linear\\?\.app\\?/[^\s/]+/)p(rofiles\\?/)`)
	// markup matches an image, Gitea's [[image]], an entity, an autolink, or the start of other HTML.
	markup = lazyregexp.MustCompile(`!*\[(?:\\?\[)+|!+\[|&(?:#|\w+;)|<https?://[^\s<>]+>|<[a-zA-Z/!?]`)
	// extended matches a footnote, a definition or a formula. Behind one, forges disagree with parser on what is code.
	extended = lazyregexp.MustCompile(`(?m)\[\^[^\]]*\]:|^[\s>]*:\s|\$\$|\$.*\x60 ?\z`)

	parser = goldmark.New(goldmark.WithExtensions(extension.GFM)).Parser()
)

// Markdown disarms a description or a comment. An image becomes a link, and HTML is shown as text. A code block
// that is left open is closed, so that text may follow.
//
// Code keeps its mentions and markup. It does lose closing keywords and commands, because a squash merge copies a
// description into a commit message, and bots read the source of a comment.
func Markdown(s string) string {
	s = directives(s)
	for range passesMax {
		next := outsideCode(s)
		if next == s {
			return closeFence(s)
		}
		s = next
	}
	return closeFence(prose(s))
}

// directives disarms closing keywords and commands.
func directives(s string) string { return directivesFor(s, reference.MatchString) }

// directivesFor is directives with its own test of whether the text after a keyword names an issue.
func directivesFor(s string, namesIssue func(string) bool) string {
	s = skipsCI.ReplaceAllStringFunc(s, func(m string) string { return m[:1] + joiner + m[1:] })
	var out strings.Builder
	done := 0
	for _, at := range keyword.FindAllStringIndex(s, -1) {
		if namesIssue(s[at[1]:min(len(s), at[1]+referenceWithin)]) {
			out.WriteString(s[done:at[0]+1] + joiner)
			done = at[0] + 1
		}
	}
	return command.ReplaceAllString(out.String()+s[done:], "${1}"+joiner+"${2}")
}

// mentions disarms mentions. URLs and e-mail addresses keep working.
func mentions(s string) string {
	s = profile.ReplaceAllString(s, "${1}%70${2}")
	s = webURL.ReplaceAllStringFunc(s, func(url string) string { return mention.ReplaceAllString(url, "${1}%40${2}") })
	for mention.MatchString(s) { // matches can overlap
		s = mention.ReplaceAllString(s, "${1}@"+joiner+"${2}")
	}
	return s
}

// prose disarms Markdown that is not code.
func prose(s string) string {
	return markup.ReplaceAllStringFunc(mentions(s), func(m string) string {
		switch {
		case m == "&amp;", m == "&lt;", m == "&gt;", strings.HasSuffix(m, ">"):
			return m
		case m[0] == '&':
			return "&amp;" + m[1:]
		case m[0] == '<':
			return "&lt;" + m[1:]
		}
		return strings.TrimSuffix(strings.ReplaceAll(strings.TrimLeft(m, "!"), "[", "["+joiner), joiner)
	})
}

// outsideCode applies prose to all but code blocks and code spans.
func outsideCode(s string) string {
	var out strings.Builder
	done := 0
	for _, code := range codeSegments(s) {
		if code.Start < done {
			continue
		}
		if extended.MatchString(s[done:code.Start]) {
			break
		}
		out.WriteString(prose(s[done:code.Start]) + s[code.Start:code.Stop])
		done = code.Stop
	}
	return out.String() + prose(s[done:])
}

// codeSegments returns the contents of code blocks and code spans, in order.
func codeSegments(s string) (segments []text.Segment) {
	_ = ast.Walk(parser.Parse(text.NewReader([]byte(s))), func(node ast.Node, entering bool) (ast.WalkStatus, error) {
		switch t, isText := node.(*ast.Text); {
		case !entering:
		case node.Kind() == ast.KindFencedCodeBlock, node.Kind() == ast.KindCodeBlock:
			segments = append(segments, node.Lines().Sliced(0, node.Lines().Len())...)
		case isText && node.Parent().Kind() == ast.KindCodeSpan:
			segments = append(segments, t.Segment)
		}
		return ast.WalkContinue, nil
	})
	return segments
}

var fence = lazyregexp.MustCompile("(?m)^ {0,3}(`{3,}|~{3,})")

// closeFence closes a code block that would swallow a paragraph after the text.
func closeFence(s string) string {
	const paragraph = "\n\nx"
	open := func(s string) bool {
		code := codeSegments(s + paragraph)
		return len(code) > 0 && code[len(code)-1].Stop == len(s+paragraph)
	}
	if !open(s) {
		return s
	}
	longest := make(map[byte]string)
	for _, m := range fence.FindAllStringSubmatch(s, -1) {
		longest[m[1][0]] = max(longest[m[1][0]], m[1])
	}
	if closed := s + "\n" + longest['`']; !open(closed) {
		return closed
	}
	return s + "\n" + longest['~']
}
