package admin

import (
	"context"
	"fmt"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/storage"
	"github.com/triggerd/triggerd/internal/cli/migrate"
	"github.com/triggerd/triggerd/internal/store/storeformat"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// MigrateCmd has no --data, because format 1 had no embedded store.
type MigrateCmd struct {
	DryRun bool `help:"Show what would be converted and what needs attention, and write nothing."`
	storage.RequiredMongo
}

// Run migrates the database.
func (c *MigrateCmd) Run(ctx context.Context, std output.Streams) error {
	if c.MongoURI == "" {
		return tracker.Fieldf("--mongo-uri", "must not be empty")
	}
	store, err := boardmongo.ConnectToMigrate(ctx, boardmongo.Params{URI: c.MongoURI, Database: c.Database, Timeout: c.StoreTimeout, Quiet: true})
	if err != nil {
		return err
	}
	defer storage.CloseStore(store)
	if err := c.CheckExists(ctx, store); err != nil {
		return err
	}
	log := storage.Warnings(std)
	for _, w := range store.Warnings() {
		log.Warn().Msg("database: " + w.What + " " + w.Do)
	}
	needed, err := migrate.Run(ctx, store, migrate.Params{
		DryRun:   c.DryRun,
		Progress: func(text string) { fmt.Fprintln(std.Out, text) },
		Warn:     func(text string) { log.Warn().Msg(text) },
	})
	if err != nil {
		return err
	}
	result := "database %s is migrated to format %d\n"
	switch {
	case !needed:
		result = "database %s already has format %d: nothing to migrate\n"
	case c.DryRun:
		result = "database %s can be migrated to format %d. This was a dry run: nothing was changed\n"
	}
	_, err = fmt.Fprintf(std.Out, result, store.Database().Name(), storeformat.Current)
	return err
}
