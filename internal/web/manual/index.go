package manual

import (
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/yuin/goldmark/ast"
	extast "github.com/yuin/goldmark/extension/ast"

	"github.com/triggerd/triggerd/internal/web/pagetext"
)

// term is the number of a stem or an identifier. Numbers begin at 1, so 0 matches nothing.
type term uint32

// index has the manual as sequences of terms. The manual is small enough for a search to read them all.
type index struct {
	terms    map[string]term
	sections []section
	// meanLength is the mean of the sections' lengths.
	meanLength float64
}

// indexedPage is what the sections of a page share.
type indexedPage struct {
	name  string
	title passage
}

// section is the text from one heading to the next.
type section struct {
	page *indexedPage
	// anchor is empty for the text below the page's title, whose heading is that title.
	anchor  string
	heading passage
	// parent is the heading of level 2 above a deeper heading.
	parent   passage
	passages []passage
	// length is the number of terms in the passages.
	length int
}

// passage is a heading, a paragraph, an item of a list, a row of a table, or a code block.
type passage struct {
	text  string
	terms []term
	code  bool
}

func newIndex(files fs.FS) (*index, error) {
	b := indexBuilder{index: &index{terms: make(map[string]term)}, stems: make(map[string]term)}
	err := fs.WalkDir(files, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != pageExt || IsForContributors(name) {
			return err
		}
		source, err := fs.ReadFile(files, name)
		b.addPage(name, source)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("index the manual: %w", err)
	}
	for i := range b.sections {
		b.meanLength += float64(b.sections[i].length) / float64(len(b.sections))
	}
	return b.index, nil
}

type indexBuilder struct {
	*index
	// stems has the term of each word so far, because stemming takes most of the time.
	stems map[string]term
}

func (b *indexBuilder) addPage(name string, source []byte) {
	page := &indexedPage{name: name}
	anchors := make(pagetext.Anchors)
	current := section{page: page}
	var parent passage
	add := func(text string, code bool) {
		if text == "" { // a paragraph with only an anchor
			return
		}
		p := b.newPassage(text)
		p.code = code
		current.passages = append(current.passages, p)
		current.length += len(p.terms)
	}
	walk(pagetext.Parse(source), func(node ast.Node) {
		switch node := node.(type) {
		case *ast.Heading:
			text := pagetext.Plain(node, source)
			anchor := anchors.Add(text)
			heading := b.newPassage(text)
			if node.Level == 1 && page.title.text == "" {
				page.title = heading
				current.heading = heading
				return
			}
			b.sections = append(b.sections, current)
			current = section{page: page, anchor: anchor, heading: heading}
			if node.Level <= 2 {
				parent = heading
			} else {
				current.parent = parent
			}
		case *ast.Paragraph, *ast.TextBlock:
			add(pagetext.Plain(node, source), false)
		case *extast.TableRow:
			add(rowText(node, source), false)
		case *ast.FencedCodeBlock:
			add(string(node.Lines().Value(source)), true)
		}
	})
	b.sections = append(b.sections, current)
}

func rowText(row *extast.TableRow, source []byte) string {
	var cells []string
	for cell := row.FirstChild(); cell != nil; cell = cell.NextSibling() {
		if text := pagetext.Plain(cell, source); text != "" {
			cells = append(cells, text)
		}
	}
	return strings.Join(cells, " · ")
}

// newPassage lists the stems in the order of the text, so that a search finds phrases, and then the identifiers.
func (b *indexBuilder) newPassage(text string) passage {
	p := passage{text: strings.Join(strings.Fields(text), " ")}
	for _, w := range splitWords(p.text) {
		if b.stems[w.text] == 0 {
			b.stems[w.text] = b.intern(stem(w.text))
		}
		p.terms = append(p.terms, b.stems[w.text])
	}
	for _, name := range identifiers(p.text) {
		p.terms = append(p.terms, b.intern(name))
	}
	return p
}

func (b *indexBuilder) intern(text string) term {
	if b.terms[text] == 0 {
		b.terms[strings.Clone(text)] = term(len(b.terms) + 1)
	}
	return b.terms[text]
}
