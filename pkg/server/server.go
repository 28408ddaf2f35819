package server

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/trace"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/admit"
	"github.com/triggerd/triggerd/internal/base/defaultlog"
	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/base/listener"
	"github.com/triggerd/triggerd/internal/base/replicaname"
	"github.com/triggerd/triggerd/internal/base/startstop"
	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/manage/alerts"
	"github.com/triggerd/triggerd/internal/manage/postgres/handler"
	"github.com/triggerd/triggerd/internal/manage/postgres/provision"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubsync/access"
	"github.com/triggerd/triggerd/internal/provider/githubsync/webhook"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/provider/outbound"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/provider/socket"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/internal/web"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// Params configures a replica. Only Store, Sealer and Launcher are required.
type Params struct {
	Store    trigger.Store
	Sealer   trigger.Sealer
	Launcher trigger.Launcher
	// Logger writes warnings and errors to standard error by default.
	Logger zerolog.Logger
	// Listen is the address to listen on, as "host:port". The default is a free port of the loopback address.
	Listen string
	// PublicURL is where trackers reach triggerd, and bots report. The default is this machine's
	// loopback address.
	PublicURL string
	// Trackers sends the requests to all trackers: a launch.HTTP. Without one, hooks only get webhooks.
	Trackers http.RoundTripper
	// GitHub is the default of Trackers.
	GitHub http.RoundTripper
	// TLSCert and TLSKey are PEM files with the certificate chain and its key. They are
	// read again when they change. Without them the replica serves plain HTTP.
	TLSCert, TLSKey string
	// OpenID, if set, lets people sign in with an identity provider.
	OpenID *web.OpenID
	// Application, if set, is the product whose customers are members.
	Application *web.Application
	// Postgres, if set, is the database of an application with the SQL schema. Only `triggerd serve` can supply one.
	Postgres pgoutbox.Database
	// Handler, if set, calls that application's handler. Links and imports then create their tenants.
	Handler *handler.Client
	// CannotLaunch, if set, reports whether Launcher lacks a bot. The replica leaves its launches to other replicas.
	CannotLaunch func(*trigger.BotSpec) bool
	// MemberLimits has the default for each limit that a tenant doesn't set.
	MemberLimits trigger.MemberLimits
	// Name identifies the replica. It is stored on the rows that the replica claims. The default is the host's name
	// with a random suffix.
	Name string
	// Version of the program, for people. If it is a release, links to the repository use its tag.
	Version string
	// Manual has the files of docs/, which the replica shows at /manual. Without them, /manual redirects to the repository.
	Manual fs.FS

	// Timing is TimingDefault if it is zero. To change a part, start from TimingDefault.
	Timing Timing
	// Tracer, if set, makes spans for API calls, deliveries and launches.
	Tracer trace.TracerProvider
	// Settled, if set, is called for each result of an effect that was stored.
	Settled func(row trigger.Effect, s trigger.Settle)
}

// Timing has the engine's durations and sizes, and the HTTP timeout, which depends on
// them.
type Timing struct {
	engine.Timing
	HTTPTimeout time.Duration
	// GitHubEvery is how often each tracker is polled for what it did not deliver.
	GitHubEvery time.Duration
	// GitHubPoll replaces GitHubEvery for hooks that get no webhooks. If it is 0, GitHubEvery applies to all.
	GitHubPoll time.Duration
	// UnmeteredPoll, if set, shortens GitHubPoll for trackers without an hourly limit: Gitea and Forgejo.
	UnmeteredPoll time.Duration
	// ShutdownDelay is how long Stop keeps the replica working after /readyz has begun to fail, so
	// that a load balancer can remove it first. The grace period follows.
	ShutdownDelay time.Duration
	// AuditRetention is how long new audit entries stay; 400 days if it is 0.
	AuditRetention time.Duration
}

// TimingDefault returns the default Timing.
func TimingDefault() Timing {
	return Timing{Timing: engine.TimingDefault(), HTTPTimeout: launch.HTTPTimeoutDefault, GitHubEvery: provider.PollEveryDefault}
}

// Validate returns an error if a value is invalid, or if several of them together would
// break a guarantee. The error names the flag.
func (t Timing) Validate() error {
	for _, d := range []struct {
		flag  string
		value time.Duration
	}{
		{"--lease", t.Lease},
		{"--attempt-deadline", t.AttemptDeadline},
		{"--http-timeout", t.HTTPTimeout},
		{"--retry-base", t.RetryBase},
		{"--retry-cap", t.RetryCap},
		{"--store-timeout", t.StoreTimeout},
		{"--poll", t.Poll},
		{"--hole-wait", t.HoleWait},
		{"--event-retention", t.EventRetention},
		{"--launch-retention", t.RowRetention},
	} {
		if d.value <= 0 {
			return tracker.Fieldf(d.flag, "must be positive")
		}
	}
	switch {
	case t.GitHubEvery < time.Second:
		return tracker.Fieldf("--github-every", "must be at least 1s")
	case t.GitHubPoll != 0 && t.GitHubPoll < time.Second:
		return tracker.Fieldf("GitHubPoll", "must be 0, or at least 1s")
	case t.UnmeteredPoll != 0 && (t.UnmeteredPoll < time.Second || t.UnmeteredPoll > t.GitHubPoll):
		return tracker.Fieldf("UnmeteredPoll", "must be 0, or between 1s and GitHubPoll")
	case t.HTTPTimeout >= t.AttemptDeadline:
		return tracker.Fieldf("--http-timeout", "must be shorter than --attempt-deadline (%s)", t.AttemptDeadline)
	case t.AttemptDeadline >= t.Lease:
		return tracker.Fieldf("--attempt-deadline", "must be shorter than --lease (%s), because an attempt has to end before its lease", t.Lease)
	case t.RetryBase > t.RetryCap:
		return tracker.Fieldf("--retry-base", "must not exceed --retry-cap (%s)", t.RetryCap)
	case t.HoleWait > trigger.PatienceMax:
		return tracker.Fieldf("--hole-wait", "must not exceed %s", trigger.PatienceMax)
	case t.EventRetention < maintenance.RetentionMin:
		return tracker.Fieldf("--event-retention", "must be at least an hour")
	case t.AuditRetention != 0 && t.AuditRetention < maintenance.RetentionMin:
		return tracker.Fieldf("--audit-retention", "must be at least an hour")
	case t.RunRetention < 0:
		return tracker.Fieldf("--run-retention", "must be positive")
	case t.Grace < 0:
		return tracker.Fieldf("--grace", "must not be negative")
	case t.ShutdownDelay < 0:
		return tracker.Fieldf("--shutdown-delay", "must not be negative")
	case t.Slots < 2 || t.Slots > 10_000:
		return tracker.Fieldf("--slots", "must be 2 to 10000")
	case t.TailBatch < 1 || t.TailBatch > 10_000:
		return tracker.Fieldf("--tail-batch", "must be 1 to 10000")
	}
	return nil
}

// Server is one replica.
type Server struct {
	p      Params
	log    zerolog.Logger
	engine *engine.Engine
	meters *meters
	// observed says that the store reports its commands, for the metrics.
	observed bool
	api      *api.API
	pages    *web.Pages
	// base is the URL of the replica, or of what is before it.
	base      string
	reports   *trigger.ReportLinks // nil without a seal key
	http      *http.Server
	access    *access.Access // nil without Params.Trackers
	ready     atomic.Bool
	readiness *readiness
	alerts    *alerts.Watcher
	webhooks  *inbound.Handler
	receiver  *webhook.Handler
	polls     *poll.Scheduler // nil without Params.Trackers
	sockets   *socket.Sockets // nil without Params.Trackers
	// provisioner is nil without Params.Postgres.
	provisioner *provision.Provisioner
	// hadPostgres is set by Start if a replica has read an application's PostgreSQL.
	hadPostgres bool
	// reporting admits reports, which so don't compete with API calls and webhooks for places.
	reporting admit.Gate
	// cutRequests cancels the contexts of all requests. Closing a connection does not
	// do that as long as the request's body was not read.
	cutRequests context.CancelFunc
	// sleep waits for the shutdown delay. Tests replace it.
	sleep func(time.Duration)

	mu       sync.Mutex // held by Start and Stop
	started  bool       // stays true after Stop
	listener net.Listener
	serving  startstop.Service
	failed   chan error
}

// addressChecker is a launcher that knows which addresses it may call.
type addressChecker interface {
	CheckAddress(ctx context.Context, bot *trigger.BotSpec) error
}

// New returns a replica that is ready to Start.
func New(p Params) (*Server, error) {
	p.Name = replicaname.OrNew(p.Name)
	p.Timing = cmp.Or(p.Timing, TimingDefault())
	if err := p.Timing.Validate(); err != nil {
		return nil, err
	}
	if err := member.CheckLimits("--member-limits", p.MemberLimits); err != nil {
		return nil, err
	}
	if (p.TLSCert == "") != (p.TLSKey == "") {
		return nil, tracker.Fieldf("--tls-cert", "must be set together with --tls-key")
	}
	p.Trackers = cmp.Or(p.Trackers, p.GitHub)
	p.Listen = cmp.Or(p.Listen, "127.0.0.1:0")
	p.Logger = defaultlog.Or(p.Logger).With().Str("replica", p.Name).Logger()
	var checkAddress func(context.Context, *trigger.BotSpec) error
	if checker, ok := p.Launcher.(addressChecker); ok {
		checkAddress = checker.CheckAddress
	}
	s := &Server{
		p: p, log: p.Logger, failed: make(chan error, 1), meters: newMeters(),
		base: strings.TrimRight(p.PublicURL, "/"), sleep: time.Sleep,
	}
	if store := storeports.Of(p.Store).Commands; store != nil {
		store.ObserveCommands(s.meters.command)
		s.observed = true
	}
	s.readiness = newReadiness(&s.p)
	p.Timing.Grace = max(p.Timing.Grace, 1) // for the engine, 0 means the default
	if signer, ok := p.Sealer.(trigger.Signer); ok {
		s.reports = &trigger.ReportLinks{Base: s.base, Signer: signer}
	}
	var trust trigger.TrustChecker
	if p.Trackers != nil {
		s.access = access.New(p.Store, p.Sealer, p.Trackers, p.Logger)
		trust = &provider.TrustCache{Store: p.Store, Logger: p.Logger, LookUp: s.lookUpTrust}
	}
	s.provisioner = s.newProvisioner()
	outward := &outward{Server: s, base: s.base}
	s.engine = engine.New(engine.Params{
		Store: p.Store, Launcher: s.newLauncher(), Outward: outward, Trust: trust, Sealer: p.Sealer, Reports: s.reports, Logger: p.Logger, Name: p.Name, Version: p.Version,
		Timing: p.Timing.Timing, Meters: s.meters.worker(), Settled: p.Settled, PagesURL: s.pagesURL, MemberLimits: p.MemberLimits,
		RunLimitReached: func(tenantID string) { s.alerts.Suspect(tenantID) }, Postgres: p.Postgres, CannotLaunch: p.CannotLaunch,
	})
	dead := ops.NewDeadLetters(p.Store, s.engine.Board, p.Logger)
	dead.Wake = s.engine.Worker.Wake
	if s.provisioner != nil {
		s.provisioner.Dead = dead
		s.engine.Postgres.Provision = s.provisioner.Round
	}
	outward.board = s.engine.Board
	outward.commands = outbound.Commands{Store: p.Store, Dead: dead, Runs: s.engine.Runs, AuditRetention: p.Timing.AuditRetention}
	checker, connector := s.wireTrackers(trust)
	s.api = api.New(api.Params{
		Store: p.Store, Sealer: p.Sealer, Logger: p.Logger, Board: s.engine.Board, Dead: dead, Runs: s.engine.Runs, Fetcher: s.engine.Worker, Streams: s.engine.Streams, Tracer: p.Tracer,
		CheckAddress: checkAddress, Connections: checker, GitHub: connector, PublicURL: s.base, PagesURL: s.pagesURL, Version: p.Version, AuditRetention: p.Timing.AuditRetention,
		MemberLimits: p.MemberLimits, Postgres: p.Postgres, Provisioner: s.provisioner, UsesPostgres: s.usesPostgres,
	})
	s.engine.Fleet.Health = s.api.Health().Totals
	s.alerts = alerts.New(alerts.Params{
		Store: p.Store, Health: s.api.Health(), Relay: s.engine.Board.Relay, Logger: p.Logger, PagesURL: s.pagesURL,
		UsesPostgres: s.usesPostgres,
	})
	requests, cut := context.WithCancel(context.Background())
	s.cutRequests = cut
	s.http = &http.Server{
		Handler:           s.handler(),
		BaseContext:       func(net.Listener) context.Context { return requests },
		ReadHeaderTimeout: 10 * time.Second,
		ReadTimeout:       2 * time.Minute, // 25 MiB on a slow line
		WriteTimeout:      3 * time.Minute,
		IdleTimeout:       2 * time.Minute,
		MaxHeaderBytes:    32 << 10,
		ErrorLog:          log.New(httpLog{p.Logger}, "", 0),
	}
	if p.TLSCert != "" {
		cert, err := openCert(p.TLSCert, p.TLSKey, p.Logger)
		if err != nil {
			return nil, err
		}
		s.http.TLSConfig = &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: cert.get}
	}
	return s, nil
}

// handler returns the API, with the routes that are served by replicas only.
func (s *Server) handler() http.Handler {
	s.handle(handlerProbe, "GET /healthz", s.healthz)
	s.handle(handlerProbe, "GET /readyz", s.readyz)
	s.handle(handlerProbe, "GET /metrics", s.metricsHandler().ServeHTTP)
	s.handle(handlerWebhook, "POST "+inbound.Route, s.webhooks.ServeHTTP)
	if s.reports != nil {
		s.handle(handlerReport, "POST "+trigger.ReportPath+"{run...}", s.report)
		s.handle(handlerReport, "PUT "+trigger.ReportPath+"{run...}", s.output)
	}
	s.pages = web.New(web.Params{
		API: s.api, Store: s.p.Store, Logger: s.p.Logger, Secure: s.p.TLSCert != "" || strings.HasPrefix(strings.ToLower(s.p.PublicURL), "https:"),
		NewToken: func(r *http.Request, p api.TokenParams) (string, error) {
			return s.api.SessionStart(r.Context(), p, r.RemoteAddr)
		},
		EndToken: func(ctx context.Context, token string) error { return api.SessionEnd(ctx, s.p.Store, token) },
		OpenID:   s.p.OpenID, PublicURL: s.base, Manual: s.p.Manual, Version: s.p.Version, Application: s.p.Application,
	})
	for _, prefix := range web.Prefixes {
		s.handle(handlerWeb, prefix, s.pages.ServeHTTP)
	}
	return s.meters.countResponses(s.api)
}

// healthz answers 200 as long as the process answers at all. It does not ask how the work goes: a
// restart cures no fault of one tenant's data, and stops all other tenants.
func (s *Server) healthz(w http.ResponseWriter, _ *http.Request) {
	httpcall.WriteJSON(w, http.StatusOK, map[string]string{"status": "ok"})
}

// Start checks the store, listens, and starts the engine. It returns when all of this
// runs. After an error it may be called again. A replica that was stopped can't be
// started again.
func (s *Server) Start(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.started {
		return startstop.ErrRunning
	}
	if err := s.p.Store.ClockSync(ctx); err != nil {
		return fmt.Errorf("the store does not respond: %w", err)
	}
	if err := s.readiness.checkKey(ctx); err != nil {
		return fmt.Errorf("the seal key: %w", err)
	}
	s.lookForPostgres(ctx)
	ln, err := listener.Open(ctx, s.p.Listen)
	if errors.Is(err, syscall.EADDRINUSE) {
		return fmt.Errorf("%w: choose another address with --listen or TRIGGERD_LISTEN, such as 127.0.0.1:8081", err)
	}
	if err != nil {
		return fmt.Errorf("listen: %w", err)
	}
	s.listener, s.started = ln, true
	if s.base == "" {
		_, port, _ := net.SplitHostPort(ln.Addr().String())
		scheme := "http"
		if s.p.TLSCert != "" {
			scheme = "https"
		}
		s.base = scheme + "://localhost:" + port
	}
	if s.reports != nil {
		s.reports.Base = s.base
	}
	err = s.serving.Start(ctx, func(context.Context) {
		serve := s.http.Serve
		if s.p.TLSCert != "" {
			serve = func(ln net.Listener) error { return s.http.ServeTLS(ln, "", "") }
		}
		if err := serve(ln); !errors.Is(err, http.ErrServerClosed) {
			s.failed <- fmt.Errorf("serve HTTP: %w", err)
		}
	})
	if err != nil {
		return err
	}
	if err := errors.Join(s.engine.Start(ctx), s.webhooks.Start(context.WithoutCancel(ctx)), s.readiness.Start(context.WithoutCancel(ctx))); err != nil {
		return err
	}
	if s.polls != nil {
		if err := s.polls.Start(context.WithoutCancel(ctx)); err != nil {
			return err
		}
	}
	if err := s.alerts.Start(context.WithoutCancel(ctx)); err != nil {
		return err
	}
	s.ready.Store(true)
	s.log.Info().Str("listen", ln.Addr().String()).Bool("tls", s.p.TLSCert != "").Msg("ready")
	return nil
}

// Addr returns the address on which the replica listens.
func (s *Server) Addr() string { return s.listener.Addr().String() }

// SignInLink returns a link that signs its visitor in as an admin, once and within ten
// minutes. Only this replica knows it.
func (s *Server) SignInLink() string { return s.base + s.pages.SignInLink() }

// SharedSignInLink is like SignInLink, but every replica accepts the link: it is stored as an
// invitation to a session.
func (s *Server) SharedSignInLink(ctx context.Context) (string, error) {
	p := api.TokenParams{Name: "admin", Role: trigger.RoleAdmin, TTL: 10 * time.Minute, Session: true, Invitation: true}
	_, code, err := api.TokenCreate(ctx, s.p.Store, p)
	if err != nil {
		return "", err
	}
	return s.base + "/sign-in/" + code, nil
}

// Failed returns a channel that receives the error if serving HTTP fails.
func (s *Server) Failed() <-chan error { return s.failed }

// Stop stops the replica (W10, clean stop). /readyz fails from now on. After the
// shutdown delay, nothing more is claimed. Stop returns when everything in flight has
// ended and its results are stored, or the grace period is over. It may be called any
// number of times, also concurrently.
func (s *Server) Stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.started {
		return
	}
	if wasReady := s.ready.Swap(false); wasReady {
		s.sleep(s.p.Timing.ShutdownDelay)
	}
	s.readiness.Stop()
	s.alerts.Stop()
	// Engine and requests share one grace period. Requests are still answered while the
	// engine stops.
	ctx, cancel := context.WithTimeout(context.Background(), s.p.Timing.Grace+time.Second)
	defer cancel()
	if s.polls != nil {
		s.polls.Stop() // first, because it uses the engine
		s.sockets.Stop()
	}
	s.engine.Stop()
	err := s.http.Shutdown(ctx)
	s.cutRequests()
	if err != nil {
		_ = s.http.Close()
	}
	s.serving.Stop()
	s.pages.Stop()
	s.webhooks.Stop()
	s.log.Info().Msg("stopped")
}
