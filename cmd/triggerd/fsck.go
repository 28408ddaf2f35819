package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/service/seal"
	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

type fsckCmd struct {
	Data       string        `help:"Without --mongo-uri: the data file of a stopped server; triggerd.db in the working directory by default." placeholder:"FILE"`
	StuckAfter time.Duration `help:"How long work may wait before it counts as stuck." default:"15m"`
	mongoFlags
	sealFlags
	outputFlag
}

// Run checks the store and writes nothing to it.
func (c *fsckCmd) Run(ctx context.Context, std streams) error {
	store, closeFn, err := c.open(ctx, std)
	if err != nil {
		return err
	}
	defer closeFn()
	report, err := (&ops.Fsck{Store: store, IsSealed: seal.IsSealed, StuckAfter: c.StuckAfter}).Check(ctx)
	if err != nil {
		return err
	}
	if err := c.checkSecrets(ctx, std, store, report); err != nil {
		return err
	}
	if !c.forPeople() {
		err = c.outputFlag.print(std.out, report)
	} else {
		err = c.print(std, report)
	}
	if err == nil && len(report.Findings) > 0 {
		err = errSilent
	}
	return err
}

// checkSecrets adds the secrets that `serve` could not open with the same seal key.
func (c *fsckCmd) checkSecrets(ctx context.Context, std streams, store trigger.Store, report *ops.FsckReport) error {
	flags := c.sealFlags
	if c.MongoURI == "" {
		flags = flags.orBeside(cmp.Or(c.Data, dataDefault))
	}
	sealer, err := flags.sealer()
	if err != nil {
		return err
	}
	unopened, err := seal.ListUnopened(ctx, store, sealer)
	if len(unopened) > 0 && !flags.given() {
		std.note("No seal key is set, so it was not checked that the secrets can be opened.")
		return err
	}
	for _, u := range unopened {
		inClear := slices.ContainsFunc(u.Values, func(v trigger.Sealed) bool { return !seal.IsSealed(v) }) // reported already
		if !inClear && len(report.Findings) < ops.FindingsMax {
			report.Findings = append(report.Findings, ops.Finding{
				TenantID: u.TenantID, Problem: ops.ProblemSealKey, ID: u.ID, Since: u.UpdatedAt.UTC(),
				What: "a secret of the " + u.What + " can't be opened", Do: wording.Capital(u.Err.Error()) + ".",
			})
		}
	}
	return err
}

func (c *fsckCmd) open(ctx context.Context, std streams) (trigger.Store, func(), error) {
	switch {
	case c.MongoURI != "" && c.Data != "":
		return nil, nil, errors.New("--mongo-uri (TRIGGERD_MONGO_URI) and --data (TRIGGERD_DATA) are both set: unset one of them")
	case c.MongoURI != "":
		store, err := requiredMongo(c.mongoFlags).connect(ctx, warnings(std))
		if err != nil {
			return nil, nil, err
		}
		if err := requiredMongo(c.mongoFlags).checkExists(ctx, store); err != nil {
			closeStore(store)
			return nil, nil, err
		}
		return store, func() { closeStore(store) }, nil
	}
	store, err := boardmem.Read(cmp.Or(c.Data, dataDefault))
	if errors.Is(err, boardmem.ErrInUse) {
		err = fmt.Errorf("%w. Stop the server first, or check a copy of a backup", err)
	}
	return store, func() {}, err
}

// checkExists rejects a database that does not exist, which MongoDB reads as an empty one.
func (f requiredMongo) checkExists(ctx context.Context, store *boardmongo.Store) error {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(f.StoreTimeout, trigger.StoreTimeoutDefault))
	defer cancel()
	names, err := store.Database().ListCollectionNames(ctx, map[string]any{})
	if err == nil && len(names) == 0 {
		return fmt.Errorf("MongoDB at %s has no database %q: check --database", store.Hosts(), store.Database().Name())
	}
	return err
}

func (c *fsckCmd) print(std streams, report *ops.FsckReport) error {
	for _, f := range report.Findings {
		err := errors.Join(std.say("%s: %s.", cmp.Or(f.TenantID, "all tenants"), f.What), std.say("    Since %s. %s", f.Since.Format(time.DateTime+" MST"), f.Do))
		if err != nil {
			return err
		}
	}
	if !report.Running {
		std.note("No replica is running, so all work is waiting and the check for stuck work was skipped.")
	}
	switch n := len(report.Findings); n {
	case 0:
		if report.Running {
			return std.say("no problems found")
		}
		return std.say("no problems found in the stored data")
	case ops.FindingsMax:
		return std.say("problems: %d or more", n)
	default:
		return std.say("problems: %d", n)
	}
}
