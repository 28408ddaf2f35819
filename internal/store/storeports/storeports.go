// Package storeports is the accessor for what only one of the stores has, beyond trigger.Store. No other package tests a
// store for an interface.
package storeports

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/store/chain"
	"github.com/triggerd/triggerd/internal/store/failures"
	"github.com/triggerd/triggerd/internal/store/majority"
	"github.com/triggerd/triggerd/internal/store/shards"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Ports has the extras of a store. Launches is that of the embedded store, and all others are those of MongoDB.
type Ports struct {
	// These belong to a database that other processes share. Guards depend on them, so they pass through every wrapper.
	Format         trigger.InternalPorts
	Majority       majority.Store
	Shards         shards.Cluster
	Outbox         trigger.EventOutbox
	OutboxCounter  trigger.OutboxCounter
	CardOutbox     cardoutbox.Store
	PendingChanges cardoutbox.PendingReader
	OutboxBacklog  cardoutbox.BacklogReader
	Commands       CommandObserver
	Timed          batch.Timed

	// These only save commands. They would bypass the methods of a wrapper that embeds trigger.Store, so that has none.
	Backlog    BacklogIndex
	Combined   trigger.CombinedReader
	Counts     CountScanner
	Failures   failures.Counter
	Histories  HistoryLister
	Launches   LaunchCounter
	Reserver   trigger.SeqReserver
	RestPoller RestPoller
	Secrets    SecretIndex
}

// View is a store that chooses its ports itself, because it hides data.
type View interface {
	VisiblePorts() Ports
}

// Of returns the extras of a store. store may have the static type of one of its parts, such as trigger.EventLog. It
// sends no command.
func Of(store any) (p Ports) {
	if view, ok := store.(View); ok {
		return view.VisiblePorts()
	}
	internal := internalPorts(store)
	p.Format = find[trigger.InternalPorts](store, internal)
	p.Majority = find[majority.Store](store, internal)
	p.Shards = find[shards.Cluster](store, internal)
	p.Outbox = find[trigger.EventOutbox](store, internal)
	p.OutboxCounter = find[trigger.OutboxCounter](store, internal)
	p.CardOutbox = find[cardoutbox.Store](store, internal)
	p.PendingChanges = find[cardoutbox.PendingReader](store, internal)
	p.OutboxBacklog = find[cardoutbox.BacklogReader](store, internal)
	p.Commands = find[CommandObserver](store, internal)
	p.Timed = find[batch.Timed](store, internal)

	p.Backlog, _ = store.(BacklogIndex)
	p.Combined, _ = store.(trigger.CombinedReader)
	p.Counts, _ = store.(CountScanner)
	p.Failures, _ = store.(failures.Counter)
	p.Histories, _ = store.(HistoryLister)
	p.Launches, _ = store.(LaunchCounter)
	p.Reserver, _ = store.(trigger.SeqReserver)
	p.RestPoller, _ = store.(RestPoller)
	p.Secrets, _ = store.(SecretIndex)
	return p
}

// Timed is a cheaper Of(store).Timed.
func Timed(store any) batch.Timed {
	if view, ok := store.(View); ok {
		return view.VisiblePorts().Timed
	}
	return find[batch.Timed](store, internalPorts(store))
}

// Chains returns the chains of a store for immediate use, or nil.
func Chains(store any) chain.Store {
	if provider, ok := store.(chain.Provider); ok {
		return provider.Chained(provider)
	}
	return nil
}

func internalPorts(store any) trigger.InternalPorts {
	if accessor, ok := store.(interface{ InternalPorts() trigger.InternalPorts }); ok {
		return accessor.InternalPorts()
	}
	return nil
}

// find prefers the store's own methods, so that a wrapper can replace those of a port.
func find[T any](store any, internal trigger.InternalPorts) T {
	port, ok := store.(T)
	if !ok {
		port, _ = internal.(T)
	}
	return port
}

// BacklogIndex lets the checks that repeat in the background skip a backlog that only waits.
type BacklogIndex interface {
	// BacklogVersion counts a tenant's pending rows. The version changes with the due time of any of them. It is 0
	// if there are too many rows to tell.
	BacklogVersion(ctx context.Context, tenantID string) (rows int, version int64, err error)
}

// CommandObserver is a store that reports each of its commands.
type CommandObserver interface {
	ObserveCommands(f func(name string, took time.Duration, ok bool))
}

// CountScanner is a store whose lists of thousands of rows are costly.
type CountScanner interface {
	// EffectsToCount passes a query's rows to visit, until that returns false. A row is valid only during its visit.
	// It has its id, bot, usage, Bulk, CreatedAt and ClaimedAt, and what Counts and AcceptedAt read.
	EffectsToCount(ctx context.Context, q trigger.EffectQuery, visit func(*trigger.Effect) bool) error
}

// HistoryLister is a trigger.EventLog whose commands are costly.
type HistoryLister interface {
	// EventListByCards returns up to limit events of some cards with seq > after. Each card's newest event comes first.
	EventListByCards(ctx context.Context, tenantID string, cardIDs []string, after int64, limit int) ([]trigger.Event, error)
}

// LaunchCounter is a store that counts and sums launches without reading their rows.
type LaunchCounter interface {
	trigger.LaunchCounter
	trigger.UsageSummer
}

// RestPoller is a store that can answer both polls of an idle worker with one command.
type RestPoller interface {
	PausesAndAnyLaneDue(ctx context.Context, now time.Time) (pauses []trigger.Pause, due bool, err error)
}

// SecretIndex is a store that finds the tenants with secrets without reading every tenant.
type SecretIndex interface {
	TenantsWithSecrets(ctx context.Context) ([]string, error)
}
