// Package visible removes what a tracker doesn't display from an untrusted text. The person who approves such a text
// has not seen those parts, so they must not reach a bot (W15, outsiders).
package visible

import "strings"

// Title returns a plain text without HTML comments and invisible characters.
func Title(text string) string { return withoutComments(withoutInvisible(text)) }

// Markdown returns a text without the words that its rendering hides. Code and the addresses of links stay.
func Markdown(text string) string {
	if strings.ContainsAny(text, "<[`~|") {
		text = withoutHiddenWords(text)
	}
	return Title(text)
}

// withoutInvisible removes Unicode's tags and further variation selectors, which can spell any text.
func withoutInvisible(text string) string {
	return strings.Map(func(r rune) rune {
		if r >= 0xE0000 && r <= 0xE01EF {
			return -1
		}
		return r
	}, text)
}

// withoutComments removes HTML comments, also those in what looks like code: raw HTML around it can make a tracker
// hide them anyway.
func withoutComments(text string) string {
	if !strings.Contains(text, "<!--") {
		return text
	}
	var out []byte
	closable := strings.LastIndex(text, "-->")
	for i := 0; i < len(text); i++ {
		out = append(out, text[i])
		start := len(out) - len("<!--")
		if start < 0 || string(out[start:]) != "<!--" { // a removal may also have formed it
			continue
		}
		switch {
		case closable >= i-1:
			out = out[:start]
			i += strings.Index(text[i-1:], "-->") + 1
		case start == 0 || out[start-1] != '`': // it is never closed, and not just mentioned
			return string(out[:start])
		}
	}
	return string(out)
}
