package trigger

import (
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/visible"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Author is who wrote a text of a launch.
type Author struct {
	// Name is empty if it is unknown.
	Name     string `json:"name,omitempty"`
	Outsider bool   `json:"outsider,omitempty"`
	// Approved is set if a trusted person has approved this text of an outsider's card. Only bots of the kind pull get it.
	Approved bool `json:"approved,omitempty"`
}

// plainName matches the names that can't be mistaken for the text around them.
var plainName = lazyregexp.MustCompile(`^[\pL\pM\pN ._@/\[\]-]*$`)

// String returns the author as a prompt names them, on one line.
func (a Author) String() string {
	name := a.Name
	if !plainName.MatchString(name) {
		name = strconv.Quote(name)
	}
	if a.Outsider {
		return "an outsider, " + name
	}
	return name
}

// Visible returns the author's Markdown for a prompt. That of an outsider loses its hidden parts,
// which the person who approved it has not seen.
func (a Author) Visible(text string) string {
	if a.Outsider {
		return visible.Markdown(text)
	}
	return text
}

// VisibleTitle is Visible for plain text.
func (a Author) VisibleTitle(text string) string {
	if a.Outsider {
		return visible.Title(text)
	}
	return text
}

var lineBreak = lazyregexp.MustCompile(`\r\n|[\n\r\v\f\x1c-\x1e\x{85}\x{2028}\x{2029}]`)

// PromptSection returns a heading, and below it a text as a Markdown quotation. Either may be empty.
// Only triggerd's own lines lack the quotation mark, so no text can end its section or start another.
func PromptSection(heading, text string) string {
	lines := []string{heading}
	if text = strings.TrimSpace(text); text != "" {
		lines = append(lines, quoteLines(lineBreak.Split(text, -1))...)
	}
	return strings.TrimPrefix(strings.Join(lines, "\n"), "\n")
}

// PromptPost is PromptSection for an issue or a comment on a tracker, where it has the address page. Its files
// follow it, and its links to them become absolute.
func PromptPost(heading, text, page string, files []tracker.Attachment) string {
	lines := []string{PromptSection(heading, address.ResolveAttachments(page, text))}
	for _, file := range files {
		lines = append(lines, "Attachment "+strconv.Quote(file.Name)+": "+file.URL)
	}
	return strings.Join(lines, "\n")
}

// PromptField is PromptSection for a text that is usually short: its first line follows the label.
func PromptField(label, text string) string {
	lines := lineBreak.Split(strings.TrimSpace(text), -1)
	return strings.Join(append([]string{label + " " + lines[0]}, quoteLines(lines[1:])...), "\n")
}

func quoteLines(lines []string) []string {
	quoted := make([]string, len(lines))
	for i, line := range lines {
		quoted[i] = ">"
		if line != "" {
			quoted[i] += " " + line
		}
	}
	return quoted
}
