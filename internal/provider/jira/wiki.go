package jira

import (
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// wiki parses wiki markup. Parts that may contain what looks like other markup are parsed first, and leave
// a placeholder in the text.
type wiki struct{ parts [][]node }

var (
	placeholder = lazyregexp.MustCompile(`\x00(\d+)\x01`)
	escaped     = lazyregexp.MustCompile(`\\([*_+{}\[\]!|#^~?-])`)
	// literal matches what contains no markup: an escaped character, a code block with its parameters, or
	// monospaced text. An unclosed block lasts to the end, so that no text is searched twice.
	literal = lazyregexp.MustCompile(`(?s)` + escaped.String() +
		`|\{code(?::([^{}\n]*))?\} *\n?(.*?)\n?(?:\{code\}|$)|\{noformat(?::[^{}\n]*)?\} *\n?(.*?)\n?(?:\{noformat\}|$)` +
		`|\{\{\{\}([^{\n]+)\{\}\}\}|\{\{((?:\{?[^{\n])+?\}*)\}\}`)
	language   = lazyregexp.MustCompile(`(?:^|\|)(?:language=)?([^=|]+)(?:$|\|)`)
	mention    = lazyregexp.MustCompile(`\[~(?:accountid:)?([^\]\s\x00]+)\]`)
	wikiLink   = lazyregexp.MustCompile(`\[(?:([^\[\]|\n]*)\|)?((?:https?://|mailto:)[^\s\]|]+)(?:\|[\w-]+)?\]`)
	attachment = lazyregexp.MustCompile(`!([^\s!|\x00][^!|\n\x00]*\.\w{3,4})(?:\|[^!\n]*)?!|\[\^([^\]\n\x00]+)\]`)
	bareURL    = lazyregexp.MustCompile(`https?://[^\s\x00{|!]*[^\s\x00{|!*+]`)
	panel      = lazyregexp.MustCompile(`\{panel(?::(?:[^}\n]*?\btitle=([^|}\n]*))?[^}\n]*)?\}`)
	quoted     = lazyregexp.MustCompile(`(?s)\{quote\}(.*?)\{quote\}`)
	unused     = lazyregexp.MustCompile(`\{(?:color|anchor)(?::[^}\n]*)?\}`)
)

// fromWiki converts wiki markup to Markdown. Markup that it does not know stays as text.
func fromWiki(s string) string {
	var w wiki
	s = replace(withoutSentinels(s), literal, func(m []string) string {
		switch {
		case m[1] != "":
			return w.hide(node{Text: m[1]})
		case m[5]+m[6] != "":
			return w.hide(node{Text: escaped.ReplaceAllString(m[5]+m[6], "$1"), Marks: []node{{Type: "code"}}})
		}
		code := node{Type: "codeBlock", Content: []node{{Text: m[3] + m[4]}}}
		if name := language.FindStringSubmatch(m[2]); name != nil {
			code.Attrs.Language = name[1]
		}
		return w.hide(code)
	})
	s = unused.ReplaceAllString(s, "")
	s = replace(s, mention, func(m []string) string { return w.hide(node{Text: "@" + m[1]}) })
	s = replace(s, attachment, func(m []string) string { return w.hide(node{Type: "media", Attrs: attrs{Alt: m[1] + m[2]}}) })
	s = replace(s, wikiLink, func(m []string) string {
		href := plain(w.expand(m[2]))
		label := []node{{Text: href}}
		if m[1] != "" && m[1] != m[2] {
			label = w.inline(m[1])
		}
		return w.hide(withMarks(label, node{Type: "link", Attrs: attrs{Href: href}})...)
	})
	s = replace(s, bareURL, func(m []string) string { return w.hide(node{Text: m[0]}) })
	s = panel.ReplaceAllString(s, "\n\n{*}$1{*}\n\n")
	s = replace(s, quoted, func(m []string) string { return w.hide(node{Type: "blockquote", Content: w.blocks(m[1])}) })
	return (&node{Content: w.blocks(s)}).markdown(0)
}

// replace replaces each match by a function of its groups.
func replace(s string, pattern *lazyregexp.Regexp, with func(groups []string) string) string {
	return pattern.ReplaceAllStringFunc(s, func(m string) string { return with(pattern.FindStringSubmatch(m)) })
}

// hide returns the placeholder for nodes.
func (w *wiki) hide(nodes ...node) string {
	w.parts = append(w.parts, nodes)
	return "\x00" + strconv.Itoa(len(w.parts)-1) + "\x01"
}

// expand returns the nodes of a text that has no markup besides placeholders.
func (w *wiki) expand(s string) (nodes []node) {
	var done int
	for _, m := range placeholder.FindAllStringSubmatchIndex(s, -1) {
		if m[0] > done {
			nodes = append(nodes, node{Text: s[done:m[0]]})
		}
		n, _ := strconv.Atoi(s[m[2]:m[3]]) // hide has written it
		nodes = append(nodes, w.parts[n]...)
		done = m[1]
	}
	if done < len(s) {
		nodes = append(nodes, node{Text: s[done:]})
	}
	return nodes
}

// blockStart matches the beginning of a line that is no part of a paragraph. Its groups are the level of a
// heading, the markers of a list's item, a quotation, a rule, and a table's row.
var blockStart = lazyregexp.MustCompile(`^[ \t]*(?:h([1-6])\. +|([*#]{1,10}|-) +|(bq\.) +|(-{4,}) *$|(\|))`)

// blocks parses a sequence of blocks.
func (w *wiki) blocks(s string) (nodes []node) {
	for lines := strings.Split(s, "\n"); len(lines) > 0; {
		m := blockStart.FindStringSubmatch(lines[0])
		if m == nil {
			m = make([]string, 1+blockStart.NumSubexp())
		}
		level, markers, isQuote, isRule, isRow := m[1], m[2], m[3] != "", m[4] != "", m[5] != ""
		// Paragraphs, items and unfinished rows continue on the following lines.
		end := 1
		for level == "" && !isQuote && !isRule && end < len(lines) && strings.TrimSpace(lines[end]) != "" && !blockStart.MatchString(lines[end]) &&
			(!isRow || !strings.HasSuffix(strings.TrimSpace(lines[end-1]), "|")) {
			end++
		}
		text := strings.Join(lines[:end], "\n")
		lines = lines[end:]
		switch rest := text[len(m[0]):]; {
		case level != "":
			heading := w.paragraphs(rest)
			if len(heading) > 0 && heading[0].Type == "paragraph" {
				heading[0].Type = "heading"
				heading[0].Attrs.Level = int(level[0] - '0')
			}
			nodes = append(nodes, heading...)
		case markers != "":
			nodes = withItem(nodes, markers, node{Type: "listItem", Content: w.paragraphs(rest)})
		case isQuote:
			nodes = append(nodes, node{Type: "blockquote", Content: w.paragraphs(rest)})
		case isRule:
			nodes = append(nodes, node{Type: "rule"})
		case isRow:
			table := last(&nodes, "table")
			table.Content = append(table.Content, w.row(text))
		case text == "":
			nodes = append(nodes, node{Type: "paragraph"}) // it ends a list or a table
		default:
			nodes = append(nodes, w.paragraphs(text)...)
		}
	}
	return nodes
}

// last returns the last of the nodes. It first appends one, unless that has the type.
func last(nodes *[]node, kind string) *node {
	if len(*nodes) == 0 || (*nodes)[len(*nodes)-1].Type != kind {
		*nodes = append(*nodes, node{Type: kind})
	}
	return &(*nodes)[len(*nodes)-1]
}

// withItem adds an item to the list at the end of the nodes. It has one marker for each level.
func withItem(nodes []node, markers string, item node) []node {
	kind := "bulletList"
	if markers[0] == '#' {
		kind = "orderedList"
	}
	list := last(&nodes, kind)
	if len(markers) == 1 {
		list.Content = append(list.Content, item)
	} else {
		parent := last(&list.Content, "listItem")
		parent.Content = withItem(parent.Content, markers[1:], item)
	}
	return nodes
}

var tableCell = lazyregexp.MustCompile(`(\|+)([^|]+)`)

func (w *wiki) row(text string) (row node) {
	for _, m := range tableCell.FindAllStringSubmatch(strings.TrimSpace(text), -1) {
		cell := node{Type: "tableCell", Content: w.paragraphs(m[2])}
		if m[1] == "||" {
			cell.Type = "tableHeader"
		}
		row.Content = append(row.Content, cell)
	}
	return row
}

// paragraphs parses a paragraph, which code blocks and quotations may interrupt.
func (w *wiki) paragraphs(s string) (nodes []node) {
	for _, n := range w.inline(s) {
		if n.Type == "codeBlock" || n.Type == "blockquote" {
			nodes = append(nodes, n)
			continue
		}
		paragraph := last(&nodes, "paragraph")
		paragraph.Content = append(paragraph.Content, n)
	}
	return nodes
}

// effect is a text effect, such as *bold*. While a text is parsed, toggle stands where it begins and ends.
type effect struct {
	mark, delimiter, toggle string
	pattern                 *lazyregexp.Regexp
}

// newEffect returns an effect whose delimiters count only around whole words, so that paths, wildcards and
// options stay as they are.
func newEffect(mark, delimiter, toggle string) effect {
	d := `\` + delimiter
	others := strings.Replace("*_+", delimiter, "", 1) + `\x02-\x05`
	before, after := `[\s("'\x01`+others+`]`, `[\s)"'.,;:!?\x00`+others+`]`
	inner := `[^\s.` + d + `](?:[^\n` + d + `]*[^\s/` + d + `])?`
	return effect{mark, delimiter, toggle, lazyregexp.MustCompile(`(^|` + before + `)` + d + `(` + inner + `)` + d + `($|` + after + `)`)}
}

var (
	effects   = []effect{newEffect("strong", "*", "\x02"), newEffect("em", "_", "\x03"), newEffect("underline", "+", "\x04"), newEffect("strike", "-", "\x05")}
	toggles   = lazyregexp.MustCompile(`[\x02-\x05]|[^\x02-\x05]+`)
	lineBreak = lazyregexp.MustCompile(`(?m) *\\\\(?: +|$)\n?`)
)

// inline parses the text of a paragraph.
func (w *wiki) inline(s string) (nodes []node) {
	s = lineBreak.ReplaceAllString(s, "\n")
	for _, e := range effects {
		s = strings.ReplaceAll(s, "{"+e.delimiter+"}", e.toggle)
		for range 2 { // a match takes the space that the next one needs
			s = e.pattern.ReplaceAllString(s, "${1}"+e.toggle+"${2}"+e.toggle+"${3}")
		}
	}
	var active []node
	for _, part := range toggles.FindAllString(s, -1) {
		e := slices.IndexFunc(effects, func(e effect) bool { return e.toggle == part })
		if e < 0 {
			nodes = append(nodes, withMarks(w.expand(part), active...)...)
		} else if i := slices.IndexFunc(active, func(m node) bool { return m.Type == effects[e].mark }); i >= 0 {
			active = slices.Delete(active, i, i+1)
		} else {
			active = append(active, node{Type: effects[e].mark})
		}
	}
	return nodes
}

func withMarks(nodes []node, marks ...node) []node {
	for i := range nodes {
		nodes[i].Marks = slices.Concat(nodes[i].Marks, marks)
	}
	return nodes
}
