// Package pagetext reads a page of the web UI as a person does, and finds what an application's customer must not see.
package pagetext

import (
	"regexp"
	"slices"

	"golang.org/x/net/html"
)

var (
	// ObjectID matches an application's id of a board, column, label, person or card.
	ObjectID = regexp.MustCompile(`[0-9a-f]{24}`)
	// CommandLine matches a command, a flag or a variable for operators.
	CommandLine = regexp.MustCompile(`(^|[\s\x60])--[a-z]{3}|(^|\x60|[rR]un )triggerd [a-z]|make start|TRIGGERD_`)
	// OurWords matches the terms of the engine, which an application's customer doesn't know.
	OurWords = regexp.MustCompile(`(?i)\b(launch(es|ed|ing)?|bots?|held|releas(es?|ed|ing)|unconfirmed|sweeps?|blockers?|endpoints?|tenants?|actors?|CEL)\b`)
	// MemberPrefix matches the stored name of a member's trigger or bot.
	MemberPrefix = regexp.MustCompile(`(^|[^\w/-])[mM]-[a-z]`)
)

// Attribute returns the value of a node's attribute, or "".
func Attribute(n *html.Node, key string) string {
	for _, a := range n.Attr {
		if a.Key == key {
			return a.Val
		}
	}
	return ""
}

// Shown returns what a person can read in a node, also in folded parts and menus, and the node's links. It leaves out
// what is for programs: a launch's technical details, and a trigger as YAML.
func Shown(n *html.Node) (texts, links []string) {
	kind := Attribute(n, "type")
	isHidden := kind == "hidden" || slices.ContainsFunc(n.Attr, func(a html.Attribute) bool { return a.Key == "hidden" })
	isForPrograms := Attribute(n, "class") == "raw" || Attribute(n, "id") == "yaml"
	if isHidden || isForPrograms || n.Data == "noscript" {
		return nil, nil
	}
	if n.Type == html.TextNode {
		texts = append(texts, n.Data)
	}
	isTyped := n.Data == "input" && kind != "checkbox" && kind != "radio"
	isSuggestion := n.Data == "option" && n.Parent.Data == "datalist"
	for _, a := range n.Attr {
		switch {
		case a.Key == "href" && n.Data == "a":
			links = append(links, a.Val)
		case a.Key == "value" && (isTyped || isSuggestion):
			texts = append(texts, a.Val)
		case slices.Contains([]string{"title", "aria-label", "placeholder", "label"}, a.Key):
			texts = append(texts, a.Val)
		}
	}
	for child := range n.ChildNodes() {
		childTexts, childLinks := Shown(child)
		texts = append(texts, childTexts...)
		links = append(links, childLinks...)
	}
	return texts, links
}
