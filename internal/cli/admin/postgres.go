package admin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/app/postgres/schema"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/storage"
	"github.com/triggerd/triggerd/internal/manage/postgres/provision"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// PostgresCmd is `triggerd postgres`.
type PostgresCmd struct {
	Schema postgresSchemaCmd `cmd:"" help:"Print the SQL that installs or upgrades the schema triggerd in your application's database."`
	Import postgresImportCmd `cmd:"" help:"Copy all boards and cards again, as after a restore of either side."`
}

type postgresSchemaCmd struct{}

// Help implements kong.HelpProvider.
func (postgresSchemaCmd) Help() string {
	return `Run the SQL as the owner of your application's tables, such as in a migration. It needs PostgreSQL 14, and no superuser.`
}

// Run prints the schema.
func (postgresSchemaCmd) Run(std output.Streams) error {
	_, err := io.WriteString(std.Out, schema.SQL())
	return err
}

type postgresImportCmd struct {
	Tenant string `env:"-" help:"The tenant to import." placeholder:"ID"`
	All    bool   `env:"-" help:"Import all tenants that PostgreSQL feeds."`
	storage.PostgresFlag
	call.APIFlags
}

// Help implements kong.HelpProvider.
func (postgresImportCmd) Help() string {
	return `The command also deletes the tenant's declared boards and keyed cards that the application's queries no longer return. An import fires no ordinary trigger. ` +
		`With --application-handler, it creates the tenants that triggerd lacks. A server uses its own settings, so the command needs the two flags only with --mongo-uri or --data. The exit code is 3 if cards or boards are stuck.`
}

// Run imports the tenants, and waits until triggerd has their cards.
func (c *postgresImportCmd) Run(ctx context.Context, std output.Streams) error {
	if c.All == (c.Tenant != "") {
		return exit.UsageError{Err: errors.New("pass either --tenant=ID or --all")}
	}
	if !c.All {
		if err := call.CheckTenant(c.Tenant); err != nil {
			return err
		}
	}
	c.Extend = func(p *api.Params) (func(), error) { return c.startReader(ctx, std, p) }
	return c.With(ctx, std, func(a *call.APIClient) error {
		tenantIDs := []string{c.Tenant}
		if c.All {
			var err error
			if tenantIDs, err = fedTenants(ctx, a); err != nil {
				return err
			}
		}
		if len(tenantIDs) == 0 {
			return std.Say("PostgreSQL feeds no tenant. To import one, pass --tenant.")
		}
		return importTenants(ctx, a, tenantIDs)
	})
}

// startReader lets this process read PostgreSQL, because no replica may be running. If one is, that keeps the lease.
func (c *postgresImportCmd) startReader(ctx context.Context, std output.Streams, p *api.Params) (stop func(), _ error) {
	if c.ApplicationPostgres == "" {
		return nil, tracker.Fieldf("--application-postgres", "is required without a server")
	}
	db, err := c.OpenPostgres(ctx)
	if err != nil {
		return nil, err
	}
	log := storage.Warnings(std)
	p.Postgres = db
	p.Board = engine.NewBoard(p.Store, log)
	reader := engine.NewPostgresReader(engine.Params{Postgres: db, Store: p.Store, Name: "import-" + uuid.NewString(), Logger: log}, p.Board)
	p.Provisioner = &provision.Provisioner{
		Store: p.Store, Database: db, Dead: ops.NewDeadLetters(p.Store, p.Board, log), Logger: log, HasHandler: c.ApplicationHandler != "",
	}
	if err = db.Check(ctx); err == nil {
		err = reader.Start(ctx)
	}
	stop = func() {
		reader.Stop()
		db.Close()
	}
	if err != nil {
		stop()
		return nil, err
	}
	return stop, nil
}

func fedTenants(ctx context.Context, a *call.APIClient) (ids []string, _ error) {
	for query := (url.Values{"limit": {"100"}}); ; {
		var page api.Page[struct{ ID string }]
		if _, err := a.Get(ctx, "/v1/postgres/tenants", query, &page); err != nil {
			return nil, fmt.Errorf("list the tenants that PostgreSQL feeds: %w", err)
		}
		for _, tenant := range page.Items {
			ids = append(ids, tenant.ID)
		}
		if page.Next == "" {
			return ids, nil
		}
		query.Set("after", page.Next)
	}
}
