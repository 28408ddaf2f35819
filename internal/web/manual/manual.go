// Package manual renders and searches the Markdown pages of docs/, which the server shows below /manual.
//
// A name is a path below docs/, such as ops/backup.md. An address is a path of the server, such as /manual/ops/backup.
// The package reads nothing before the first request. It then keeps the navigation and, after a search, the index.
package manual

import (
	"io/fs"
	"net/url"
	"path"
	"strings"
	"sync"

	"github.com/triggerd/triggerd/internal/text/projecturl"
)

// Root is the address of the front page.
const Root = "/manual"

const (
	// directory is where the repository has the manual.
	directory = "docs"
	// indexName is the page that stands for its directory.
	indexName = "README.md"
	pageExt   = ".md"
)

// Manual is the manual of one build. It is safe for concurrent use.
type Manual struct {
	files   fs.FS
	version string
	groups  func() ([]Group, error)
	index   func() (*index, error)
}

// New returns the manual with the files of docs/. version selects the tag for links to the rest of the repository.
func New(files fs.FS, version string) *Manual {
	m := &Manual{files: files, version: version}
	m.groups = sync.OnceValues(m.readGroups)
	m.index = sync.OnceValues(func() (*index, error) { return newIndex(files) })
	return m
}

// Address returns the address of a target, which is a path from the repository's root with an optional anchor,
// such as docs/triggers.md#loops.
func Address(target string) string {
	file, anchor, _ := strings.Cut(target, "#")
	return address(strings.TrimPrefix(file, directory+"/"), anchor)
}

func address(name, anchor string) string {
	if path.Base(name) == indexName {
		name = path.Dir(name)
	}
	u := url.URL{Path: path.Join(Root, strings.TrimSuffix(name, pageExt)), Fragment: anchor}
	return u.String()
}

// cleanName returns a name that stays inside the manual, or "." for its top.
func cleanName(requested string) string { return path.Join(".", path.Clean("/"+requested)) }

// Page returns the page for a path below Root, with or without ".md". A directory has its README.md, or else a
// list of its files. The error is fs.ErrNotExist if the path names no page.
func (m *Manual) Page(requested string) (*Page, error) {
	name := cleanName(requested)
	for _, page := range []string{strings.TrimSuffix(name, pageExt) + pageExt, path.Join(name, indexName)} {
		if source, err := fs.ReadFile(m.files, page); err == nil {
			return m.render(page, source)
		}
	}
	entries, err := fs.ReadDir(m.files, name)
	if err != nil {
		return nil, fs.ErrNotExist
	}
	var listing strings.Builder
	listing.WriteString("# " + name + "\n\n")
	for _, entry := range entries {
		listing.WriteString("- [`" + entry.Name() + "`](" + url.PathEscape(entry.Name()) + ")\n")
	}
	return m.render(path.Join(name, indexName), []byte(listing.String()))
}

// File is a file that is no page, such as a picture or an example.
type File struct {
	ContentType string
	Content     []byte
}

// contentTypes has the files that are not shown as plain text.
var contentTypes = map[string]string{".webp": "image/webp", ".png": "image/png", ".svg": "image/svg+xml", ".json": "application/json"}

// File returns the file at a path below Root, unless that path names a page or nothing.
func (m *Manual) File(requested string) (_ File, found bool) {
	name := cleanName(requested)
	if path.Ext(name) == pageExt {
		return File{}, false
	}
	content, err := fs.ReadFile(m.files, name)
	if err != nil {
		return File{}, false
	}
	contentType, known := contentTypes[path.Ext(name)]
	if !known {
		contentType = "text/plain; charset=utf-8"
	}
	return File{ContentType: contentType, Content: content}, true
}

// resolve returns the address for a link in a page. A link that leaves the manual goes to the repository.
func (m *Manual) resolve(page, link string) string {
	u, err := url.Parse(link)
	if err != nil || u.IsAbs() || u.Path == "" {
		return link
	}
	target := path.Join(directory, path.Dir(page), u.Path)
	if name, inside := strings.CutPrefix(target+"/", directory+"/"); inside && !IsForContributors(name) {
		return address(path.Clean(name), u.Fragment)
	}
	anchor := url.URL{Fragment: u.Fragment}
	return projecturl.FileURL(m.version, target) + anchor.String()
}
