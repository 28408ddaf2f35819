package changejson

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// textPiece is how many bytes of a text are encoded at once.
const textPiece = 32 << 10

// LongTexts keeps the long texts of a change out of its JSON, where each could take six times its size, and be copied
// several times. It has the texts by their placeholders.
type LongTexts map[string]string

// Shorten returns a short text as it is, and a placeholder for a long one.
func (l LongTexts) Shorten(text string) string {
	if len(text) <= textPiece {
		return text
	}
	placeholder := rand.Text()
	l[placeholder] = text
	return placeholder
}

// Restore replaces the placeholders in a change with their texts.
func (l LongTexts) Restore(c *tracker.CardChange) {
	for _, field := range textsOf(c) {
		if text, found := l[*field]; found {
			*field = text
		}
	}
}

// ReplaceControls replaces the control characters in a change's texts with U+FFFD, except line breaks and tabs.
func ReplaceControls(c *tracker.CardChange) {
	replace := func(r rune) rune {
		if unicode.IsControl(r) && !strings.ContainsRune("\n\r\t", r) {
			return unicode.ReplacementChar
		}
		return r
	}
	for _, field := range textsOf(c) {
		*field = strings.Map(replace, *field)
	}
}

// textsOf returns the fields that may have any length, in the order of their JSON.
func textsOf(c *tracker.CardChange) (fields []*string) {
	for _, content := range []*tracker.CardContent{c.Create, c.Import} {
		if content != nil {
			fields = append(fields, &content.Title, &content.Body)
		}
	}
	for _, field := range []*string{c.Title, c.Body, &c.Comment} {
		if field != nil {
			fields = append(fields, field)
		}
	}
	return fields
}

// Write writes the bytes that json.Marshal returns for the change, and never holds all of them.
func Write(w io.Writer, c tracker.CardChange) error {
	c.Create = copyOf(c.Create)
	c.Import = copyOf(c.Import)
	c.Title = copyOf(c.Title)
	c.Body = copyOf(c.Body)
	long := make(LongTexts)
	fields := textsOf(&c)
	for _, field := range fields {
		*field = long.Shorten(*field)
	}
	rest, err := json.Marshal(c)
	if err != nil {
		return err
	}
	for _, field := range fields {
		text, found := long[*field]
		if !found {
			continue
		}
		var before []byte
		before, rest, _ = bytes.Cut(rest, []byte(*field))
		if _, err := w.Write(before); err != nil {
			return err
		}
		if err := writeEscaped(w, text); err != nil {
			return err
		}
	}
	_, err = w.Write(rest)
	return err
}

func copyOf[T any](p *T) *T {
	if p == nil {
		return nil
	}
	return new(*p)
}

// writeEscaped writes the JSON of a text without its quotes.
func writeEscaped(w io.Writer, text string) error {
	for text != "" {
		end := min(textPiece, len(text))
		for n := 1; n < utf8.UTFMax && end < len(text) && !utf8.RuneStart(text[end]); n++ {
			end++
		}
		quoted, err := json.Marshal(text[:end])
		if err != nil {
			return err
		}
		if _, err := w.Write(quoted[1 : len(quoted)-1]); err != nil {
			return err
		}
		text = text[end:]
	}
	return nil
}
