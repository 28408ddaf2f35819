package web

import (
	"crypto/sha256"
	"encoding/binary"
	"html/template"
	"strconv"
	"strings"
	"unicode"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// This file draws labels and people. A colour depends only on a name, so it is the same on each page and replica.

// hues is the number of the classes hue0, hue1, … in style.css. They go from red over green and blue to pink.
const hues = 12

// colour is one of the style sheet's colours. A deep colour is the stronger of a hue's two shades.
type colour struct {
	hue  int
	deep bool
}

// commonLabels keeps the labels that most projects have from sharing a colour.
var commonLabels = map[string]colour{
	"bug": {hue: 0}, "blocked": {hue: 1}, "stale": {hue: 2}, "invalid": {hue: 3}, "help wanted": {hue: 4}, "enhancement": {hue: 6},
	"documentation": {hue: 8}, "good first issue": {hue: 9}, "question": {hue: 11},
	"urgent": {hue: 0, deep: true}, "wontfix": {hue: 2, deep: true}, "feature": {hue: 6, deep: true},
	"duplicate": {hue: 8, deep: true}, "security": {hue: 10, deep: true},
}

// colourOf picks a colour by the hash of a name, ignoring case. It leaves red to bug and urgent.
func colourOf(name string) colour {
	sum := sha256.Sum256([]byte(tracker.Fold(name)))
	return colour{hue: 1 + int(binary.BigEndian.Uint16(sum[:]))%(hues-1), deep: sum[2]%2 == 1}
}

func (c colour) class() string {
	class := "hue" + strconv.Itoa(c.hue)
	if c.deep {
		class += " deep"
	}
	return class
}

// labelTag draws a label. An armed label, which a launch consumes, has a green outline instead of its colour.
func labelTag(name string, armed bool) template.HTML {
	c, isCommon := commonLabels[tracker.Fold(name)]
	if !isCommon {
		c = colourOf(name)
	}
	class := c.class()
	if armed {
		class = "armed"
	}
	return template.HTML(`<span class="label ` + class + `">` + template.HTMLEscapeString(name) + `</span>`) //nolint:gosec // escaped
}

// avatar draws a person's initials. The style sheet inserts them, so they are not part of the page's text.
func avatar(name string) template.HTML {
	text := template.HTMLEscapeString(name)
	person, _, _ := strings.Cut(name, " (") // without a note, such as (API token)
	attributes := `class="who ` + colourOf(person).class() + `" role="img" aria-label="` + text + `" title="` + text + `"`
	return template.HTML(`<i ` + attributes + ` data-initials="` + initials(person) + `"></i>`) //nolint:gosec // escaped, and initials are letters or digits
}

// initials returns the first letters of a name's first and last word, or the first two letters of its only word.
func initials(name string) string {
	name, _, _ = strings.Cut(strings.TrimPrefix(name, "@"), "@") // colleagues share the domain of their addresses
	parts := strings.FieldsFunc(name, func(r rune) bool { return !unicode.In(r, unicode.Letter, unicode.Digit, unicode.Mark) })
	if len(parts) == 0 {
		return "?"
	}
	first := []rune(parts[0])
	last := []rune(parts[len(parts)-1])
	initial := string(unicode.ToUpper(first[0]))
	switch {
	case unicode.Is(unicode.Lo, first[0]): // two letters of a script without case, such as Chinese, are too wide
		return initial
	case len(parts) > 1:
		return initial + string(unicode.ToUpper(last[0]))
	case len(first) > 1:
		return initial + string(first[1])
	}
	return initial
}
