package testdb

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/url"
	"strings"
	"testing"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/conda"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

// Breakable is a database that a test can stop and start again, without effect on other
// tests.
type Breakable struct {
	URI string
	// Stop returns when the database is down, and Start when it answers again.
	Stop, Start func() error
	// End is as Stop, but asks the server to end, if it has a server.
	End func() error
}

// Crashing starts a server for this test alone. Its Stop kills the server.
//
// Where MongoDB runs in Docker only, Crashing returns Cut. Then a test covers lost
// connections, but not whether acknowledged writes survive a crash.
func Crashing(tb testing.TB) *Breakable {
	tb.Helper()
	tier.Needs(tb, "MongoDB")
	server, err := StartServer(tb.Context(), "")
	if errors.Is(err, conda.ErrNoInstaller) {
		tb.Logf("there is no mongod to crash: connections are cut instead")
		return Cut(tb)
	}
	if err != nil {
		tb.Fatalf("start a test database to crash: %v", err)
	}
	tb.Cleanup(func() {
		if err := server.Close(); err != nil {
			tb.Errorf("stop the test database: %v", err)
		}
	})
	return &Breakable{
		URI:   server.URI,
		Stop:  func() error { server.Kill(); return nil },
		Start: func() error { return server.Start(context.Background()) },
		End:   server.End,
	}
}

// Cut puts a proxy in front of the test database. Its Stop resets all connections
// through the proxy and refuses new ones.
func Cut(tb testing.TB) *Breakable {
	tb.Helper()
	p, uri := proxy(tb)
	cut := func() error { p.Cut(); return nil }
	return &Breakable{URI: uri, Stop: cut, End: cut, Start: func() error { p.Mend(); return nil }}
}

// Stalled puts a proxy in front of the test database. After Stop the proxy forwards
// nothing. What clients send meanwhile reaches the database after Start.
func Stalled(tb testing.TB) *Breakable {
	tb.Helper()
	p, uri := proxy(tb)
	stall := func() error { p.Stall(); return nil }
	return &Breakable{URI: uri, Stop: stall, End: stall, Start: func() error { p.Mend(); return nil }}
}

func proxy(tb testing.TB) (*chaos.Proxy, string) {
	tb.Helper()
	u, err := url.Parse(URI(tb))
	if err != nil || u.Scheme != "mongodb" {
		tb.Fatalf("a proxy needs a mongodb:// URI")
	}
	// The client has to reach the database through the proxy alone, so it gets one
	// host, and may not discover others.
	host, _, _ := strings.Cut(u.Host, ",")
	if _, _, err := net.SplitHostPort(host); err != nil {
		host = net.JoinHostPort(host, "27017")
	}
	p, err := chaos.Listen(tb.Context(), host)
	if err != nil {
		tb.Fatalf("%v", err)
	}
	tb.Cleanup(p.Close)
	u.Host = p.Addr()
	q := u.Query()
	q.Del("replicaSet")
	q.Set("directConnection", "true")
	u.RawQuery = q.Encode()
	u.Path = cmp.Or(u.Path, "/")
	return p, u.String()
}
