package testpg

import (
	"context"
	"fmt"
	"os"
	"strconv"

	"github.com/triggerd/triggerd/internal/testing/conda"
)

// StartForCommand starts a server outside a test, and first installs PostgreSQL if that is missing. The environment
// variables lead clients to an empty database as [Owner], and put the server's programs into the PATH.
func StartForCommand(ctx context.Context) (env []string, stop func(), err error) {
	program, err := conda.Postgres(ctx)
	if err != nil {
		return nil, nil, fmt.Errorf("%w. Install micromamba, or PostgreSQL 14 or later", err)
	}
	if program.Missing {
		fmt.Fprintln(os.Stderr, "Installing PostgreSQL from conda-forge.")
	}
	if err := program.Install(ctx); err != nil {
		return nil, nil, err
	}
	s, err := newServer()
	if err != nil {
		return nil, nil, err
	}
	stop = func() {
		s.postgres.Stop()
		s.janitor.Stop()
	}
	const database = "kanban"
	if err := s.run(ctx, Admin, "postgres", fmt.Sprintf("create database %s owner %s", database, Owner)); err != nil {
		stop()
		return nil, nil, err
	}
	return []string{
		"PGHOST=127.0.0.1",
		"PGPORT=" + strconv.Itoa(s.Port),
		"PGUSER=" + Owner,
		"PGDATABASE=" + database,
		"PATH=" + s.bin + string(os.PathListSeparator) + os.Getenv("PATH"),
	}, stop, nil
}
