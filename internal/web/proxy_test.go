package web

import (
	"encoding/json"
	"html"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/text/urlpath"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// proxyMode describes a stand-in for a reverse proxy.
type proxyMode struct {
	prefix string
	strips bool
}

var proxyModes = map[string]proxyMode{
	"root":              {},
	"sub-path kept":     {prefix: "/tools/triggerd"},
	"sub-path stripped": {prefix: "/tools/triggerd", strips: true},
}

// proxied returns a site whose URL is a proxy's. The proxy replaces the Host header, as nginx does by default.
// It fails the test for a path outside the prefix or with %2F.
func proxied(t *testing.T, mode proxyMode, provider *OpenID) *site {
	t.Helper()
	front := httptest.NewUnstartedServer(nil)
	publicURL := "http://" + front.Listener.Addr().String() + mode.prefix
	if provider != nil {
		provider.PublicURL = publicURL
	}
	s := setupAt(t, publicURL, provider)
	backend, err := url.Parse(s.URL)
	require.NoError(t, err)
	transport := &http.Transport{}
	t.Cleanup(transport.CloseIdleConnections)
	front.Config.Handler = &httputil.ReverseProxy{Transport: transport, Rewrite: func(r *httputil.ProxyRequest) {
		assert.NotContains(t, r.In.URL.EscapedPath(), "%2F")
		assert.True(t, strings.HasPrefix(r.In.URL.Path+"/", mode.prefix+"/"), "%s is outside the sub-path", r.In.URL)
		r.Out.URL.RawPath = ""
		if mode.strips {
			r.Out.URL.Path = strings.TrimPrefix(r.In.URL.Path, mode.prefix)
		}
		r.SetURL(backend)
	}}
	front.Start()
	t.Cleanup(front.Close)
	s.URL = publicURL
	return s
}

// userText looks like the markup that gets the prefix.
const userText = `see <a href="/w/acme/runs"> and action="/sign-out"`

// issue adds the card octo/hello#12, with userText.
func (s *site) issue(t *testing.T) {
	t.Helper()
	require.NoError(t, s.Mem.CardsWrite(t.Context(), tracker.CardWrite{Next: &tracker.Card{
		TenantID: "acme", ID: "issue", Incarnation: "i", Rev: 1, LastWrite: "issue", BoardID: "issues", ColumnID: "todo", Position: "a0",
		Title: userText, Body: "`" + userText + "`", External: &tracker.External{Provider: "github", Repo: "octo/hello", Number: 12},
	}})[0])
}

var attribute = regexp.MustCompile(`\s([a-z-]+)="([^"]*)"`)

// Every address on every reachable page stays below the public URL and needs no %2F.
func TestCrawlBehindProxy(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for name, mode := range proxyModes {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := proxied(t, mode, nil)
			s.Subscribe(t)
			s.issue(t)
			ofIssue := func(e *trigger.Effect) { e.Event.Card = "octo/hello#12" }
			s.effect(t, 1, trigger.StateFailed, ofIssue)
			s.effect(t, 2, trigger.StateHeld, ofIssue)
			v := s.as(t, trigger.RoleAdmin)
			queue := []string{"/", "/sign-in", "/w/acme/start", "/w/acme/connect", "/w/acme/cards/octo,hello%2312/moves", "/w/acme/boards/issues/cards/issue"}
			visited := make(map[string]bool)
			for ; len(queue) > 0; queue = queue[1:] {
				path, _, _ := strings.Cut(queue[0], "?")
				if visited[path] || strings.HasPrefix(path, "/w/other") || strings.HasPrefix(path, "/manual") { // see TestManual_Crawl
					continue
				}
				visited[path] = true
				got := v.get(t, queue[0])
				require.Equal(t, http.StatusOK, got.Status, queue[0])
				if !strings.HasPrefix(got.Header.Get("Content-Type"), "text/html") {
					continue
				}
				require.NotContains(t, html.UnescapeString(got.Body), `see <a href="/tools`, "users' text is unchanged")
				for _, match := range attribute.FindAllStringSubmatch(got.Body, -1) {
					name, address := match[1], html.UnescapeString(match[2])
					if !strings.HasPrefix(address, "/") || name == "value" {
						continue
					}
					rest, below := strings.CutPrefix(address, mode.prefix+"/")
					require.True(t, below, "%s has %s: add the attribute to linkAttributes", path, match[0])
					require.NotContains(t, strings.Split(rest, "?")[0], "%2F", path)
					if name == "href" || name == "src" || name == "data-from" {
						queue = append(queue, "/"+rest)
					}
				}
			}
			for _, path := range []string{
				"/w/acme/cards/octo,hello%2312", "/w/acme/cards/octo,hello%2312/move", "/w/acme/runs/1,greet", "/w/acme/triggers/greet", "/w/acme/settings", asset("app.js"),
			} {
				require.Contains(t, visited, path)
			}
			require.Contains(t, html.UnescapeString(v.get(t, "/w/acme/cards/issue").Body), "<code>"+userText+"</code>")
		})
	}
}

func TestFormsAndStreamsBehindProxy(t *testing.T) {
	t.Parallel()
	for name, mode := range proxyModes {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := proxied(t, mode, nil)
			s.Subscribe(t)
			s.issue(t)
			s.run(t)
			const card = "/w/acme/cards/octo,hello%2312"
			v := s.visit(t)
			got := v.get(t, card)
			require.Equal(t, mode.prefix+"/sign-in", got.Path)
			require.Contains(t, got.Body, `name="to" value="`+card+`"`)

			// Over plain http a browser sends Origin, but no Sec-Fetch-Site.
			req := v.form(t, "/sign-in", "token", s.token(t, trigger.RoleEditor), "to", card)
			req.Header.Set("Origin", strings.TrimSuffix(s.URL, mode.prefix))
			require.Equal(t, mode.prefix+"/w/acme/cards/octo,hello#12", v.do(t, req).Path)
			req = v.form(t, "/theme")
			req.Header.Set("Origin", "http://other.example")
			require.Equal(t, http.StatusForbidden, v.do(t, req).Status)
			if mode.prefix != "" {
				beside, err := url.Parse(s.URL + "-other/")
				require.NoError(t, err)
				require.Empty(t, v.http.Jar.Cookies(beside), "other applications of the host get no cookie")
			}

			req = v.form(t, "/theme", "theme", "dark")
			req.Header.Set("Referer", s.URL+"/w/acme/runs?state=failed")
			got = v.do(t, req)
			require.Equal(t, mode.prefix+"/w/acme/runs", got.Path, "a form leads back")
			require.Contains(t, got.Body, `data-theme="dark"`)

			news := v.follow(t, "/w/acme/stream?board=issues&after=0")
			var out outcome
			require.NoError(t, json.Unmarshal([]byte(v.script(t, card+"/move", "column", "done").Body), &out))
			require.Equal(t, mode.prefix+"/w/acme/boards/issues", out.Next)
			require.Contains(t, until(t, news, "card", "card-issue"), `href=\"`+mode.prefix+card)
			require.NoError(t, json.Unmarshal([]byte(v.script(t, "/w/acme/boards/issues/new-card", "title", "New", "column", "todo").Body), &out))
			require.True(t, strings.HasPrefix(out.Link, mode.prefix+"/w/acme/"), out)

			require.Equal(t, mode.prefix+"/sign-in", v.post(t, "/sign-out").Path)
			require.Equal(t, mode.prefix+"/sign-in", v.get(t, "").Path)
			require.Contains(t, v.get(t, s.pages.SignInLink()).Path, mode.prefix+"/workspaces")
		})
	}
}

func TestClientBehindProxy(t *testing.T) {
	t.Parallel()
	for name, mode := range proxyModes {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := proxied(t, mode, nil)
			s.issue(t)
			id := s.effect(t, 1, trigger.StateFailed, nil)
			c, err := client.New(client.Params{URL: s.URL, Token: s.token(t, trigger.RoleEditor)})
			require.NoError(t, err)
			t.Cleanup(c.Close)
			for _, name := range []string{"octo/hello#12", "OCTO/Hello#12"} {
				var card api.Card
				_, err = c.Get(t.Context(), client.Path("tenants", "acme", "cards", name), nil, &card)
				require.NoError(t, err)
				require.Equal(t, "issue", card.ID)
			}
			for _, name := range []string{id, trigger.ShortID(id)} {
				var effect api.Effect
				_, err = c.Get(t.Context(), client.Path("tenants", "acme", "effects", name), nil, &effect)
				require.NoError(t, err)
				require.Equal(t, id, effect.ID)
			}
			header, err := c.Do(t.Context(), client.Request{
				Method: http.MethodPost, Path: client.Path("tenants", "acme", "cards"), Body: map[string]string{"board": "issues", "column": "todo", "title": "New"},
			}, nil)
			require.NoError(t, err)
			require.Regexp(t, "^"+mode.prefix+"/v1/tenants/acme/cards/", header.Get("Location"))
		})
	}
}

func TestPublicURLForms(t *testing.T) {
	t.Parallel()
	get := func(s *site, path string, header ...string) *httptest.ResponseRecorder {
		req := httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, http.NoBody)
		for i := 0; i < len(header); i += 2 {
			req.Header.Set(header[i], header[i+1])
		}
		w := httptest.NewRecorder()
		s.api.ServeHTTP(w, req)
		return w
	}
	s := setupAt(t, "https://Board.example:443/my%20tools/", nil)
	require.Equal(t, "https://board.example", s.pages.public.Origin)
	require.Equal(t, "/my%20tools/sign-in", get(s, "/my%20tools").Header().Get("Location"))
	require.Equal(t, "https://board.example/my%20tools/sign-in", get(s, "/", "X-Forwarded-Host", "board.example").Header().Get("Location"))
	require.Equal(t, "/my%20tools/sign-in", get(s, "/", "X-Forwarded-Host", "other.example").Header().Get("Location"))
	require.Equal(t, http.StatusNotFound, get(s, "/my%20toolsign-in").Code)
	s.pages.Secure = true
	require.Regexp(t, "^__Secure-triggerd-ended=[0-9a-f]{64}; Path=/my%20tools;.* Secure", get(s, "/", "Cookie", "__Secure-triggerd=ended").Header().Get("Set-Cookie"))
	require.Empty(t, get(s, "/").Header().Get("Set-Cookie"), "another tab may have signed in since the request was sent")

	s = setupAt(t, "https://board.example/v1", nil)
	for _, path := range []string{"/v1/me", "/v1/v1/me"} {
		require.Equal(t, http.StatusUnauthorized, get(s, path).Code, "a sub-path may equal the start of a route")
	}

	s = setup(t)
	s.effect(t, 1, trigger.StateFailed, nil)
	bearer := "Bearer " + s.token(t, trigger.RoleViewer)
	for _, name := range []string{"1%2Fgreet", "1,greet", "1%2Cgreet"} {
		require.Equal(t, http.StatusOK, get(s, "/v1/tenants/acme/effects/"+name, "Authorization", bearer).Code, name)
	}
	missing := get(s, "/v1/tenants/acme/effects/2,greet", "Authorization", bearer)
	require.Equal(t, http.StatusNotFound, missing.Code)
	require.NotEmpty(t, missing.Header().Get(urlpath.CommaHeader), "or the client would retry with %2F")
}

// The crawl can't reach every state of a page, so this looks for the ways around the prefix in the source.
func TestNothingBypassesThePrefix(t *testing.T) {
	t.Parallel()
	each := func(fsys fs.FS, pattern string, check func(name, text string)) {
		names, err := fs.Glob(fsys, pattern)
		require.NoError(t, err)
		require.NotEmpty(t, names)
		for _, name := range names {
			text, err := fs.ReadFile(fsys, name)
			require.NoError(t, err)
			check(name, string(text))
		}
	}
	each(files, "assets/*.js", func(name, text string) {
		require.Empty(t, regexp.MustCompile("['\"`]/[a-z].*").FindString(text), "%s: begin the path with root", name)
	})
	each(files, "assets/*.css", func(name, text string) {
		require.Empty(t, regexp.MustCompile(`url\(['"]?/`).FindString(text), "%s: use a relative URL", name)
	})
	address := regexp.MustCompile(`(?:\s|\}\})([a-z-]+)="(?:/|\{\{(?:page |asset |[$a-zA-Z.]*\.(?:To|At|Self)\b))`)
	for _, pattern := range []string{"templates/*.html", "templates/shared/*.html"} {
		each(files, pattern, func(name, text string) {
			for _, match := range address.FindAllStringSubmatch(text, -1) {
				if match[1] != "value" {
					require.Contains(t, linkAttributes, match[1], name)
				}
			}
		})
	}
	each(os.DirFS("."), "*.go", func(name, text string) {
		if name != "page.go" && !strings.HasSuffix(filepath.Base(name), "_test.go") {
			require.NotContains(t, text, "ExecuteTemplate", "%s: use Pages.render", name)
		}
	})
}

func TestSignInRedirectsOnlyToThisServer(t *testing.T) {
	t.Parallel()
	s, _ := openIDSite(t)
	token := s.token(t, trigger.RoleViewer)
	v := s.visit(t)
	v.http.CheckRedirect = func(req *http.Request, via []*http.Request) error {
		if path := via[len(via)-1].URL.Path; path == "/sign-in" || path == openIDBack {
			return http.ErrUseLastResponse
		}
		return nil
	}
	const good = "/w/acme/cards/octo,hello%2312?after=a/../b#log"
	for to, want := range map[string]string{
		"/#/../\t/other.example/": "/", "/#/../\n/other.example": "/", "/\t/other.example": "/", "/#/..//other.example": "/", `/#/../\other.example`: "/",
		"/.//other.example": "/", "/w/../../other": "/", "/%2e%2e/other": "/", "///other.example": "/", good: good,
	} {
		require.Equal(t, want, v.post(t, "/sign-in", "token", token, "to", to).Header.Get("Location"), "%q", to)
		require.Equal(t, want, v.get(t, openIDPath+"?to="+url.QueryEscape(to)).Header.Get("Location"), "%q", to)
	}
}

func TestOpenIDCookieEndsWithItsToken(t *testing.T) {
	t.Parallel()
	s, _ := openIDSite(t)
	v := s.visit(t)
	var cookies []string
	v.http.CheckRedirect = func(req *http.Request, _ []*http.Request) error {
		cookies = append(cookies, req.Response.Header.Values("Set-Cookie")...)
		return nil
	}
	v.get(t, openIDPath)
	require.Regexp(t, `triggerd=trg_\S+; Path=/; Max-Age=43200;`, strings.Join(cookies, "\n"))
}
