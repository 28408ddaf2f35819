package engine

import (
	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/app/outbox"
	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/runs"
	"github.com/triggerd/triggerd/internal/engine/waiting"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// The fields and parameters of the engine have these types. An embedding program can't import the packages
// that define them.
type (
	// Board changes cards. Package board documents its methods. The main ones are:
	//
	//	CardGet(ctx, tenantID, cardID) (*tracker.Card, error)
	//	Edit(ctx, tenantID, cardID, tracker.Changer) (tracker.Changed, error)
	//	Delete(ctx, tenantID, cardID, tracker.Actor) (tracker.Changed, error)
	//
	// Comment adds a comment, and ChangeMany changes several cards.
	Board = board.Board
	// Runs applies what bots report about their runs, and tells bots to stop. Its main methods are:
	//
	//	Report(ctx, tenantID, effectID, generation, *trigger.Report) (*trigger.Effect, error)
	//	Answer(ctx, tenantID, effectID, trigger.Reply) (*trigger.Effect, error)
	//	Stop(ctx, tenantID, effectID, by) (row *trigger.Effect, told bool, err error)
	Runs = runs.Runs
	// Announcer is a Loop that appends events about rows, and ends waits and silent runs. Announce does that once.
	Announcer = runs.Announcer
	// Releaser releases held rows after the pause of their subscription. Its main methods are Release and Withdraw.
	Releaser = waiting.Releaser
	// Scheduler is a Loop that appends the events of schedules.
	Scheduler = waiting.Scheduler
	// LaneSweeper is a Loop that repairs lane marks from the rows. Sweep does that once.
	LaneSweeper = waiting.LaneSweeper
	// Events appends custom events to a tenant's log. Its method is:
	//
	//	Send(ctx, SendParams) (*trigger.SentEvent, error)
	Events = links.Events
	// SendParams are the parameters of Events.Send. Set TenantID, Event (a trigger.CustomEvent) and Actor.
	SendParams = links.SendParams
	// OutboxReader is a Loop that turns the documents of a trigger.EventOutbox into custom events.
	OutboxReader = outbox.Reader
	// Matchers caches compiled subscriptions. Of returns the matcher of one.
	Matchers = rows.Matchers
	// Ending says how an attempt or a run ended, or a row without an attempt.
	Ending = rows.Ending
)

// NewBoard is board.New.
func NewBoard(store trigger.Store, log zerolog.Logger) *Board { return board.New(store, log) }

// NewRuns returns the runs of a store, without a launcher.
func NewRuns(store trigger.Store, log zerolog.Logger) *Runs {
	return runs.New(runs.Params{Store: store, Board: board.New(store, log), Logger: log})
}

// NewReleaser returns the releaser of a store.
func NewReleaser(store trigger.Store, log zerolog.Logger) *Releaser {
	return &Releaser{Outbox: store, Lanes: store, Config: store, Clock: store, Logger: log}
}
