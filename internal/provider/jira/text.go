package jira

import (
	"cmp"
	"encoding/json"
	"strconv"
	"strings"
	"time"
)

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
