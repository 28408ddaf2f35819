package server

import (
	"context"
	"errors"

	"github.com/triggerd/triggerd/internal/manage/postgres/handler"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// replicaLauncher adds the application's handler and the traces to Params.Launcher, which still follows and stops the runs.
type replicaLauncher struct {
	trigger.Launcher
	given trigger.Launcher
}

func (s *Server) newLauncher() trigger.Launcher {
	var launcher trigger.Launcher = &handler.Launcher{
		Next: s.p.Launcher, Tenants: s.p.Store.Tenants(), Tickets: s.p.Postgres, Provisioner: s.provisioner, Client: s.p.Handler,
	}
	if s.p.Tracer != nil {
		launcher = newTracedLauncher(launcher, s.p.Tracer)
	}
	return replicaLauncher{Launcher: launcher, given: s.p.Launcher}
}

// Follow implements trigger.Follower.
func (l replicaLauncher) Follow(ctx context.Context, r trigger.LaunchRequest) (trigger.Report, error) {
	follower, ok := l.given.(trigger.Follower)
	if !ok {
		return trigger.Report{}, errors.New("the launcher can't query runs")
	}
	return follower.Follow(ctx, r)
}

// Stop implements trigger.Stopper.
func (l replicaLauncher) Stop(ctx context.Context, r trigger.LaunchRequest) error {
	stopper, ok := l.given.(trigger.Stopper)
	if !ok {
		return errors.New("the launcher can't stop runs")
	}
	return stopper.Stop(ctx, r)
}
