// Package api is the HTTP API under /v1, with one file for each resource. It needs a
// store, but no running replica.
//
// The room is in layer 10 of docs/dev/architecture.md. Its packages may import pkg/server/apply, manage and the
// layers below them, but not web or pkg/server.
package api

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/trace"

	"github.com/triggerd/triggerd/internal/base/admit"
	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/engine/stream"
	"github.com/triggerd/triggerd/internal/manage/githubconnect"
	"github.com/triggerd/triggerd/internal/manage/postgres/provision"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/internal/provider/connection"
	"github.com/triggerd/triggerd/internal/provider/githubsync/access"
	"github.com/triggerd/triggerd/internal/text/urlpath"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// Params has the dependencies of the API.
type Params struct {
	Store  trigger.Store
	Sealer trigger.Sealer
	Logger zerolog.Logger
	Board  *engine.Board
	Dead   *ops.DeadLetters
	Runs   *engine.Runs
	// Fetcher, if set, hands out launches to bots that fetch them.
	Fetcher Fetcher
	// CheckAddress, if set, returns an error if this server may not call a bot.
	CheckAddress func(context.Context, *trigger.BotSpec) error
	// Streams, if set, has what changes. A running replica has one.
	Streams *stream.Streams
	// Connections checks and connects the hooks of all providers. The default has the fields of GitHub.
	Connections *connection.Checker
	// GitHub finds what a new hook on GitHub can follow. The default sends no requests.
	GitHub *githubconnect.Connector
	// Tracer, if set, records a span for each authorized call.
	Tracer trace.TracerProvider
	// As, if set, is the caller of every call, and no token is required. The command
	// line sets it when it works on a database without a server.
	As *trigger.Token
	// PublicURL, if it has a path, makes all routes available below that path too.
	PublicURL string
	// PagesURL returns the address of the web UI, for the URLs of local cards. The default returns PublicURL.
	PagesURL func() string
	// Version is the program's. If it is a release, an export names the schema at that tag, and otherwise this server's.
	Version string
	// AuditRetention is how long new audit entries stay; 400 days if it is 0.
	AuditRetention time.Duration
	// MemberLimits has the default for each limit that a tenant doesn't set.
	MemberLimits trigger.MemberLimits
	// Postgres, if set, is the database of an application with the SQL schema.
	Postgres pgoutbox.Database
	// Provisioner, if set, creates the tenants of that application's links and imports.
	Provisioner *provision.Provisioner
	// UsesPostgres, if set, reports whether such a database may feed a tenant, even if this replica lacks Postgres.
	UsesPostgres func() bool
}

// API serves /v1 from a store. It starts no goroutines, so a command can use it
// without becoming a replica. Safe for concurrent use.
type API struct {
	Params
	mux     *http.ServeMux
	public  urlpath.Public
	lookups lookups
	gate    admit.Gate
	bodies  bodyPools
	// lastBoards has the board of each tenant's latest move.
	lastBoards cache.Map[string, string]
	// explainer has compiled subscriptions, so there is one for all calls.
	explainer *ops.Explainer
	// memberViews serve the reads of members.
	memberViews     map[memberSource]func() *API
	memberForecasts *callLimit
	// These log at most one line a second, since callers could
	// otherwise fill the log.
	badTokens, refused, overloaded zerolog.Logger
}

// New returns an API. It creates p.Board, p.Dead and p.Runs if they are nil.
func New(p Params) *API {
	if p.Board == nil {
		p.Board = engine.NewBoard(p.Store, p.Logger)
	}
	if p.Dead == nil {
		p.Dead = ops.NewDeadLetters(p.Store, p.Board, p.Logger)
	}
	if p.Runs == nil {
		p.Runs = engine.NewRuns(p.Store, p.Logger)
	}
	if p.GitHub == nil {
		p.GitHub = &githubconnect.Connector{Store: p.Store, Sealer: p.Sealer, Access: access.New(p.Store, p.Sealer, offline{}, p.Logger), Transport: offline{}}
	}
	if p.PagesURL == nil {
		p.PagesURL = func() string { return p.PublicURL }
	}
	a := &API{Params: p, mux: http.NewServeMux(), explainer: ops.NewExplainer(p.Store)}
	a.explainer.Private = true
	a.explainer.MemberLimits = p.MemberLimits
	a.memberForecasts = a.newMemberForecasts()
	a.explainer.PagesURL = p.PagesURL
	a.public = urlpath.ParsePublic(p.PublicURL)
	a.badTokens = p.Logger.Sample(&zerolog.BurstSampler{Burst: 1, Period: time.Second})
	a.refused = p.Logger.Sample(&zerolog.BurstSampler{Burst: 1, Period: time.Second})
	a.overloaded = p.Logger.Sample(&zerolog.BurstSampler{Burst: 1, Period: time.Second})
	a.memberViews = a.newMemberViews()
	a.routes()
	return a
}

// connections returns Params.Connections, or its default.
func (a *API) connections() *connection.Checker {
	if a.Connections != nil {
		return a.Connections
	}
	return a.GitHub.Checker()
}

// offline sends no requests.
type offline struct{}

func (offline) RoundTrip(*http.Request) (*http.Response, error) {
	return nil, &trigger.LaunchError{Message: "connecting to GitHub requires a running server", Definite: true}
}

// ServeHTTP implements http.Handler.
func (a *API) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	loop.Lag(r.Context())
	problems(a.mux).ServeHTTP(a.unproxy(w, r))
}

// Handle adds a route outside the API. Call it before the first request.
func (a *API) Handle(pattern string, h http.HandlerFunc) { a.mux.HandleFunc(pattern, h) }

func (a *API) routes() {
	a.serveOperations()
	a.serveDocs()
	a.serveSchema()
}

// TenantInput is the tenant in a path. It is exported because huma ignores embedded
// types that are not.
type TenantInput struct {
	Tenant string `path:"tenant" maxLength:"64" pattern:"^[A-Za-z0-9_-]+$"` // compiled for each operation, which is slow with {1,64}
}

// one is a response that has only a body.
type one[T any] struct{ Body T }

func (a *API) register(api *routeTable) {
	a.registerEffects(api)
	a.registerBulk(api)
	a.registerFleetBulk(api)
	a.registerFailures(api)
	a.registerInbox(api)
	a.registerMemberProblems(api)
	a.registerMemberUsage(api)
	a.registerCauses(api)
	a.registerPauses(api)
	a.registerHealth(api)
	a.registerActivity(api)
	boardResource(a).register(api)
	a.registerApply(api)
	a.registerPlan(api)
	a.registerCards(api)
	a.registerCardChanges(api)
	a.registerBoardChanges(api)
	a.registerBoardLists(api)
	a.registerKeyedCards(api)
	a.registerPostgres(api)
	a.registerPreview(api)
	a.registerBoardView(api)
	a.registerChanges(api)
	a.registerBulkCards(api)
	a.registerComments(api)
	a.registerEvents(api)
	a.registerStream(api)
	a.registerExplain(api)
	a.registerTimeline(api)
	a.registerRun(api)
	a.registerUndo(api)
	a.registerAnswer(api)
	a.registerStats(api)
	a.registerVersions(api)
	a.registerAudit(api)
	a.registerTokens(api)
	a.registerPeople(api)
	a.registerAssignees(api)
	a.registerDisplayNames(api)
	a.registerFeatures(api)
	a.registerInvitations(api)
	a.registerMe(api)
	subscriptionResource(a).register(api)
	botResource(a).register(api)
	a.registerFetch(api)
	a.registerBotTest(api)
	a.registerPractice(api)
	a.registerExample(api)
	hookResource(a).register(api)
	a.registerDeliveries(api)
	a.registerGitHub(api)
	projectionResource(a).register(api)
	a.registerTenants(api)
	a.registerBackup(api)
}

// smallBody limits the body of an operation to 16 KiB.
func smallBody(o *huma.Operation) { o.MaxBodyBytes = 16 << 10 }

func named(id, summary string) func(*huma.Operation) {
	return func(o *huma.Operation) { o.OperationID, o.Summary = id, summary }
}

// noBody is the body of an operation that accepts only an empty one.
type noBody struct{}

// none is an empty response.
type none struct{}

// mark adds metadata to an operation. The middlewares read it.
func mark(o *huma.Operation, key string, value any) {
	if o.Metadata == nil {
		o.Metadata = make(map[string]any)
	}
	o.Metadata[key] = value
}

// traced is the middleware that traces calls of the API.
func (a *API) traced(ctx huma.Context, next func(huma.Context)) {
	r, _ := humago.Unwrap(ctx)
	op := ctx.Operation()
	inner, end := httpcall.Trace(r.WithContext(ctx.Context()), a.Tracer, ctx.Method(), op.Path)
	defer func() { end(cmp.Or(ctx.Status(), http.StatusOK)) }()
	next(huma.WithContext(ctx, inner))
}
