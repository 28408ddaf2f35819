package words

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/wording"
)

// Style says what a part of a phrase is.
type Style int

// The styles.
const (
	Plain Style = iota
	Name        // a column, board, bot, person or time
	Label
	ConsumedLabel // a launch removes it
	Code
)

// Part is a text with one style. The text is not escaped.
type Part struct {
	Style Style
	Text  string
}

// Phrase is a sentence, or a piece of one.
type Phrase []Part

// String returns the phrase without markup.
func (p Phrase) String() string {
	var out strings.Builder
	for _, part := range p {
		out.WriteString(part.Text)
	}
	return out.String()
}

func plain(text string) Phrase  { return Phrase{{Plain, text}} }
func strong(text string) Phrase { return Phrase{{Name, text}} }
func code(text string) Phrase   { return Phrase{{Code, text}} }

// say replaces each {} of a constant pattern by the next phrase.
func say(pattern string, phrases ...Phrase) (out Phrase) {
	for i, text := range strings.Split(pattern, "{}") {
		if i > 0 {
			out = append(out, phrases[i-1]...) //nolint:gosec // a pattern is constant, and has a phrase for each {}
		}
		if text != "" {
			out = append(out, Part{Plain, text})
		}
	}
	return out
}

// each returns the result of a function for each item.
func each[T, R any](items []T, f func(T) R) (out []R) {
	for _, item := range items {
		out = append(out, f(item))
	}
	return out
}

// join lists phrases: "a, b and c".
func join(list []Phrase, conjunction string) Phrase {
	last := len(list) - 1
	if last < 1 {
		return slices.Concat(list...)
	}
	return slices.Concat(separated(list[:last], ", "), plain(" "+conjunction+" "), list[last])
}

// separated puts the same separator between all phrases.
func separated(list []Phrase, separator string) (out Phrase) {
	for i, p := range list {
		if i > 0 {
			out = append(out, Part{Plain, separator})
		}
		out = append(out, p...)
	}
	return out
}

// capital returns the phrase with a capital letter, unless it begins with a user's text.
func capital(p Phrase) Phrase {
	if p[0].Style != Plain {
		return p
	}
	return append(plain(wording.Capital(p[0].Text)), p[1:]...)
}
