package bench

import (
	"context"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Rig is the database of a run, with its tenants, bots and meter. internal/tools/growth measures its own cases on it.
type Rig struct {
	*run
	// Close drops the database.
	Close func() error
}

// OpenRig creates an empty database.
func OpenRig(ctx context.Context, p Params) (*Rig, error) {
	r := &run{Params: p, meter: &Meter{}, launched: newLedger(), report: &Report{}}
	if err := r.makeSealer(); err != nil {
		return nil, err
	}
	closeStore, err := r.openStore(ctx)
	if err != nil {
		return nil, err
	}
	return &Rig{run: r, Close: closeStore}, nil
}

// Store returns the connection that the meter doesn't count.
func (r *Rig) Store() trigger.Store { return r.store }

// Connect opens a connection that the meter counts, and returns the function that closes it.
func (r *Rig) Connect(ctx context.Context) (trigger.Store, func(), error) { return r.open(ctx) }

// Meter returns the meter of the counted connections.
func (r *Rig) Meter() *Meter { return r.meter }

// Sealer returns the sealer of the bots' secrets, and its key.
func (r *Rig) Sealer() (_ trigger.Sealer, key string) { return r.sealer, r.sealKey }

// StartBot starts the bot that receives the launches, and returns the function that stops it.
func (r *Rig) StartBot(ctx context.Context) (stop func(), err error) { return r.makeLauncher(ctx) }

// Launcher returns a launcher that only counts.
func (r *Rig) Launcher() trigger.Launcher { return noop{r.launched} }

// Launched returns the number of launches that have arrived.
func (r *Rig) Launched() int { return r.launched.count() }

// Configure creates the tenants, each with a board, its bots and its subscriptions.
func (r *Rig) Configure(ctx context.Context) error { return r.configure(ctx) }

// Emit creates n cards, and returns the number of launches that their events owe.
func (r *Rig) Emit(ctx context.Context, n int) (owed int, err error) { return r.emitter.slice(ctx, n) }
