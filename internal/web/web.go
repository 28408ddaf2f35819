package web

import (
	"context"
	"io/fs"
	"net/http"
	"strings"
	"time"

	"github.com/klauspost/compress/gzhttp"
	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/text/urlpath"
	"github.com/triggerd/triggerd/internal/web/manual"
)

// Params configures the pages.
type Params struct {
	// API serves /v1.
	API http.Handler
	// Store remembers the forms that were sent, so that each acts once, and the progress of the work that they start.
	Store  ReceiptStore
	Logger zerolog.Logger
	// Secure says that people reach the pages by https.
	Secure bool
	// PublicURL is where GitHub and visitors reach this server; "" if that is unknown. If it has a path,
	// links begin with it, and the API that routes to the pages needs the same api.Params.PublicURL.
	PublicURL string
	// NewToken makes a token for a visitor who signs in without one.
	NewToken func(*http.Request, api.TokenParams) (string, error)
	// EndToken revokes a token that NewToken has made for a session. It leaves others as they are.
	EndToken func(ctx context.Context, token string) error
	// OpenID, if set, lets people sign in with an identity provider.
	OpenID *OpenID
	// Application, if set, is the product whose customers are members.
	Application *Application
	// Manual has the files of docs/. Without them, /manual redirects to the repository.
	Manual fs.FS
	// Version is the program's. If it is a release, the manual links to that tag of the repository.
	Version string
}

// Pages serves the pages. Safe for concurrent use.
type Pages struct {
	Params
	mux router
	// refused logs a few lines a second, because anybody can cause them.
	refused zerolog.Logger
	handler http.Handler
	link    signInLink
	openID  *openID        // nil without Params.OpenID
	manual  *manual.Manual // nil without Params.Manual
	live    liveCache
	public  urlpath.Public
	// links adds the public prefix to the addresses in HTML.
	links *strings.Replacer
	// problems has those of each tenant, for the badge.
	problems recentProblems
	// columnKeys has the result of columnsOf for each board that has a stream.
	columnKeys cache.Expiring[boardKey, string]
	// tasks runs the work that pages have started.
	tasks *taskRunner
	// feeds has the state of each tenant's feed, for members.
	feeds cache.Map[string, feedState]
	// memberBadges has the number of each tenant's problems, as its members see them.
	memberBadges cache.Expiring[string, badge]
	// directories has the people and labels of declared boards, for the editor.
	directories directoryCache
}

// router is an http.ServeMux that lists its patterns, so that a test finds every form.
type router struct {
	http.ServeMux
	patterns []string
}

func (r *router) HandleFunc(pattern string, handler http.HandlerFunc) {
	r.patterns = append(r.patterns, pattern)
	r.ServeMux.HandleFunc(pattern, handler)
}

// Prefixes are the paths below which Pages serves, as patterns of http.ServeMux.
var Prefixes = []string{"/{$}", "/sign-in", "/sign-in/", "/sign-out", "/theme", "/start", "/workspaces", "/w/", "/assets/", manual.Root, manual.Root + "/"}

// New returns the pages.
func New(p Params) *Pages {
	s := &Pages{Params: p, refused: p.Logger.Sample(&zerolog.BurstSampler{Burst: 5, Period: time.Second})}
	s.public = urlpath.ParsePublic(p.PublicURL)
	s.links = linkReplacer(s.public.Prefix)
	s.mux.HandleFunc("GET /assets/{version}/{name}", serveAsset)
	s.tasks = newTaskRunner()
	s.signInRoutes()
	s.openIDRoutes()
	s.liveRoutes()
	s.workspaceRoutes()
	s.attentionRoutes()
	s.runRoutes()
	s.boardRoutes()
	s.startRoutes()
	s.connectRoutes()
	s.botRoutes()
	s.overviewRoutes()
	s.settingsRoutes()
	s.invitationRoutes()
	s.memberRoutes()
	s.nameRoutes()
	s.triggerRoutes()
	s.cardRoutes()
	s.upcomingRoutes()
	s.manualRoutes()
	s.mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		s.respond(s.newCall(w, r), errorPage(http.StatusNotFound, httpcall.NotFound))
	})
	origins := http.NewCrossOriginProtection()
	// A proxy may replace the Host header. The only error is an empty origin, which trusts nobody.
	_ = origins.AddTrustedOrigin(s.public.Origin)
	// No page contains a secret beside text that others choose, so compression leaks nothing.
	s.handler = gzhttp.GzipHandler(origins.Handler(&s.mux))
	return s
}

// policy allows nothing that is not a file of this server.
const policy = "default-src 'none'; style-src 'self'; script-src 'self'; font-src 'self'; img-src 'self'; connect-src 'self'; " +
	"form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// ServeHTTP implements http.Handler.
func (p *Pages) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Content-Security-Policy", policy)
	h.Set("X-Content-Type-Options", "nosniff")
	// Not "no-referrer": browsers would then hide the origin of forms, too.
	h.Set("Referrer-Policy", "same-origin")
	h.Set("Cache-Control", "no-store") // some pages show a secret once
	r.Body = http.MaxBytesReader(w, r.Body, bodyMax)
	p.handler.ServeHTTP(w, r)
}

// bodyMax is the largest form: a card's text and the version that it began with, encoded.
const bodyMax = 2 << 20
