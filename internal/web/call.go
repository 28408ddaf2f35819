package web

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"
	"unicode"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/api/apinames"
	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/pagereads"
	"github.com/triggerd/triggerd/internal/text/urlpath"
	"github.com/triggerd/triggerd/internal/web/internal/editor"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// call is one request for a page.
type call struct {
	*http.Request
	w      http.ResponseWriter
	public urlpath.Public
	// api calls the API as the visitor.
	api *client.Client
	// Me is who is signed in; nil on pages for everyone.
	Me *api.Me
	// Tenant is the workspace in the path.
	Tenant string
	// readOnly is set if the visitor is a member, and may not change what the page is about.
	readOnly bool
	// form is what the visitor sent, if it was refused.
	form form
	said said
	kept keptFields
	// began is set by begin.
	began began
	// answer, if set, is shown in place of a redirect. It has a secret that is shown once.
	answer *page
	// shown is set by the first call of names.
	shown *apinames.Source
	// known is filled by boards, bots and triggers.
	known knownConfig
	// lists is set while a page is shown, which changes nothing.
	lists *pageLists
	// problems, feeds and memberBadges are shared by all calls.
	problems     *recentProblems
	feeds        *cache.Map[string, feedState]
	memberBadges *cache.Expiring[string, badge]
	// directories is likewise shared. directoryErr is the first error of reading one.
	directories  *directoryCache
	directoryErr error
}

func (p *Pages) newCall(w http.ResponseWriter, r *http.Request) *call {
	return &call{
		Request: r, w: w, public: p.public, Tenant: r.PathValue("tenant"),
		problems: &p.problems, feeds: &p.feeds, memberBadges: &p.memberBadges, directories: &p.directories,
	}
}

// client returns a client of the API with a visitor's token.
func (p *Pages) client(r *http.Request, token string) *client.Client {
	c, err := client.New(client.Params{Handler: p.API, Caller: r.RemoteAddr, Token: token, Once: true})
	if err != nil {
		panic(err) // only a URL can be wrong
	}
	return c
}

// path returns the path of an API call about the workspace.
func (c *call) path(segments ...string) string {
	return client.Path(append([]string{"tenants", c.Tenant}, segments...)...)
}

// to returns the address of a page of the workspace.
func (c *call) to(segments ...string) string { return pageURL(c.Tenant, segments...) }

// pageURL returns the address of a page of a workspace.
func pageURL(tenant string, segments ...string) string {
	var b strings.Builder
	b.WriteString("/w/" + url.PathEscape(tenant))
	for _, s := range segments {
		b.WriteString("/" + urlpath.Segment(s))
	}
	return b.String()
}

// boards returns the workspace's boards.
func (c *call) boards() ([]api.Board, error) {
	boards, err := c.allBoards()
	c.names().Add(boards...)
	c.known.boards = new(len(boards))
	return boards, err
}

// bots returns the workspace's bots.
func (c *call) bots() ([]api.Bot, error) {
	bots, err := c.allBots()
	c.known.addBots(bots...)
	if err != nil {
		return nil, err
	}
	return c.withoutFeedBot(bots)
}

// hooks returns the workspace's connections. A member sees none.
func (c *call) hooks() ([]api.Hook, error) {
	if c.isMember() {
		return nil, nil
	}
	return all[api.Hook](c, "hooks")
}

// all reads a whole list of the workspace.
func all[T any](c *call, list string) ([]T, error) {
	return allAt[T](c, c.path(list), url.Values{"limit": {"100"}})
}

// allAt reads all pages at a path of the API.
func allAt[T any](c *call, path string, query url.Values) (items []T, err error) {
	for {
		var page api.Page[T]
		if _, err := c.api.Get(c.Context(), path, query, &page); err != nil {
			return nil, err
		}
		items = append(items, page.Items...)
		if page.Next == "" {
			return items, nil
		}
		query.Set("after", page.Next)
	}
}

// signedIn runs next for visitors who are signed in, and sends others to the sign-in page.
func (p *Pages) signedIn(next func(c *call)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		c := p.newCall(w, r)
		token := p.session(r)
		if token == "" {
			p.askToSignIn(c)
			return
		}
		c.api = p.client(r, token)
		var me api.Me
		if _, err := c.api.Get(r.Context(), client.Path("me"), nil, &me); err != nil {
			if !isStatus(err, http.StatusUnauthorized) || !p.repeatSignIn(c) {
				p.fail(c, err)
			}
			return
		}
		me = visitorIn(me, c.Tenant)
		c.Me = &me
		p.rememberMember(c)
		if me.Tenant != "" && c.Tenant != "" && c.Tenant != me.Tenant {
			p.respond(c, errorPage(http.StatusNotFound, httpcall.NotFound))
			return
		}
		if c.isMember() && !forMembers(r.Pattern) {
			p.respond(c, readOnly())
			return
		}
		next(c)
	}
}

// get serves a page for those who are signed in.
func (p *Pages) get(pattern string, show func(*call) (*page, error)) {
	p.mux.HandleFunc("GET "+pattern, sharingReads(p.signedIn(func(c *call) { p.show(c, show) })))
}

// sharingReads lets a page's calls of the API share their lookups.
func sharingReads(serve http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		ctx := pagereads.Begin(r.Context())
		defer pagereads.End(ctx)
		serve(w, r.WithContext(ctx))
	}
}

func (p *Pages) show(c *call, show func(*call) (*page, error)) {
	if c.Method == http.MethodGet && !c.isFetch() { // a script would drop the message
		c.said = p.takeSaid(c)
	}
	c.lists = &pageLists{}
	page, err := show(c)
	if err != nil {
		p.fail(c, err)
		return
	}
	p.respond(c, page)
}

// act serves a change. do returns the address of the next page; "" for the one before.
func (p *Pages) act(pattern string, do func(*call) (next string, err error)) {
	p.post(pattern, nil, do)
}

// form serves a page with a form, and what the form sends.
func (p *Pages) form(pattern string, show func(*call) (*page, error), do func(*call) (next string, err error)) {
	p.get(pattern, show)
	p.post(pattern, show, asShown(show, do))
}

// post serves what a form sends, once. show shows the form again if the API rejects it, and may be nil.
func (p *Pages) post(pattern string, show func(*call) (*page, error), do func(*call) (next string, err error)) {
	p.mux.HandleFunc("POST "+pattern, p.signedIn(func(c *call) {
		p.once(c, func() { p.do(c, show, do) })
	}))
}

// preview serves a page as a form would change it. Nothing is saved.
func (p *Pages) preview(pattern string, show func(*call) (*page, error)) {
	p.mux.HandleFunc("POST "+pattern, sharingReads(p.signedIn(func(c *call) {
		if !p.readForm(c) {
			return
		}
		p.show(c, show)
	})))
}

// readForm parses the request's form. If that fails, it responds with an error and returns false.
func (p *Pages) readForm(c *call) bool {
	if err := c.ParseForm(); err != nil {
		p.respond(c, errorPage(http.StatusRequestEntityTooLarge, "the form is too large"))
		return false
	}
	c.kept.take(c.PostForm)
	return true
}

// outcome is the answer to a change that a script makes.
type outcome struct {
	said
	// Next is the page that a browser without a script would go to.
	Next string `json:"next,omitempty"`
	// Fields are the errors of fields.
	Fields map[string]string `json:"fields,omitempty"`
}

func (p *Pages) do(c *call, show func(*call) (*page, error), do func(*call) (string, error)) {
	if !p.readForm(c) {
		return
	}
	next, err := c.sayingBoardOnly(do)
	if err != nil {
		c.said = said{} // do may have said before that it is done
	}
	refused, _ := errors.AsType[*client.Error](err)
	switch {
	case err == nil && c.fromScript():
		c.said.Link = p.public.Add(c.said.Link)
		httpcall.WriteJSON(c.w, http.StatusOK, outcome{said: c.said, Next: p.public.Add(next)})
	case err == nil && c.answer != nil:
		p.respond(c, c.answer)
	case err == nil:
		if next == "" {
			next = c.back()
		}
		p.keepSaid(c)
		c.redirect(next)
	case refused == nil || refused.Status == http.StatusUnauthorized || refused.Status >= 500:
		p.fail(c, err)
	case c.fromScript():
		c.refuseScript(refused)
	case show != nil:
		c.form = refusedForm(c, refused)
		c.form.Conflict, _ = errors.AsType[*editConflict](err)
		p.show(c, show)
	case c.hasProse():
		pg := errorPage(refused.Status, refusal(refused))
		pg.Title = notSavedTitle
		p.respond(c, pg)
	default:
		c.say(refusal(refused))
		c.said.Bad = true
		p.keepSaid(c)
		c.redirect(c.back())
	}
}

// fromScript reports whether a script has sent the form, and wants an outcome.
func (c *call) fromScript() bool { return c.Header.Get("Accept") == "application/json" }

// refuseScript responds to a script whose form was rejected.
func (c *call) refuseScript(refused *client.Error) {
	httpcall.WriteJSON(c.w, refused.Status, outcome{said: said{Text: refusal(refused), Bad: true}, Fields: refusedForm(c, refused).Errors})
}

// isFetch reports whether a script reads the page, as for a live update. Browsers say so only over HTTPS or to localhost.
func (c *call) isFetch() bool { return c.Header.Get("Sec-Fetch-Dest") == "empty" }

// here returns the address of the requested page, without %2F in its path.
func (c *call) here() string { return pageAddress(c.URL.EscapedPath(), c.URL.RawQuery) }

func pageAddress(escapedPath, query string) string {
	if query == "" {
		return urlpath.Commas(escapedPath)
	}
	return urlpath.Commas(escapedPath) + "?" + query
}

// back returns the page from which the form was sent. The referrer's host is ignored: a proxy may have
// replaced the Host header, and other sites can't send forms.
func (c *call) back() string {
	if c.kept.from != "" {
		return pageOrRoot(c.kept.from)
	}
	from, err := url.Parse(c.Referer())
	if err != nil {
		return "/"
	}
	return pageOrRoot(pageAddress(c.public.Strip(from.EscapedPath()), from.RawQuery))
}

// redirect sends the browser to a page of this server.
func (c *call) redirect(to string) {
	http.Redirect(c.w, c.Request, pageOrRoot(to), http.StatusSeeOther) //nolint:gosec // checked by isPage
}

// pageOrRoot returns the address if it is a page of this server, and otherwise the first page.
func pageOrRoot(address string) string {
	if isPage(address) {
		return address
	}
	return "/"
}

// isPage reports whether an address is a page of this server. It accepts only what neither http.Redirect
// nor a browser would normalize, so the address that is checked is the one that is opened.
func isPage(address string) bool {
	if !strings.HasPrefix(address, "/") || strings.Contains(address, `\`) || strings.ContainsFunc(address, unicode.IsControl) {
		return false
	}
	u, err := url.Parse(address)
	beforeQuery, _, _ := strings.Cut(address, "?") // http.Redirect cleans this, including a fragment
	return err == nil && path.Clean(beforeQuery) == beforeQuery && path.Clean(u.Path) == u.Path
}

// form is a form that was sent and refused.
type form struct {
	Values url.Values
	// Errors has the error of each field that is wrong, by the name of its input.
	Errors map[string]string
	// Problem says what is wrong, if no field of the form does.
	Problem string
	// Conflict is shown in place of Problem.
	Conflict *editConflict
	// fields are the errors as the API gave them.
	fields []client.Field
}

func refusedForm(c *call, err *client.Error) form {
	f := form{Values: c.PostForm, Errors: make(map[string]string), fields: err.Fields}
	others := *err
	others.Fields = nil
	for _, field := range err.Fields {
		name := strings.TrimPrefix(field.Field, "body.")
		input, _, _ := strings.Cut(name, "[") // one input has all entries of a list
		f.Errors[input] = cmp.Or(f.Errors[input], editor.FormWords(name, field.Message))
		if !c.PostForm.Has(input) {
			others.Fields = append(others.Fields, field)
		}
	}
	if len(others.Fields) > 0 || len(err.Fields) == 0 {
		f.Problem = refusal(&others)
	}
	return f
}

// fail shows an error of the API.
func (p *Pages) fail(c *call, err error) {
	refused, ok := errors.AsType[*client.Error](err)
	switch {
	case c.Context().Err() != nil:
	case ok && refused.Status == http.StatusUnauthorized:
		p.askToSignIn(c)
	case ok:
		pg := errorPage(refused.Status, refusal(refused))
		if client.HasCode(err, api.CodePrivateBoard) {
			pg.Title = "You need access to all boards"
			c.Me = nil // the top bar would call the API again
		}
		if refused.Overloaded {
			pg.Title = "The server is busy"
			pg.Data = "The server is overloaded. Retry in a few seconds."
			c.Me = nil // the top bar would call the API again
		}
		if refused.RetryAfter > 0 {
			c.w.Header().Set("Retry-After", strconv.Itoa(int(refused.RetryAfter.Seconds())))
		}
		p.respond(c, pg)
	default:
		p.Logger.Error().Err(err).Str("path", c.URL.Path).Msg("a page failed")
		p.respond(c, errorPage(http.StatusInternalServerError, "internal error; see the server's log"))
	}
}

// said is a short message about what the visitor has just done.
type said struct {
	Text string `json:"text,omitempty"`
	Bad  bool   `json:"bad,omitempty"`
	// Link is a page of this server, and Label its text.
	Link  string `json:"link,omitempty"`
	Label string `json:"label,omitempty"`
}

// say tells the visitor what a change did, on the next page.
func (c *call) say(text string) { c.said = said{Text: text} }

const saidCookie = "said"

// keepSaid keeps the message for the page that the browser goes to next.
func (p *Pages) keepSaid(c *call) {
	if c.said.Text == "" {
		return
	}
	text, err := json.Marshal(c.said)
	// nginx accepts 4 KiB of response headers by default.
	if value := url.QueryEscape(string(text)); err == nil && len(value) < 3000 {
		p.setCookie(c.w, p.hostCookie(saidCookie), value, 60)
	}
}

func (p *Pages) takeSaid(c *call) (s said) {
	cookie, err := c.Cookie(p.hostCookie(saidCookie))
	if err != nil {
		return said{}
	}
	p.setCookie(c.w, p.hostCookie(saidCookie), "", -1)
	text, _ := url.QueryUnescape(cookie.Value)
	if json.Unmarshal([]byte(text), &s) != nil || s.Link != "" && !isPage(s.Link) {
		return said{}
	}
	return s
}

// canEdit reports whether the visitor may change what the page is about.
func (c *call) canEdit() bool {
	if c.isMember() {
		return !c.readOnly
	}
	return c.Me != nil && (c.Me.Role == trigger.RoleAdmin || c.Me.Role == trigger.RoleEditor)
}

// refusal says why the API has rejected a request.
func refusal(err *client.Error) string {
	if err.Problem && err.Status == http.StatusNotFound { // its field is no form's
		return wording.Sentence(err.Detail)
	}
	if len(err.Fields) == 0 {
		return wording.Sentence(err.Error())
	}
	var sentences []string
	for _, f := range err.Fields {
		sentences = append(sentences, editor.FieldSentence(strings.TrimPrefix(f.Field, "body."), f.Message))
	}
	return strings.Join(sentences, " ")
}
