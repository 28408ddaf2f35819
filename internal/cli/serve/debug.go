package serve

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/pprof"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// debugFlags say where profiles can be taken.
type debugFlags struct {
	DebugListen string `help:"Loopback address to serve profiles on (net/http/pprof), without a token; off if empty." placeholder:"ADDRESS"`
}

// checkDebug refuses an address that others can reach: profiles tell what is in the
// process's memory, and take no token.
func (f debugFlags) checkDebug() error {
	if f.DebugListen == "" {
		return nil
	}
	host, _, err := net.SplitHostPort(f.DebugListen)
	if err != nil {
		return tracker.Fieldf("--debug-listen", "must be host:port")
	}
	if !input.Loopback(host) { // where localhost leads is seen once it is open
		return tracker.Fieldf("--debug-listen", "must be a loopback address: 127.0.0.1, ::1 or localhost")
	}
	return nil
}

// serveDebug serves profiles until what it returns is called. Without an address
// nothing runs.
func (f debugFlags) serveDebug(ctx context.Context, log zerolog.Logger) (func(), error) {
	if f.DebugListen == "" {
		return func() {}, nil
	}
	ln, err := (&net.ListenConfig{}).Listen(ctx, "tcp", f.DebugListen)
	if err != nil {
		return nil, fmt.Errorf("--debug-listen: %w", err)
	}
	if addr, ok := ln.Addr().(*net.TCPAddr); !ok || !addr.IP.IsLoopback() {
		_ = ln.Close()
		return nil, tracker.Fieldf("--debug-listen", "does not resolve to a loopback address")
	}
	srv := &http.Server{Handler: profiles(), ReadHeaderTimeout: 10 * time.Second}
	done := make(chan struct{})
	go task.Guard(nil, func() {
		defer close(done)
		if err := srv.Serve(ln); !errors.Is(err, http.ErrServerClosed) {
			log.Error().Err(err).Msg("debug: stopped serving profiles")
		}
	})()
	log.Info().Str("listen", ln.Addr().String()).Msg("debug: serving profiles")
	return func() {
		_ = srv.Close() // a profile that is being taken is cut short
		<-done
	}, nil
}

// profiles is a mux of its own, with nothing but profiles.
func profiles() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /debug/pprof/", pprof.Index)
	mux.HandleFunc("GET /debug/pprof/cmdline", pprof.Cmdline)
	mux.HandleFunc("GET /debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("GET /debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("POST /debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("GET /debug/pprof/trace", pprof.Trace)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// A web page can have its own name resolve to 127.0.0.1, and read what
		// is served there in a browser on this machine.
		if host, _, err := net.SplitHostPort(r.Host); err != nil || !input.Loopback(host) {
			http.Error(w, "profiles are served only to this machine: use localhost or a loopback address", http.StatusForbidden)
			return
		}
		mux.ServeHTTP(w, r)
	})
}
