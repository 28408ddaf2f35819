// Package apply makes a store agree with a triggers.yaml: the tenants, boards,
// bots, hooks, subscriptions and projections that the file describes.
//
// Things are known by their names, so a file applied again changes nothing. A
// new name is a new thing: what the file does not mention is left alone, except
// the triggers of its policy. A field that is left out has its default. No secret
// stands in the file, in the result or in an error.
//
// This package is meant for import; see docs/embedding.md.
package apply

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/app/outboxwait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Params is what Apply works with. All but DryRun are required.
type Params struct {
	Store  trigger.Store
	Sealer trigger.Sealer
	Clock  trigger.Clock
	// Getenv and ReadFile get the texts of secrets, as os.LookupEnv and
	// os.ReadFile do. A path is handed over as the file has it.
	Getenv   func(string) (string, bool)
	ReadFile func(string) ([]byte, error)
	// Secrets, if not nil, has the texts instead: the command line read them.
	Secrets map[SecretRef]string
	// Tenant, if set, is the one tenant that the file may describe. It must be
	// there, and keeps its name. A file's top-level lists apply to it, or else
	// to the store's only tenant.
	Tenant string
	// FirstTenant is the tenant that top-level lists create in a store that has
	// none; home by default. If it is set, they apply to no other tenant.
	FirstTenant string
	// DryRun checks everything and says what would be changed.
	DryRun bool
	// By is recorded as the last editor of the triggers that change; "apply" by default.
	By string
	// Unmanaged is for a text that nobody keeps as a file. Its triggers are not recorded as managed by a file.
	Unmanaged bool
	// Prune deletes the triggers that a policy's file has dropped, instead of disabling them.
	Prune bool
	// Adopt lets the file's policy take the triggers that it lists from other policies.
	Adopt bool
	// Outboxes is set by the API. Other callers leave it nil, and so wait for the store's own outboxes.
	Outboxes *outboxwait.Waiter
}

// tries limits how often one Apply starts again after concurrent writes.
const tries = 5

// Apply makes the store agree with the file. It first resolves and checks
// everything, and returns an Errors when something is wrong with the file:
// nothing is written then. Every write is conditional on what was read; after
// a conflict all is read and checked again, at most `tries` times, after which
// the error is a tracker.ErrConflict. Other errors are the store's.
//
// Before it saves a tenant's triggers, it waits for that tenant's changes that are
// in an outbox, for at most ten seconds in all. They fire no trigger that it
// creates or enables.
//
// After an error the result has what was written until then; to apply the file
// again does the rest. Any number of Applies may run at once.
func Apply(ctx context.Context, f *File, p Params) (Result, error) {
	done := make(map[changeKey]Change)
	c := newChecked()
	var conflict error
	if p.Outboxes == nil {
		p.Outboxes = outboxwait.For(p.Store)
	}
	pl, err := planAfterOutboxes(ctx, f, p, c)
	for try := range tries {
		if try > 0 {
			pl, err = newPlan(ctx, f, p, c)
		}
		if err != nil {
			return written(done), err
		}
		if !p.DryRun {
			conflict, err = pl.run(ctx, done)
			if err != nil {
				return written(done), err
			}
		}
		if conflict == nil {
			return pl.result(done), nil
		}
	}
	return written(done), fmt.Errorf("apply %s: failed after %d attempts: %w", f.name, tries, conflict)
}

// run makes the plan's writes, in order, and notes in done what each changed.
// It stops at the first that fails.
func (pl *plan) run(ctx context.Context, done map[changeKey]Change) (conflict, err error) {
	for _, s := range pl.steps {
		err := s.write(ctx)
		switch {
		case errors.Is(err, tracker.ErrConflict):
			return err, nil
		case err != nil:
			return nil, fmt.Errorf("apply %s: %w", pl.file.name, err)
		case s.change == nil:
			continue
		}
		k := s.change.key()
		done[k] = done[k].then(*s.change)
	}
	return nil, nil
}

// result is what the plan says, and where an earlier try wrote, what that did:
// the last plan saw its own earlier writes as unchanged.
func (pl *plan) result(done map[changeKey]Change) Result {
	r := Result{DryRun: pl.DryRun, Leftovers: pl.leftovers}
	for _, c := range pl.changes {
		if d, ok := done[c.key()]; ok {
			r.Changes = append(r.Changes, d)
		} else {
			r.Changes = append(r.Changes, *c)
		}
	}
	// The last plan omits the dropped triggers that an earlier try has finished.
	for _, d := range written(done).Changes {
		if d.Dropped && !slices.ContainsFunc(pl.changes, func(c *Change) bool { return c.key() == d.key() }) {
			r.Changes = append(r.Changes, d)
		}
	}
	return r
}
