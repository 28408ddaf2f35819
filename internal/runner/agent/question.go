package agent

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const howToAnswer = "Answer **yes** to allow it once, or **always** to allow exactly this request on this card. " +
	"An answer with a condition, or any other, denies it and goes to the agent."

// question returns the Markdown that asks for permission. It fails if a person would not see the whole request.
func (c toolCall) question() (string, error) {
	input := maps.Clone(c.input)
	heading := "Allow the agent to do this?"
	subject := c.title
	if line, key := c.line(); line != "" {
		heading = "Allow the agent to run this command?"
		subject = line
		delete(input, key)
	}
	tool := slices.Compact([]string{string(c.kind), c.server, c.name, c.title})
	tool = slices.DeleteFunc(tool, func(text string) bool { return text == "" || text == subject })
	if slices.Equal(tool, []string{"execute"}) {
		tool = nil
	}
	parts := []string{block(heading, cmp.Or(subject, "(no title)")), block("Tool:", strings.Join(tool, "\n")), block("Paths:", strings.Join(c.paths(), "\n"))}
	for _, content := range c.content {
		switch {
		case content.Diff != nil:
			before := *cmp.Or(content.Diff.OldText, new(string))
			parts = append(parts, block("Change:", content.Diff.Path+"\n"+changedLines(before, content.Diff.NewText)))
			if c.text("content") == content.Diff.NewText { // don't show a file twice
				delete(input, "content")
			}
		case content.Content != nil && content.Content.Content.Text != nil:
			if text := content.Content.Content.Text.Text; text != c.text("description") {
				parts = append(parts, block("The agent adds:", text))
			}
		}
	}
	question := paragraphs(append(parts, block("Arguments:", indented(input)), howToAnswer)...)
	switch {
	case len(question) > trigger.DetailMaxBytes:
		return "", fmt.Errorf("it is longer than %d KiB", trigger.DetailMaxBytes>>10)
	case masksSyntax(question):
		return "", errors.New("masking a secret in it would hide more than the secret")
	}
	return question, nil
}

// masksSyntax reports whether masking the secrets of a text would hide something that a shell acts on.
func masksSyntax(text string) bool {
	masked := redact.Secrets(text)
	return slices.ContainsFunc(strings.Split(";|&$`<> \t\n", ""), func(operator string) bool {
		return strings.Count(masked, operator) != strings.Count(text, operator)
	})
}

// block returns a label, and a text in a fence that the text can't close; "" without a text.
func block(label, text string) string {
	if text == "" {
		return ""
	}
	fence := "```"
	for strings.Contains(text, fence) {
		fence += fence
	}
	return label + "\n\n" + fence + "\n" + blanks.ReplaceAllStringFunc(visible(text), countBlanks) + "\n" + fence
}

// blanks matches what looks empty, including the blank of Braille.
var blanks = regexp.MustCompile(`[ \t\x{2800}]+`)

// countBlanks replaces a wide gap by its length. Trackers don't wrap code, so the line would seem to end there.
func countBlanks(gap string) string {
	const columnsMax, tabColumns = 64, 8
	if len(gap)+(tabColumns-1)*strings.Count(gap, "\t") <= columnsMax {
		return gap
	}
	return fmt.Sprintf("⟨%d blanks⟩", utf8.RuneCountInString(gap))
}

// visible replaces the characters that a reader would not see, or that reorder others, by their code points.
func visible(text string) string {
	var out strings.Builder
	for _, r := range text {
		if r == '\n' || r == '\t' || unicode.IsPrint(r) && !unicode.In(r, unicode.Other_Default_Ignorable_Code_Point, unicode.Variation_Selector) {
			out.WriteRune(r)
		} else {
			fmt.Fprintf(&out, "⟨U+%04X⟩", r)
		}
	}
	return out.String()
}

// changedLines returns the lines between the common beginning and the common end of two texts, marked as in a diff.
func changedLines(before, after string) string {
	removed := slices.Collect(strings.Lines(before))
	added := slices.Collect(strings.Lines(after))
	same := 0
	for same < min(len(removed), len(added)) && removed[same] == added[same] {
		same++
	}
	removed = removed[same:]
	added = added[same:]
	for len(removed) > 0 && len(added) > 0 && removed[len(removed)-1] == added[len(added)-1] {
		removed = removed[:len(removed)-1]
		added = added[:len(added)-1]
	}
	lines := []string{fmt.Sprintf("@@ line %d", same+1)}
	for _, line := range removed {
		lines = append(lines, "-"+strings.TrimSuffix(line, "\n"))
	}
	for _, line := range added {
		lines = append(lines, "+"+strings.TrimSuffix(line, "\n"))
	}
	return strings.Join(lines, "\n")
}

// indented returns arguments as JSON for people; "" if there are none.
func indented(input map[string]json.RawMessage) string {
	if len(input) == 0 {
		return ""
	}
	values := make(map[string]any, len(input))
	for key, raw := range input { // decoding removes needless escapes, such as \u003c
		in := json.NewDecoder(strings.NewReader(string(raw)))
		in.UseNumber()
		var v any
		_ = in.Decode(&v)
		values[key] = v
	}
	var text strings.Builder
	out := json.NewEncoder(&text)
	out.SetEscapeHTML(false)
	_ = out.Encode(values)
	if text.Len() <= trigger.DetailMaxBytes { // indentation multiplies the length by the depth
		text.Reset()
		out.SetIndent("", "  ")
		_ = out.Encode(values)
	}
	return strings.TrimSpace(text.String())
}

// digest identifies what the call does. The words in which a model describes a command are no part of that.
func (c toolCall) digest() string {
	if c.has(commandKeys...) && c.server == "" {
		c.title = ""
		c.content = nil
		c.input = maps.Clone(c.input)
		delete(c.input, "description")
	}
	raw, _ := json.Marshal([]any{c.kind, c.server, c.name, c.title, c.input, c.locations, c.content})
	sum := sha256.Sum256(raw)
	return hex.EncodeToString(sum[:])
}
