package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/storage"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// FsckCmd is `triggerd fsck`.
type FsckCmd struct {
	Data       string        `help:"Without --mongo-uri: the data file of a stopped server; triggerd.db in the working directory by default." placeholder:"FILE"`
	StuckAfter time.Duration `help:"How long work may wait before it counts as stuck." default:"15m"`
	storage.MongoFlags
	storage.SealFlags
	call.OutputFlag
}

// Run checks the store and writes nothing to it.
func (c *FsckCmd) Run(ctx context.Context, std output.Streams) error {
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
	if !c.ForPeople() {
		err = c.Print(std.Out, report)
	} else {
		err = c.print(std, report)
	}
	if err == nil && len(report.Findings) > 0 {
		err = exit.ErrSilent
	}
	return err
}

// checkSecrets adds the secrets that `serve` could not open with the same seal key.
func (c *FsckCmd) checkSecrets(ctx context.Context, std output.Streams, store trigger.Store, report *ops.FsckReport) error {
	flags := c.SealFlags
	if c.MongoURI == "" {
		flags = flags.OrBeside(cmp.Or(c.Data, storage.DataDefault))
	}
	sealer, err := flags.Sealer()
	if err != nil {
		return err
	}
	unopened, err := seal.ListUnopened(ctx, store, sealer)
	if len(unopened) > 0 && !flags.Given() {
		std.Note("No seal key is set, so it was not checked that the secrets can be opened.")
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

func (c *FsckCmd) open(ctx context.Context, std output.Streams) (trigger.Store, func(), error) {
	switch {
	case c.MongoURI != "" && c.Data != "":
		return nil, nil, errors.New("--mongo-uri (TRIGGERD_MONGO_URI) and --data (TRIGGERD_DATA) are both set: unset one of them")
	case c.MongoURI != "":
		store, err := storage.RequiredMongo(c.MongoFlags).Connect(ctx, storage.Warnings(std))
		if err != nil {
			return nil, nil, err
		}
		if err := storage.RequiredMongo(c.MongoFlags).CheckExists(ctx, store); err != nil {
			storage.CloseStore(store)
			return nil, nil, err
		}
		return store, func() { storage.CloseStore(store) }, nil
	}
	store, err := boardmem.Read(cmp.Or(c.Data, storage.DataDefault))
	if errors.Is(err, boardmem.ErrInUse) {
		err = fmt.Errorf("%w. Stop the server first, or check a copy of a backup", err)
	}
	return store, func() {}, err
}

func (c *FsckCmd) print(std output.Streams, report *ops.FsckReport) error {
	for _, f := range report.Findings {
		details := f.Do
		if !f.Since.IsZero() {
			details = "Since " + f.Since.Format(time.DateTime+" MST") + ". " + details
		}
		err := errors.Join(std.Say("%s: %s.", cmp.Or(f.TenantID, "all tenants"), f.What), std.Say("    %s", details))
		if err != nil {
			return err
		}
	}
	if !report.Running {
		std.Note("No replica is running, so all work is waiting and the check for stuck work was skipped.")
	}
	switch n := len(report.Findings); n {
	case 0:
		if report.Running {
			return std.Say("no problems found")
		}
		return std.Say("no problems found in the stored data")
	case ops.FindingsMax:
		return std.Say("problems: %d or more", n)
	default:
		return std.Say("problems: %d", n)
	}
}
