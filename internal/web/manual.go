package web

import (
	"errors"
	"io/fs"
	"net/http"
	"strings"

	"github.com/triggerd/triggerd/internal/web/manual"
)

// manualRoutes serves the manual to everyone. Its handlers call no API, so they show nothing of a tenant or a visitor.
func (p *Pages) manualRoutes() {
	show := p.serveManualPage
	search := p.serveManualSearch
	if p.Manual == nil {
		show = p.redirectToRepository
		search = p.redirectToRepository
	} else {
		p.manual = manual.New(p.Manual, p.Version)
	}
	p.mux.HandleFunc("GET "+manual.Root, show)
	p.mux.HandleFunc("GET "+manual.Root+"/{name...}", show)
	p.mux.HandleFunc("GET "+manual.Root+"/search", search)
}

// manualPage is the data of a page of the manual, or of a search if Page is nil.
type manualPage struct {
	Groups []manual.Group
	Page   *manual.Page
	Query  string
	// Results are those for Query.
	Results []manual.Result
}

// QueryMaxLength limits the search field.
func (*manualPage) QueryMaxLength() int { return manual.QueryMaxLength }

// Shows reports whether an address is that of the page.
func (d *manualPage) Shows(address string) bool { return d.Page != nil && d.Page.Address == address }

func (p *Pages) redirectToRepository(w http.ResponseWriter, r *http.Request) {
	http.Redirect(w, r, manual.RepositoryURL(p.Version, r.PathValue("name")), http.StatusFound) //nolint:gosec // the host is fixed
}

func (p *Pages) serveManualPage(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("name")
	if manual.IsForContributors(name) {
		p.redirectToRepository(w, r)
		return
	}
	if file, found := p.manual.File(name); found {
		w.Header().Set("Content-Type", file.ContentType)
		_, _ = w.Write(file.Content)
		return
	}
	c := p.newCall(w, r)
	shown, err := p.manual.Page(name)
	switch {
	case errors.Is(err, fs.ErrNotExist): // the page may have moved, so search for the words of its name
		words := strings.NewReplacer(".md", "", "/", " ", "-", " ").Replace(name)
		p.respondWithSearch(c, &page{Title: "Page not found", Status: http.StatusNotFound}, words)
	case err != nil:
		p.fail(c, err)
	default:
		p.respondWithManual(c, &page{Title: shown.Title.Text}, &manualPage{Page: shown})
	}
}

func (p *Pages) serveManualSearch(w http.ResponseWriter, r *http.Request) {
	p.respondWithSearch(p.newCall(w, r), &page{Title: "Search the manual"}, r.URL.Query().Get("q"))
}

func (p *Pages) respondWithSearch(c *call, pg *page, query string) {
	query = manual.ClipQuery(query)
	results, err := p.manual.Search(query)
	if err != nil {
		p.fail(c, err)
		return
	}
	p.respondWithManual(c, pg, &manualPage{Query: query, Results: results})
}

func (p *Pages) respondWithManual(c *call, pg *page, data *manualPage) {
	groups, err := p.manual.Groups()
	if err != nil {
		p.fail(c, err)
		return
	}
	data.Groups = groups
	pg.Template = "manual"
	pg.Class = "manual"
	pg.Data = data
	p.respond(c, pg)
}
