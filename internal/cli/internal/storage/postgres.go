package storage

import (
	"context"

	"github.com/triggerd/triggerd/internal/postgres/appdb"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// PostgresFlag names the database of an application that has the SQL schema.
type PostgresFlag struct {
	ApplicationPostgres string `help:"The URL of your application's PostgreSQL database, which has the SQL of 'triggerd postgres schema'. Give all replicas the same." placeholder:"URL"`
}

// CheckPostgres returns an error if the flag is set, and is no URL. The error doesn't repeat the value.
func (f PostgresFlag) CheckPostgres() error {
	if f.ApplicationPostgres == "" {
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
