package admin

import (
	"context"
	"errors"
	"fmt"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/storage"
	"github.com/triggerd/triggerd/pkg/boardmongo"
)

// SchemaCmd is `triggerd schema`.
type SchemaCmd struct {
	Check schemaCheckCmd `cmd:"" help:"Check that the indexes this version needs are ready; exits with 1 if not."`
	Apply schemaApplyCmd `cmd:"" help:"Create missing indexes and drop those that are no longer used."`
	Shard schemaShardCmd `cmd:"" help:"Shard cards, events and launches by tenant on a sharded cluster."`
}

type schemaCheckCmd struct {
	Output string `short:"o" help:"Output format: ${enum}." enum:"table,json" default:"table"`
	storage.RequiredMongo
}

// Run checks the indexes, and writes nothing to the database.
func (c *schemaCheckCmd) Run(ctx context.Context, std output.Streams) error {
	store, err := c.Connect(ctx, storage.Warnings(std))
	if err != nil {
		return err
	}
	defer storage.CloseStore(store)
	indexes, err := store.SchemaCheck(ctx)
	if err != nil {
		return err
	}
	rows := [][]string{{"COLLECTION", "INDEX", "STATUS"}}
	for _, ix := range indexes {
		if ix.Status != boardmongo.SchemaReady {
			rows = append(rows, []string{ix.Collection, ix.Index, string(ix.Status)})
		}
	}
	wrong := len(rows) - 1
	switch {
	case c.Output == "json":
		err = output.PrintJSON(std.Out, indexes)
	case wrong > 0:
		err = output.PrintTable(std.Out, rows)
	default:
		_, err = fmt.Fprintf(std.Out, "database %s: all %d indexes are ready\n", store.Database().Name(), len(indexes))
	}
	if err == nil && wrong > 0 {
		err = errors.New("indexes are missing or not ready: run `triggerd schema apply`, which also waits for those that are being built")
	}
	return err
}

type schemaApplyCmd struct{ storage.RequiredMongo }

// Run applies the schema.
func (c *schemaApplyCmd) Run(ctx context.Context, std output.Streams) error {
	store, err := c.Connect(ctx, storage.Warnings(std))
	if err != nil {
		return err
	}
	defer storage.CloseStore(store)
	if err := store.SchemaApply(ctx, func(text string) { fmt.Fprintln(std.Out, text) }); err != nil {
		return err
	}
	_, err = fmt.Fprintf(std.Out, "schema of database %s applied\n", store.Database().Name())
	return err
}

type schemaShardCmd struct{ storage.RequiredMongo }

// Help implements kong.HelpProvider.
func (schemaShardCmd) Help() string {
	return `The URI must name a mongos, and a user with the roles readWrite on the database and clusterManager on admin. Replicas may keep running. The command can be repeated.`
}

// Run shards the collections.
func (c *schemaShardCmd) Run(ctx context.Context, std output.Streams) error {
	store, err := c.Connect(ctx, storage.Warnings(std))
	if err != nil {
		return err
	}
	defer storage.CloseStore(store)
	return store.Shard(ctx, func(text string) { fmt.Fprintln(std.Out, text) })
}
