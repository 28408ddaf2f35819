package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/storage"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ResealCmd is `triggerd reseal`.
type ResealCmd struct {
	Data string `help:"Without --mongo-uri: the data file of a stopped server; triggerd.db in the working directory by default." placeholder:"FILE"`
	storage.MongoFlags
	storage.SealFlags
}

// Run seals all secrets with the first key. It fails if one of them can't be opened.
func (c *ResealCmd) Run(ctx context.Context, std output.Streams) error {
	store, loaded, closeFn, err := c.open(ctx, std)
	if err != nil {
		return err
	}
	defer closeFn()
	sealer, ok := loaded.(*seal.Sealer)
	if !ok {
		return fmt.Errorf("no seal key is set: set %s or --seal-key-file to the new key, followed by the old ones", seal.KeyEnv)
	}
	if err := sealer.CheckReplicas(ctx, store); err != nil {
		return err
	}
	changed, err := sealer.Reseal(ctx, store)
	if err != nil {
		return err
	}
	unopened, err := seal.ListUnopened(ctx, store, sealer)
	if err != nil {
		return err
	}
	if err := std.Say("bots and connections resealed with key %s: %d", sealer.KeyID(), changed); err != nil {
		return err
	}
	for _, u := range unopened {
		std.Note("%s: %s: %v.", u.TenantID, u.What, u.Err)
	}
	if len(unopened) > 0 {
		return fmt.Errorf("bots and connections whose secrets can't be opened, and were not resealed: %d", len(unopened))
	}
	std.Note("No secret needs another key. Remove the old keys once the runs in progress have ended: their report URLs need them.")
	return nil
}

func (c *ResealCmd) open(ctx context.Context, std output.Streams) (trigger.Store, trigger.Sealer, func(), error) {
	if c.MongoURI == "" {
		path := cmp.Or(c.Data, storage.DataDefault)
		if _, err := os.Stat(path); err != nil {
			return nil, nil, nil, errors.Join(err, errors.New("choose the store with --data or --mongo-uri"))
		}
		return storage.OpenFile(path, c.SealFlags, "Stop the server first")
	}
	sealer, err := c.Sealer()
	if err != nil {
		return nil, nil, nil, err
	}
	store, closeFn, err := (&FsckCmd{Data: c.Data, MongoFlags: c.MongoFlags}).open(ctx, std) // it rejects a database that does not exist
	return store, sealer, closeFn, err
}
