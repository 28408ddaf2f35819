// Package capability finds out what a store can do beyond the interface through which it was given. It has the type
// assertions on stores, the fallbacks of optional methods, and the warnings about what is missing.
//
// A part that owns its store keeps the result. Where a released signature or field supplies the store, so that it can
// differ between calls, the caller asks again. That sends no command.
package capability

import (
	"context"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/cardoutbox"
	"github.com/triggerd/triggerd/internal/base/shards"
	"github.com/triggerd/triggerd/internal/base/storeports"
	"github.com/triggerd/triggerd/internal/service/failures"
	"github.com/triggerd/triggerd/internal/service/majority"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Set has the optional interfaces of a store. A field is nil if the store lacks the interface.
type Set struct {
	// Features and guards need these. LogMissing names them.
	Blockers   trigger.BlockerIndex
	BoardLists trigger.BoardListStore
	Connected  trigger.ConnectedHooks
	Due        trigger.DueIndex
	Fleet      trigger.FleetIndex
	Format     FormatChecker
	Links      trigger.LinkIndex
	Majority   majority.Store
	OpenPulls  trigger.OpenPullIndex
	Outputs    trigger.RunOutputs
	Queues     trigger.QueueIndex
	Runs       trigger.RunIndex

	// Only a database that other programs write to has these.
	Outbox         trigger.EventOutbox
	OutboxCounter  trigger.OutboxCounter
	CardOutbox     cardoutbox.Store
	PendingChanges cardoutbox.PendingReader
	OutboxBacklog  cardoutbox.BacklogReader

	// These save commands, or measure them.
	Alerts     trigger.AlertIndex
	Backlog    BacklogIndex
	Changes    trigger.ChangeIndex
	Combined   trigger.CombinedReader
	Commands   CommandObserver
	Failures   failures.Counter
	Histories  HistoryLister
	Launches   trigger.LaunchCounter
	Lines      trigger.LineReader
	Operator   failures.OperatorIndex
	Reserver   trigger.SeqReserver
	RestPoller RestPoller
	Secrets    SecretIndex
	Slots      SlotInserter
	Shards     shards.Cluster
	Suspects   trigger.SuspectIndex
	Timed      batch.Timed
	Usage      trigger.UsageSummer

	// SingleProcess says that no other process can use the store's data. A wrapper that hides this counts as shared.
	SingleProcess bool
}

// Of returns the optional interfaces of a store, or of one of its ports. It never looks behind a wrapper, whose
// methods the optional ones would bypass.
func Of(store any) (s Set) {
	if view, ok := store.(interface{ Capabilities() Set }); ok { // it chooses what to forward
		return view.Capabilities()
	}
	s.Blockers, _ = store.(trigger.BlockerIndex)
	s.BoardLists, _ = store.(trigger.BoardListStore)
	s.Connected, _ = store.(trigger.ConnectedHooks)
	s.Due, _ = store.(trigger.DueIndex)
	s.Fleet, _ = store.(trigger.FleetIndex)
	s.Format, _ = store.(FormatChecker)
	s.Links, _ = store.(trigger.LinkIndex)
	s.Majority, _ = store.(majority.Store)
	s.OpenPulls, _ = store.(trigger.OpenPullIndex)
	s.Outputs, _ = store.(trigger.RunOutputs)
	s.Queues, _ = store.(trigger.QueueIndex)
	s.Runs, _ = store.(trigger.RunIndex)
	s.Outbox, _ = store.(trigger.EventOutbox)
	s.OutboxCounter, _ = store.(trigger.OutboxCounter)
	s.CardOutbox, _ = store.(cardoutbox.Store)
	s.PendingChanges, _ = store.(cardoutbox.PendingReader)
	s.Alerts, _ = store.(trigger.AlertIndex)
	s.Backlog, _ = store.(BacklogIndex)
	s.Changes, _ = store.(trigger.ChangeIndex)
	s.Combined, _ = store.(trigger.CombinedReader)
	s.Commands, _ = store.(CommandObserver)
	s.Failures, _ = store.(failures.Counter)
	s.Histories, _ = store.(HistoryLister)
	s.Launches, _ = store.(trigger.LaunchCounter)
	s.Lines, _ = store.(trigger.LineReader)
	s.Operator, _ = store.(failures.OperatorIndex)
	s.Reserver, _ = store.(trigger.SeqReserver)
	s.RestPoller, _ = store.(RestPoller)
	s.Secrets, _ = store.(SecretIndex)
	s.Slots, _ = store.(SlotInserter)
	s.Suspects, _ = store.(trigger.SuspectIndex)
	s.Timed, _ = store.(batch.Timed)
	s.Usage, _ = store.(trigger.UsageSummer)
	if accessor, ok := store.(storeports.Accessor); ok {
		s.OutboxBacklog = accessor.InternalPorts()
		s.Shards = accessor.InternalPorts()
	}
	_, s.SingleProcess = store.(interface{ SingleProcess() })
	return s
}

// LogMissing warns of each missing interface that a feature or a guard needs. The built-in stores lack none.
func (s Set) LogMissing(log *zerolog.Logger) {
	for _, need := range []struct {
		met               bool
		name, unavailable string
	}{
		{s.Blockers != nil, "trigger.BlockerIndex", "wait_for_blockers"},
		{s.BoardLists != nil, "trigger.BoardListStore", "board changes"},
		{s.Connected != nil, "trigger.ConnectedHooks", "tokens for trackers other than GitHub"},
		{s.Due != nil, "trigger.DueIndex", "serving timers and run events beside another tenant's backlog, and reporting their lag"},
		{s.Fleet != nil, "trigger.FleetIndex", "listing the worst tenants first in the status of more than 50 tenants"},
		{s.Format != nil || s.SingleProcess, "CheckFormat", "the readiness checks of the data's format and of the seal key"},
		{s.Links != nil, "trigger.LinkIndex", "link_pull_requests, finding a card by its link, the guard against two cards for one link, and the order of alerts"},
		{s.Majority != nil || s.SingleProcess, "MajorityAwait, MajorityMissing and MajorityUnreachable", "noticing that a replicated database can't confirm writes"},
		{s.OpenPulls != nil, "trigger.OpenPullIndex", "polling open pull requests"},
		{s.Outputs != nil, "trigger.RunOutputs", "the output of runs"},
		{s.Queues != nil, "trigger.QueueIndex", "order, routing, the guard against two cards for one link, and the order of alerts"},
		{s.Runs != nil, "trigger.RunIndex", "daily_budget"},
	} {
		if !need.met {
			Warn(log, need.name, need.unavailable)
		}
	}
}

// Warn logs that an interface is missing, and what is unavailable without it.
func Warn(log *zerolog.Logger, missing, unavailable string) {
	log.Warn().Str("missing", missing).Str("unavailable", unavailable).Msg("an optional interface is missing: implement it, or forward it in your wrapper")
}

// BacklogIndex is ops.BacklogIndex.
type BacklogIndex interface {
	BacklogVersion(ctx context.Context, tenantID string) (rows int, version int64, err error)
}

// CommandObserver is a store that reports each of its commands.
type CommandObserver interface {
	ObserveCommands(f func(name string, took time.Duration, ok bool))
}

// FormatChecker is a store whose format and secrets other processes can change.
type FormatChecker interface {
	CheckFormat(ctx context.Context) error
}

// HistoryLister is a trigger.EventLog whose commands are costly.
type HistoryLister interface {
	// EventListByCards returns up to limit events of some cards with seq > after. Each card's newest event comes first.
	EventListByCards(ctx context.Context, tenantID string, cardIDs []string, after int64, limit int) ([]trigger.Event, error)
}

// RestPoller is a store that can answer both polls of an idle worker with one command.
type RestPoller interface {
	PausesAndAnyLaneDue(ctx context.Context, now time.Time) (pauses []trigger.Pause, due bool, err error)
}

// SecretIndex is a store that finds the tenants with secrets without reading every tenant.
type SecretIndex interface {
	TenantsWithSecrets(ctx context.Context) ([]string, error)
}

// SlotInserter is a store that can say whether its EffectMaterialize fails for a row whose slot is taken.
type SlotInserter interface {
	InsertsWithSlots() bool
}
