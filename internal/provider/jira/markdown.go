package jira

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// depthMax bounds the work for a document, because each level copies the text below it.
const depthMax = 50

// markdown converts a block.
func (n *node) markdown(depth int) string {
	if depth > depthMax {
		return "…"
	}
	switch n.Type {
	case "paragraph", "decisionItem", "caption":
		return inline(n.Content)
	case "taskItem":
		if n.Attrs.State == "DONE" {
			return "[x] " + inline(n.Content)
		}
		return "[ ] " + inline(n.Content)
	case "heading":
		title := strings.ReplaceAll(inline(n.Content), "\n", " ")
		if strings.HasSuffix(title, " #") { // Markdown drops one closing sequence
			title += " #"
		}
		return strings.Repeat("#", min(max(n.Attrs.Level, 1), 6)) + " " + title
	case "codeBlock":
		code := plain(n.Content)
		fence := backticks(code, 3)
		return fence + languageName.FindString(n.Attrs.Language) + "\n" + code + "\n" + fence
	case "rule":
		return "---"
	case "blockquote":
		return "> " + strings.ReplaceAll(n.blocks(depth), "\n", "\n> ")
	case "bulletList", "orderedList", "taskList", "decisionList":
		return n.list(depth)
	case "table":
		return n.table(depth)
	}
	return strings.TrimSpace(inline([]node{*n}) + "\n\n" + n.blocks(depth))
}

// blocks converts the blocks in a node.
func (n *node) blocks(depth int) string {
	var out strings.Builder
	for i := range n.Content {
		child := &n.Content[i]
		text := child.markdown(depth + 1)
		switch {
		case text == "" || out.Len() == 0:
		case n.Type == "listItem" && strings.HasSuffix(child.Type, "List") && child.Attrs.Order <= 1: // it may interrupt a paragraph
			out.WriteString("\n")
		default:
			out.WriteString("\n\n")
		}
		out.WriteString(text)
	}
	return out.String()
}

func (n *node) list(depth int) string {
	items := make([]string, len(n.Content))
	for i := range items {
		marker := "- "
		switch {
		case n.Type == "orderedList":
			marker = strconv.Itoa(max(n.Attrs.Order, 1)+i) + ". "
		case n.Content[i].Type == "taskList": // it belongs to the task before it
			marker = "  "
		}
		items[i] = marker + strings.ReplaceAll(n.Content[i].markdown(depth+1), "\n", "\n"+strings.Repeat(" ", len(marker)))
	}
	return strings.Join(items, "\n")
}

// table converts a table. Markdown requires a header, which has to be as wide as the widest row.
func (n *node) table(depth int) string {
	var rows [][]string
	var width int
	for _, row := range n.Content {
		var cells []string
		for i := range row.Content {
			cells = append(cells, row.Content[i].cell(depth+1))
		}
		if rows == nil && slices.ContainsFunc(row.Content, func(cell node) bool { return cell.Type != "tableHeader" }) {
			rows = append(rows, nil)
		}
		rows = append(rows, cells)
		width = max(width, len(cells))
	}
	if width == 0 {
		return ""
	}
	rows[0] = append(rows[0], make([]string, width-len(rows[0]))...)
	var lines []string
	for _, cells := range slices.Insert(rows, 1, slices.Repeat([]string{"---"}, width)) {
		lines = append(lines, "| "+strings.Join(cells, " | ")+" |")
	}
	return strings.Join(lines, "\n")
}

// cell converts a table's cell to one line.
func (n *node) cell(depth int) string {
	var lines []string
	for i := range n.Content {
		child := &n.Content[i]
		if child.Type != "codeBlock" {
			lines = append(lines, child.markdown(depth+1))
			continue
		}
		for line := range strings.SplitSeq(plain(child.Content), "\n") {
			lines = append(lines, codeSpan(line))
		}
	}
	return strings.NewReplacer("\n", "<br>", "|", `\|`).Replace(strings.Join(lines, "\n"))
}

var languageName = lazyregexp.MustCompile(`^[\w+#.-]+$`)

// backticks returns a delimiter that is longer than any in the code.
func backticks(code string, least int) string {
	for run := range strings.FieldsFuncSeq(code, func(r rune) bool { return r != '`' }) {
		least = max(least, len(run)+1)
	}
	return strings.Repeat("`", least)
}

func codeSpan(code string) string {
	if code == "" {
		return ""
	}
	delimiter := backticks(code, 1)
	if len(delimiter) > 1 {
		code = " " + code + " "
	}
	return delimiter + strings.ReplaceAll(code, "\n", " ") + delimiter
}

var (
	// marks are those that Markdown has, outermost first, and delimiters has those of emphasis.
	marks      = []string{"link", "strong", "em", "strike", "code"}
	delimiters = map[string]string{"strong": "**", "em": "*", "strike": "~~"}

	autolink    = lazyregexp.MustCompile(`^https?://[^\s<>]+$`)
	destination = strings.NewReplacer(" ", "%20", "\n", "", "(", "%28", ")", "%29", "<", "%3C", `\`, "%5C")
	brackets    = strings.NewReplacer("[", verbatim(`\[`), "]", verbatim(`\]`))
)

// verbatim protects Markdown from escape.
func verbatim(markdown string) string { return "\x00" + markdown + "\x01" }

// inline converts the nodes of a paragraph.
func inline(nodes []node) string { return escape(strings.TrimSpace(marked(nodes, marks))) }

// mark returns the node's mark of a type; the zero value if it has none.
func (n *node) mark(kind string) node {
	if i := slices.IndexFunc(n.Marks, func(m node) bool { return m.Type == kind }); i >= 0 {
		return n.Marks[i]
	}
	return node{}
}

// marked returns the text of nodes with the Markdown for the kinds of marks. Neighbors that have the same
// mark share its delimiters.
func marked(nodes []node, kinds []string) string {
	if len(kinds) == 0 {
		if nodes[0].mark("link").Type != "" {
			return brackets.Replace(plain(nodes))
		}
		return plain(nodes)
	}
	var out strings.Builder
	for len(nodes) > 0 {
		mark := nodes[0].mark(kinds[0])
		end := slices.IndexFunc(nodes, func(n node) bool {
			other := n.mark(kinds[0])
			return other.Type != mark.Type || other.Attrs != mark.Attrs
		})
		if end < 0 {
			end = len(nodes)
		}
		run, href := nodes[:end], withoutSentinels(mark.Attrs.Href)
		nodes = nodes[end:]
		switch text := marked(run, kinds[1:]); {
		case mark.Type == "":
			out.WriteString(text)
		case mark.Type == "code":
			out.WriteString(verbatim(codeSpan(plain(run))))
		case mark.Type == "link" && plain(run) == href && autolink.MatchString(href):
			out.WriteString(verbatim("<" + href + ">"))
		case mark.Type == "link":
			out.WriteString(verbatim("[") + text + verbatim("]("+destination.Replace(href)+")"))
		default:
			out.WriteString(emphasize(out.String(), text, plain(nodes[:min(len(nodes), 1)]), delimiters[mark.Type]))
		}
	}
	return out.String()
}

// emphasize puts a delimiter around the text that lies between before and after. It omits the emphasis if
// Markdown would show the delimiter, which it does between punctuation and a word.
func emphasize(before, text, after, delimiter string) string {
	core := strings.TrimSpace(text)
	lead, trail, _ := strings.Cut(text, core)
	outerLeft, _ := utf8.DecodeLastRuneInString(cmp.Or(lead, before))
	left, _ := utf8.DecodeRuneInString(core)
	right, _ := utf8.DecodeLastRuneInString(core)
	outerRight, _ := utf8.DecodeRuneInString(cmp.Or(trail, after))
	inWord := func(r rune) bool { return unicode.IsLetter(r) || unicode.IsNumber(r) }
	if core == "" || inWord(outerLeft) && !inWord(left) || inWord(outerRight) && !inWord(right) {
		return text
	}
	return lead + verbatim(delimiter) + core + verbatim(delimiter) + trail
}

// special matches what Markdown could take for markup. Its first group is the beginning of a block, and its
// second what only looks like markup.
var special = lazyregexp.MustCompile(`(?m)(^[ \t]*(?:(?:#{1,6}|[-+*])(?:[ \t]|$)|>|[-=:|][-=:| \t]*$))|` +
	`(\x00[^\x01]*\x01|https?://[^\s\x00<\\]+|[\pL\pN]+(?:_+[\pL\pN]+)+| [*_~] |\\[\pL\pN ])|` +
	"[\\\\*_~`]|<[A-Za-z/!?]|&#?[A-Za-z0-9]+;|\\][(:]|!\\x00\\[\\x01")

// escape lets a paragraph's text stay text. It escapes as little as it can, because agents read the source.
func escape(s string) string {
	var out strings.Builder
	var done int
	unpaired := slices.DeleteFunc([]string{"*", "_", "~", "`"}, func(delimiter string) bool { return strings.Count(s, delimiter) > 1 })
	for _, m := range special.FindAllStringSubmatchIndex(s, -1) {
		found := s[m[0]:m[1]]
		if beginsBlock, harmless := m[2] >= 0, m[4] >= 0; beginsBlock || !harmless && !slices.Contains(unpaired, found) {
			at := m[1] - len(strings.TrimLeft(found, " \t"))
			out.WriteString(s[done:at] + `\`)
			done = at
		}
	}
	return withoutSentinels(out.String() + s[done:])
}

// text is a description or a comment as Markdown. Jira sends wiki markup as a string, and Atlassian Document
// Format as an object.
type text string

func (t *text) UnmarshalJSON(data []byte) error {
	var markup string
	if json.Unmarshal(data, &markup) == nil {
		*t = text(fromWiki(markup))
		return nil
	}
	var doc node
	err := json.Unmarshal(data, &doc)
	*t = text(doc.markdown(0))
	return err
}

// node is a node or a mark of Atlassian Document Format. Wiki markup is parsed into the same tree.
type node struct {
	Type, Text     string
	Attrs          attrs
	Content, Marks []node
}

// attrs are the attributes of a node.
type attrs struct {
	ID, Text, URL, Href, Alt, Title, ShortName, Timestamp, Language, State string
	Level, Order                                                           int
}

func (a *attrs) UnmarshalJSON(data []byte) error {
	type fields attrs
	_ = json.Unmarshal(data, (*fields)(a)) // those of unknown nodes can have any type, and are skipped
	return nil
}

// label returns the node's own text, without its content.
func (n *node) label() string {
	a := &n.Attrs
	switch n.Type {
	case "hardBreak":
		return "\n"
	case "date":
		ms, _ := strconv.ParseInt(a.Timestamp, 10, 64)
		return time.UnixMilli(ms).UTC().Format(time.DateOnly)
	case "media", "mediaInline":
		return "[" + cmp.Or(a.Alt, "attachment") + "]"
	case "mention":
		return cmp.Or(a.Text, "@"+a.ID)
	}
	// This also covers emoji, statuses and links that are shown as cards.
	return cmp.Or(n.Text, a.Text, a.URL, a.ShortName, a.Title)
}

// plain returns the text of inline nodes without their marks.
func plain(nodes []node) string {
	var out strings.Builder
	for i := range nodes {
		out.WriteString(nodes[i].label())
	}
	return withoutSentinels(out.String())
}

// withoutSentinels removes the control characters that the conversion uses to mark parts of a text.
func withoutSentinels(s string) string {
	return strings.Map(func(r rune) rune {
		if r < '\t' || r == '\r' {
			return -1
		}
		return r
	}, s)
}
