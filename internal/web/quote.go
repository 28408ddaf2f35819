package web

import (
	"cmp"
	"html/template"
	"strings"

	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// paragraph returns the content of a rendered text, if that is one paragraph.
func paragraph(text template.HTML) (template.HTML, bool) {
	inner, ok := strings.CutPrefix(string(text), "<p>")
	inner, rest, _ := strings.Cut(inner, "</p>")
	return template.HTML(inner), ok && strings.TrimSpace(rest) == "" //nolint:gosec // a part of safe HTML
}

// flowing returns a rendered text as the end of a line: one paragraph continues it, and more is set below.
func flowing(text template.HTML) template.HTML {
	if inner, ok := paragraph(text); ok {
		return isolated(inner)
	}
	return `<div class="text">` + text + `</div>`
}

// quoted is flowing, with quotation marks or a frame.
func quoted(text template.HTML) template.HTML {
	if inner, ok := paragraph(text); ok {
		return "“" + isolated(inner) + "”"
	}
	return `<div class="text quote">` + text + `</div>`
}

// commentText renders a comment. One from a tracker is rendered like its issue.
func commentText(c *ops.TimelineComment) template.HTML {
	if c.URL != "" {
		return markdownAt(c.Text, c.URL)
	}
	return message(cmp.Or(c.Markdown, c.Text))
}
