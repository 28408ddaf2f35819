package web

import (
	"cmp"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"html/template"
	"io"
	"io/fs"
	"net/http"
	"path"
	"strings"
	"sync"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/rule/wording"
)

// page is what a handler shows.
type page struct {
	// Template is the name of a file in templates, without its ending.
	Template string
	Title    string
	// Tab is the entry of the top bar that the page belongs to.
	Tab string
	// Class is the class of the body, and Main that of the main element: "page" if both are empty.
	Class, Main string
	// Scripts are files in assets that only this page needs.
	Scripts []string
	Data    any
	Status  int
	// Next is set if there is nothing to show, but another page.
	Next string
}

// redirect is a page that leads to another.
func redirect(to string) *page { return &page{Next: to} }

// view is what templates get.
type view struct {
	*page
	Me     *api.Me
	Tenant string
	// TenantName is empty unless the visitor can reach several tenants.
	TenantName string
	// CanEdit says that the visitor may change what the page is about.
	CanEdit bool
	// Member says that the visitor has that role.
	Member bool
	// Application is the product that the visitor comes from; nil if there is none.
	Application *applicationLink
	Theme       string
	// Here is the address of the page.
	Here string
	Said said
	Form form
	// Unsaved is set on the error page of a form.
	Unsaved *unsavedForm
	// Attention is how many things wait for a person.
	Attention badge

	call *call
}

// To returns the address of a page of the workspace.
func (v *view) To(segments ...string) string { return pageURL(v.Tenant, segments...) }

// respond answers with a page.
func (p *Pages) respond(c *call, pg *page) {
	if pg.Next != "" {
		p.keepSaid(c)
		c.redirect(pg.Next)
		return
	}
	if pg.Status == http.StatusForbidden && c.isMember() {
		pg.Title = "You can’t do this here"
	}
	if pg.Class == "" && pg.Main == "" {
		pg.Main = "page"
	}
	v := &view{page: pg, Me: c.Me, Tenant: c.Tenant, CanEdit: c.canEdit(), Member: c.isMember(), Here: c.here(), Said: c.said, Form: c.form}
	v.Application = p.applicationFor(c)
	v.TenantName = c.tenantName()
	v.call = c
	v.Unsaved = c.unsavedPage(pg)
	if cookie, err := c.Cookie(themeCookie); err == nil && (cookie.Value == "light" || cookie.Value == "dark") {
		v.Theme = cookie.Value
	}
	v.Attention, _ = c.badge() // none without an answer
	status := cmp.Or(pg.Status, http.StatusOK)
	if pg.Status == 0 && c.form.Values != nil {
		status = http.StatusUnprocessableEntity
	}
	html, err := p.render(pg.Template, "layout", v)
	if err != nil {
		p.Logger.Error().Err(err).Str("template", pg.Template).Msg("a page failed")
		http.Error(c.w, "internal error; see the server's log", http.StatusInternalServerError)
		return
	}
	c.w.Header().Set("Content-Type", "text/html; charset=utf-8")
	c.w.WriteHeader(status)
	_, _ = io.WriteString(c.w, html)
}

// fragment answers with one template of a page, for a script that puts it into the page.
func (p *Pages) fragment(c *call, file, name string, data any) {
	html, err := p.render(file, name, data)
	if err != nil {
		p.Logger.Error().Err(err).Str("template", file+": "+name).Msg("a page failed")
		http.Error(c.w, "error", http.StatusInternalServerError)
		return
	}
	c.w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_, _ = io.WriteString(c.w, html) //nolint:gosec // escaped by html/template
}

// render executes a template of a page. All HTML is made here, so handlers and templates write paths
// as if the server were at the root.
func (p *Pages) render(file, name string, data any) (string, error) {
	var out strings.Builder
	sets := templates
	if v, ok := data.(*view); ok && v.Member {
		sets = memberTemplates
	}
	if err := sets()[file].ExecuteTemplate(&out, name, data); err != nil {
		return "", err
	}
	html := withFormKeys(out.String())
	if p.public.Prefix == "" {
		return html, nil
	}
	return p.links.Replace(html), nil
}

// linkAttributes are the HTML attributes that may contain a path of this server.
var linkAttributes = []string{"href", "src", "action", "formaction", "data-root", "data-stream", "data-at", "data-from", "data-preview", "data-inbox"}

// linkReplacer adds a prefix to the paths in linkAttributes. Users' text never matches, because its
// quotation marks are escaped.
func linkReplacer(prefix string) *strings.Replacer {
	var pairs []string
	for _, name := range linkAttributes {
		start := " " + name + `="`
		pairs = append(pairs, start+"//", start+"//") // another host
		pairs = append(pairs, start+"/", start+template.HTMLEscapeString(prefix)+"/")
	}
	return strings.NewReplacer(pairs...)
}

func errorPage(status int, detail string) *page {
	title := map[int]string{
		http.StatusNotFound: "Page not found", http.StatusForbidden: "You have read-only access",
		http.StatusServiceUnavailable: "The database is unreachable", http.StatusTooManyRequests: "Too many requests",
		http.StatusGone: "This link no longer works",
	}[status]
	return &page{Template: "error", Title: cmp.Or(title, http.StatusText(status)), Status: status, Data: wording.Sentence(detail)}
}

//go:embed templates assets
var files embed.FS

// templates returns a set for each page: the shared templates, and the page's own. They are parsed for the first
// page, because that takes as long as the rest of a command's start.
var templates = sync.OnceValue(func() map[string]*template.Template { return parseTemplates() })

// memberTemplates is templates for members. Their definitions in member/ replace others on every page, and those in
// member/pages/ on the page of the same name.
var memberTemplates = sync.OnceValue(func() map[string]*template.Template {
	sets := parseTemplates("templates/member/*.html")
	for name, own := range pageFiles("templates/member/pages") {
		template.Must(sets[name].ParseFS(files, own))
	}
	return sets
})

// parseTemplates parses each page with the shared templates, and then with the files that match the patterns.
func parseTemplates(patterns ...string) map[string]*template.Template {
	shared := template.Must(template.New("").Funcs(funcs).ParseFS(files, "templates/shared/*.html"))
	out := make(map[string]*template.Template)
	for name, file := range pageFiles("templates") {
		out[name] = template.Must(template.Must(shared.Clone()).ParseFS(files, append([]string{file}, patterns...)...))
	}
	return out
}

// pageFiles returns the paths of a directory's templates, by the names of their pages.
func pageFiles(dir string) map[string]string {
	paths, err := fs.Glob(files, dir+"/*.html")
	if err != nil {
		panic(err)
	}
	byName := make(map[string]string)
	for _, file := range paths {
		byName[strings.TrimSuffix(path.Base(file), ".html")] = file
	}
	return byName
}

// version identifies the assets, so that browsers may keep them for ever.
var version = func() string {
	sum := sha256.New()
	_ = fs.WalkDir(files, "assets", func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			b, _ := files.ReadFile(name)
			_, _ = sum.Write(b)
		}
		return err
	})
	return hex.EncodeToString(sum.Sum(nil))[:12]
}()

// asset returns the address of a file in assets.
func asset(name string) string { return "/assets/" + version + "/" + name }

func serveAsset(w http.ResponseWriter, r *http.Request) {
	if r.PathValue("version") == version {
		w.Header().Set("Cache-Control", "public, max-age=31536000, immutable")
	}
	http.ServeFileFS(w, r, files, "assets/"+path.Base(r.PathValue("name")))
}
