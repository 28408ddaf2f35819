package web

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/html"
)

// submit sends the page's form that has a field, as a browser would. changes are pairs of names and
// values, which replace the form's. An empty value leaves the field out.
func (v *visitor) submit(t *testing.T, page seen, field string, changes ...string) seen {
	t.Helper()
	doc, err := html.Parse(strings.NewReader(page.Body))
	require.NoError(t, err)
	for form := range doc.Descendants() {
		if form.Data != "form" || form.Type != html.ElementNode {
			continue
		}
		values := formValues(form)
		if !slices.Contains(values, field) {
			continue
		}
		var sent []string
		for pair := range slices.Chunk(values, 2) {
			if i := slices.Index(changes, pair[0]); i < 0 || i%2 == 1 {
				sent = append(sent, pair...)
			}
		}
		for pair := range slices.Chunk(changes, 2) {
			if pair[1] != "" {
				sent = append(sent, pair...)
			}
		}
		action, ok := attrOf(form, "action")
		if !ok {
			action = page.Path
		}
		return v.post(t, action, sent...)
	}
	require.FailNow(t, "no form has the field "+field, page.Body)
	return seen{}
}

func attrOf(n *html.Node, name string) (string, bool) {
	for _, a := range n.Attr {
		if a.Key == name {
			return a.Val, true
		}
	}
	return "", false
}

// formValues returns the names and values that a form sends unchanged.
func formValues(form *html.Node) (pairs []string) {
	for n := range form.Descendants() {
		name, named := attrOf(n, "name")
		if _, foreign := attrOf(n, "form"); !named || foreign || n.Data == "button" {
			continue
		}
		value, hasValue := attrOf(n, "value")
		switch kind, _ := attrOf(n, "type"); {
		case kind == "checkbox" || kind == "radio":
			if _, checked := attrOf(n, "checked"); !checked {
				continue
			}
			if !hasValue {
				value = "on"
			}
		case n.Data == "textarea" && n.FirstChild != nil:
			value = strings.ReplaceAll(n.FirstChild.Data, "\n", "\r\n")
		case n.Data == "select":
			for option := range n.ChildNodes() {
				if _, selected := attrOf(option, "selected"); selected || option == n.FirstChild {
					value, _ = attrOf(option, "value")
				}
			}
		}
		pairs = append(pairs, name, value)
	}
	return pairs
}
