package manual

import (
	"fmt"
	"io/fs"
	"strings"

	"github.com/yuin/goldmark/ast"
	extast "github.com/yuin/goldmark/extension/ast"

	"github.com/triggerd/triggerd/internal/web/pagetext"
)

// Group has the pages for one kind of reader.
type Group struct {
	Title string
	Links []Link
}

// Link is an entry of the navigation.
type Link struct{ Text, Address string }

// Groups returns the navigation. Each heading of the front page gives a group, with the links to the manual in
// its lists and tables.
func (m *Manual) Groups() ([]Group, error) { return m.groups() }

func (m *Manual) readGroups() ([]Group, error) {
	source, err := fs.ReadFile(m.files, indexName)
	if err != nil {
		return nil, fmt.Errorf("read the manual's front page: %w", err)
	}
	var groups []Group
	heading := ""
	for block := pagetext.Parse(source).FirstChild(); block != nil; block = block.NextSibling() {
		switch block.(type) {
		case *ast.Heading:
			heading = pagetext.Plain(block, source)
		case *ast.List, *extast.Table:
			for _, link := range m.linksIn(block, source) {
				if len(groups) == 0 || groups[len(groups)-1].Title != heading {
					groups = append(groups, Group{Title: heading})
				}
				last := &groups[len(groups)-1]
				last.Links = append(last.Links, link)
			}
		}
	}
	return groups, nil
}

// linksIn returns the links in a block of the front page that stay in the manual.
func (m *Manual) linksIn(block ast.Node, source []byte) (links []Link) {
	walk(block, func(node ast.Node) {
		link, ok := node.(*ast.Link)
		if !ok {
			return
		}
		if to := m.resolve(indexName, string(link.Destination)); strings.HasPrefix(to, Root) {
			links = append(links, Link{Text: pagetext.Plain(link, source), Address: to})
		}
	})
	return links
}
