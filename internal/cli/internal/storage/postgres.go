package storage

import (
	"context"
	"net/netip"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/app/postgres/appdb"
	"github.com/triggerd/triggerd/internal/cli/internal/build"
	"github.com/triggerd/triggerd/internal/manage/postgres/handler"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/internal/rule/botcheck"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// PostgresFlag names the database and the handler of an application that has the SQL schema.
type PostgresFlag struct {
	ApplicationPostgres string `help:"The URL of your application's PostgreSQL database, which has the SQL of 'triggerd postgres schema'. Give all replicas the same." placeholder:"URL"`
	ApplicationHandler  string `help:"The URL of your application's route that passes each request to triggerd.receive. Links and imports then create their tenants. It needs --application-postgres." placeholder:"URL"`
}

// CheckPostgres returns an error if a flag is set, and is no URL. The error doesn't repeat the value.
func (f PostgresFlag) CheckPostgres() error {
	hasHandler := f.ApplicationHandler != ""
	switch {
	case hasHandler && (botcheck.CheckURL(f.ApplicationHandler) != nil || strings.Contains(f.ApplicationHandler, "${")):
		return tracker.Fieldf("--application-handler", "must be an http:// or https:// URL without a password or placeholder, such as https://app.example/triggerd")
	case hasHandler && f.ApplicationPostgres == "":
		return tracker.Fieldf("--application-postgres", "is required with --application-handler")
	case f.ApplicationPostgres == "":
		return nil
	}
	if err := appdb.CheckURL(f.ApplicationPostgres); err != nil {
		return tracker.Fieldf("--application-postgres", "%s", err)
	}
	return nil
}

// OpenPostgres returns a database that connects at its first call. The flag must be set.
func (f PostgresFlag) OpenPostgres(ctx context.Context) (*appdb.DB, error) {
	if err := f.CheckPostgres(); err != nil {
		return nil, err
	}
	return appdb.Open(ctx, f.ApplicationPostgres)
}

// OpenHandler returns the client of the application's handler, or nil without its address. The operator has chosen that
// address, so it may be in any network.
func (f PostgresFlag) OpenHandler(db pgoutbox.Tickets, timeout time.Duration) (_ *handler.Client, closeClient func()) {
	if f.ApplicationHandler == "" {
		return nil, func() {}
	}
	transport := launch.NewHTTP(launch.HTTPParams{
		Timeout: timeout, UserAgent: "triggerd/" + build.Version,
		Networks: []netip.Prefix{netip.PrefixFrom(netip.IPv4Unspecified(), 0), netip.PrefixFrom(netip.IPv6Unspecified(), 0)},
	})
	return &handler.Client{Tickets: db, URL: f.ApplicationHandler, Transport: transport, Timeout: timeout}, transport.Close
}
