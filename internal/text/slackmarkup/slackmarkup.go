// Package slackmarkup writes text for Slack, which reads <…> as a link or a mention
// (https://docs.slack.dev/messaging/formatting-message-text).
package slackmarkup

import (
	"net/url"
	"sort"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

const (
	// maxRunes is the length that Slack recommends for a text (https://docs.slack.dev/reference/methods/chat.postMessage).
	maxRunes = 4000
	// targetMaxBytes limits the URL of a link, which can't be shortened.
	targetMaxBytes = 3000
)

var (
	escaper   = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")
	unescaper = strings.NewReplacer("&amp;", "&", "&lt;", "<", "&gt;", ">")
	// linkStart matches the beginning of a link's target.
	linkStart = lazyregexp.MustCompile(`^(?i:https?://|slack://|mailto:|tel:)`)
	// fixedTarget matches a mention or a date. Only an author may write these.
	fixedTarget = lazyregexp.MustCompile(`^(?:@[\w.-]+|#[CDG][A-Z0-9]+|!(?:here|channel|everyone|subteam\^\w+|date\^\d+\^.+))$`)
	// userTarget matches the mention of one person by id.
	userTarget = lazyregexp.MustCompile(`^@[UW][A-Z0-9]+$`)
)

// Escape returns a text that Slack shows as it is, without mentions and links. It cuts a text that is too long.
func Escape(text string) string { return escaper.Replace(cut(text, maxRunes)) }

// Unescape returns a message with the characters that Slack shows for its entities. The result is only for reading.
func Unescape(message string) string { return unescaper.Replace(message) }

func cut(text string, limit int) string {
	if utf8.RuneCountInString(text) <= limit {
		return text
	}
	return string([]rune(text)[:limit-1]) + "…"
}

// Part is a piece of a template's result.
type Part struct {
	Text string
	// IsValue is set for the value of an expression, and unset for the author's own text.
	IsValue bool
}

// Compose returns the message for a template's result. It keeps the links and mentions that the author has begun and
// ended, and escapes everything else. If the message is too long, Compose cuts the longest values first.
func Compose(parts []Part) string {
	var m message
	for tokens := tokenize(parts); len(tokens) > 0; {
		length := markupLength(tokens)
		if length == 0 || !m.addMarkup(tokens[1:length-1]) {
			length = 1
			m.add(tokens[0])
		}
		tokens = tokens[length:]
	}
	m.shorten(true)
	m.shorten(false)
	var out strings.Builder
	for _, p := range m {
		if p.isMarkup {
			out.WriteString(p.Text)
		} else {
			out.WriteString(escaper.Replace(p.Text))
		}
	}
	return out.String()
}

func (p Part) is(delimiter string) bool { return !p.IsValue && p.Text == delimiter }

// tokenize splits the author's text, so that each <, | and > is a part of its own.
func tokenize(parts []Part) (tokens []Part) {
	for _, p := range parts {
		if p.IsValue {
			tokens = append(tokens, p)
			continue
		}
		for rest := p.Text; rest != ""; {
			end := strings.IndexAny(rest, "<|>")
			if end < 0 {
				end = len(rest)
			}
			end = max(end, 1)
			tokens = append(tokens, Part{Text: rest[:end]})
			rest = rest[end:]
		}
	}
	return tokens
}

// markupLength returns the number of tokens from a leading < to its > on the same line; 0 if there is no such pair.
func markupLength(tokens []Part) int {
	if !tokens[0].is("<") {
		return 0
	}
	for i, t := range tokens[1:] {
		breaksLine := !t.IsValue && strings.Contains(t.Text, "\n")
		switch {
		case t.is(">"):
			return i + 2
		case t.is("<"), breaksLine:
			return 0
		}
	}
	return 0
}

// piece is text that has yet to be escaped, or finished markup.
type piece struct {
	Part
	isMarkup bool
}

type message []piece

func (m *message) add(p Part) { *m = append(*m, piece{Part: p}) }

func (m *message) addRaw(markup string) { *m = append(*m, piece{Part{Text: markup}, true}) }

// addMarkup adds the link or mention whose tokens stand between < and >. It returns false if they are neither.
func (m *message) addMarkup(tokens []Part) bool {
	end := 0
	for end < len(tokens) && !tokens[end].is("|") {
		end++
	}
	target, ok := targetOf(tokens[:end])
	if !ok {
		return false
	}
	m.addRaw("<" + escaper.Replace(target))
	for _, t := range tokens[end:] {
		if t.IsValue {
			t.Text = strings.Join(strings.Fields(t.Text), " ")
		}
		m.add(t)
	}
	m.addRaw(">")
	return true
}

// targetOf returns what a link or a mention refers to, and whether the tokens may refer to it.
func targetOf(tokens []Part) (target string, ok bool) {
	hasValue := false
	var joined strings.Builder
	for _, t := range tokens {
		if t.IsValue {
			hasValue = true
			t.Text = encode(t.Text)
		}
		joined.WriteString(t.Text)
	}
	target = joined.String()
	isOneWord := !strings.ContainsFunc(target, unicode.IsSpace)
	switch {
	case len(tokens) == 0, len(target) > targetMaxBytes:
		return "", false
	case tokens[0].IsValue:
		return target, isOneWord && IsWebURL(tokens[0].Text)
	case linkStart.MatchString(tokens[0].Text):
		return target, isOneWord
	case hasValue:
		return target, userTarget.MatchString(target)
	}
	return target, fixedTarget.MatchString(target)
}

// IsWebURL reports whether a text is an http or https URL with a host.
func IsWebURL(text string) bool {
	page, err := url.Parse(text)
	return err == nil && page.Host != "" && (page.Scheme == "https" || page.Scheme == "http")
}

// encode percent-encodes the characters that would end the target of a link.
func encode(value string) string {
	var out strings.Builder
	for _, r := range value {
		if unicode.IsSpace(r) || unicode.IsControl(r) || strings.ContainsRune("<|>", r) {
			out.WriteString(url.PathEscape(string(r)))
		} else {
			out.WriteRune(r)
		}
	}
	return out.String()
}

// shorten cuts the longest values, or the longest texts of the author, until the message fits or they are as short as
// they can be. Markup stays whole.
func (m message) shorten(values bool) {
	mayCut := func(p piece) bool { return !p.isMarkup && p.IsValue == values }
	exceeds := func(limit int) bool {
		total := 0
		for _, p := range m {
			length := utf8.RuneCountInString(p.Text)
			if mayCut(p) {
				length = min(length, limit)
			}
			total += length
		}
		return total > maxRunes
	}
	if !exceeds(maxRunes + 1) {
		return
	}
	limit := max(sort.Search(maxRunes+1, exceeds)-1, 1)
	for i, p := range m {
		if mayCut(p) {
			m[i].Text = cut(p.Text, limit)
		}
	}
}
