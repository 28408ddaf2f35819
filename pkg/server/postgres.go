package server

import (
	"context"
	"errors"

	"github.com/triggerd/triggerd/internal/manage/postgres/provision"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// newProvisioner returns nil if the replica has no PostgreSQL. The caller sets Dead.
func (s *Server) newProvisioner() *provision.Provisioner {
	if s.p.Postgres == nil {
		return nil
	}
	return &provision.Provisioner{
		Store: s.p.Store, Database: s.p.Postgres, Logger: s.log, HasHandler: s.p.Handler != nil, PublicURL: s.base, AuditRetention: s.p.Timing.AuditRetention,
	}
}

// lookForPostgres sets hadPostgres. A failed read counts as a yes, which only costs the commands that ask about each tenant.
func (s *Server) lookForPostgres(ctx context.Context) {
	_, err := s.p.Store.Receipts().Get(ctx, "", pgoutbox.LeaseID)
	s.hadPostgres = !errors.Is(err, tracker.ErrNotFound)
}

// usesPostgres reports whether an application's PostgreSQL may feed a tenant, even if this replica lacks its URL. It sends
// no command.
func (s *Server) usesPostgres() bool {
	return s.hadPostgres || s.engine.Postgres.Timers.Setting() != ""
}

// postgresFamilies returns the metrics of the reader of an application's PostgreSQL, if the replica has one.
func (s *Server) postgresFamilies() []family {
	if s.p.Postgres == nil {
		return nil
	}
	stats := s.engine.Postgres.Stats
	// ofReader is for a gauge that only the replica with the lease reports.
	ofReader := func(name, help string, value func() float64) family {
		return family{name: name, help: help, kind: kindGauge, values: func(add func(float64, ...string)) {
			if stats().Reads {
				add(value())
			}
		}}
	}
	return []family{
		{
			name: "triggerd_postgres_changes_total", help: "Changes that were read from the application's PostgreSQL.", kind: kindCounter,
			labels: []string{"outcome"},
			values: func(add func(float64, ...string)) {
				now := stats()
				add(float64(now.Applied), "applied")
				add(float64(now.Repaired), "repaired")
				add(float64(now.Rejected), "rejected")
			},
		},
		ofReader("triggerd_postgres_up", "1 if the latest poll of the application's PostgreSQL has succeeded.", func() float64 {
			if stats().Failing {
				return 0
			}
			return 1
		}),
		ofReader("triggerd_postgres_lag_seconds", "Age of the oldest change that waits in the application's PostgreSQL.",
			func() float64 { return stats().Lag.Seconds() }),
		ofReader("triggerd_postgres_stuck", "Cards and boards that are stuck in the application's PostgreSQL.",
			func() float64 { return float64(stats().Stuck) }),
	}
}
