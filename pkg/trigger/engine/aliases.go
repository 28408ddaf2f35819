package engine

import (
	"context"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/service/maintenance"
	"github.com/triggerd/triggerd/internal/service/stream"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// These types are defined in the packages that implement them.
type (
	// Board changes cards.
	Board = board.Board
	// Relay moves the events of cards into the log.
	Relay = board.Relay
	// Sweeper relays events that a crash left on cards.
	Sweeper = board.Sweeper
	// Place is a place in a column.
	Place = board.Place
	// CardChanged is the result of a bulk change for one card.
	CardChanged = board.CardChanged
	// Loop repeats the rounds of one part of the engine.
	Loop = loop.Loop
	// Streams sends the changes of a tenant to readers.
	Streams = stream.Streams
	// Stream is one reader's view of a tenant.
	Stream = stream.Stream
	// Change is an item of a Stream.
	Change = stream.Change
	// Janitor removes old events and rows.
	Janitor = maintenance.Janitor
	// Reaper removes the data of deleted tenants.
	Reaper = maintenance.Reaper
	// FleetWatch counts rows and pauses for all replicas.
	FleetWatch = maintenance.FleetWatch
	// Membership knows the live replicas.
	Membership = maintenance.Membership
	// ClockWatch measures the store's clock.
	ClockWatch = maintenance.ClockWatch
)

// Defaults and limits of the types above.
const (
	ChangeManyMax         = board.ChangeManyMax
	SweepEveryDefault     = board.SweepEveryDefault
	SweepAfterDefault     = board.SweepAfterDefault
	FromNow               = stream.FromNow
	BeatEveryDefault      = maintenance.BeatEveryDefault
	EventRetentionDefault = maintenance.EventRetentionDefault
	FleetEveryDefault     = maintenance.FleetEveryDefault
	JanitorEveryDefault   = maintenance.JanitorEveryDefault
	ReapAfterDefault      = maintenance.ReapAfterDefault
	RetentionMin          = maintenance.RetentionMin
	RowRetentionDefault   = maintenance.RowRetentionDefault
)

// Errors of Relay.Append and Stream.Next.
var (
	ErrStale       = board.ErrStale
	ErrStreamEnded = stream.ErrStreamEnded
)

// NewBoard is board.New.
func NewBoard(store trigger.Store, log zerolog.Logger) *Board { return board.New(store, log) }

// NewLoop returns a loop that runs the rounds concurrently. failed is the log message of a round that
// failed.
func NewLoop(log zerolog.Logger, every time.Duration, failed string, rounds ...func(ctx context.Context) error) *Loop {
	return loop.New(loop.Config{Logger: log, Interval: every, Failed: failed}, rounds...)
}

// TenantQuiesce stops all activity of a tenant that is being deleted. It may be called again at any time.
func TenantQuiesce(ctx context.Context, store interface {
	trigger.Tables
	trigger.Clock
}, t *trigger.Tenant,
) error {
	return maintenance.TenantQuiesce(ctx, store, t)
}

// OverCardLimit reports whether the subscription has launched for the row's card as often as it
// may (W13, limits). It assumes that unscreened rows of presumed outsiders won't launch.
func OverCardLimit(ctx context.Context, outbox trigger.EffectOutbox, row *trigger.Effect, sub *trigger.Subscription) (bool, error) {
	over, _, err := countForCard(ctx, outbox, row, sub)
	return over, err
}
