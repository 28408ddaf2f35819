package engine

import (
	"context"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/app/outbox"
	"github.com/triggerd/triggerd/internal/engine/actions"
	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/engine/outsiders"
	"github.com/triggerd/triggerd/internal/engine/projections"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/runs"
	"github.com/triggerd/triggerd/internal/engine/waiting"
	"github.com/triggerd/triggerd/internal/engine/writeback"
	"github.com/triggerd/triggerd/internal/engine/writestate"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// These types are defined in the packages that implement them.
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
	// Credential is a run in progress, as its report URL identifies it. Its methods are Owns and Attribute.
	Credential = runs.Credential
	// Announcer is a Loop that appends events about rows, and ends waits and silent runs. Announce does that once.
	Announcer = runs.Announcer
	// Releaser releases held rows after the pause of their subscription. Its main methods are Release and Withdraw.
	Releaser = waiting.Releaser
	// Scheduler is a Loop that appends the events of schedules.
	Scheduler = waiting.Scheduler
	// LaneSweeper is a Loop that repairs lane marks from the rows. Sweep does that once.
	LaneSweeper = waiting.LaneSweeper
	// Links keeps the pull requests on cards up to date. Its main methods are TrackPull and TrackFeedback.
	Links = links.Links
	// Events appends custom events to a tenant's log. Its method is:
	//
	//	Send(ctx, SendParams) (*trigger.SentEvent, error)
	Events = links.Events
	// SendParams are the parameters of Events.Send. Set TenantID, Event (a trigger.CustomEvent) and Actor.
	SendParams = links.SendParams
	// OutboxReader is a Loop that turns the documents of a trigger.EventOutbox into custom events.
	OutboxReader = outbox.Reader
	// LaneMarks are the earliest due times of some lanes. Its methods are Add, Due and List.
	LaneMarks = rows.LaneMarks
	// Matchers caches compiled subscriptions. Of returns the matcher of one.
	Matchers = rows.Matchers
	// Ending says how an attempt or a run ended, or a row without an attempt.
	Ending = rows.Ending
	// CauseReader is the part of the store that InheritedCause reads.
	CauseReader = rows.CauseReader
)

// Defaults and limits of the types above.
const (
	AnnounceEveryDefault = runs.AnnounceEvery
	ScheduleEveryDefault = waiting.ScheduleEvery
	LaneSweepDefault     = waiting.SweepEvery
	ChainDepthMax        = rows.ChainDepthMax
	CauseKept            = rows.CauseKept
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

// NewRow returns the row of a subscription that the event fires.
func NewRow(s *trigger.Subscription, e *trigger.Event, clock trigger.Clock) trigger.Effect {
	return rows.New(s, e, clock)
}

// Endings lists all endings that this version counts.
func Endings() []Ending { return rows.Endings() }

// ChainEnds reports whether a subscription or projection must not react to an event, to stop a loop.
func ChainEnds(c tracker.Cause, id, cardID string) bool { return rows.ChainEnds(c, id, cardID) }

// InheritedCause returns the cause for a change that a bot made to a card outside of triggerd.
func InheritedCause(ctx context.Context, store CauseReader, tenantID, boardID, cardID string, now time.Time) (tracker.Cause, error) {
	return rows.InheritedCause(ctx, store, tenantID, boardID, cardID, now)
}

// Departure returns the departure that the events add to a row of the matcher's subscription, or nil.
func Departure(m *match.Matcher, row *trigger.Effect, events []*tracker.BoardEvent, boards []tracker.Board) *trigger.Departure {
	return rows.Departure(m, row, events, rows.BoardsByID(boards))
}

// Cancellable reports whether a departure ends the row at once.
func Cancellable(row *trigger.Effect) bool { return rows.Cancellable(row) }

// RanksBefore reports whether o comes before row if both want the same one-shot label.
func RanksBefore(o, row *trigger.Effect) bool { return rows.RanksBefore(o, row) }

// WakeNext releases the first row in the line of each changed row, if it waits. It reports whether it
// released one.
func WakeNext(ctx context.Context, outbox trigger.EffectOutbox, lanes trigger.Lanes, clock trigger.Clock, changed ...trigger.Effect) (woke bool, err error) {
	_, woke, err = rows.AdvanceLines(ctx, outbox, lanes, clock, changed)
	return woke, err
}

// WakeOutranked makes the rows due that no longer wait for the row's one-shot labels. It reports whether
// there were any.
func WakeOutranked(
	ctx context.Context, outbox trigger.EffectOutbox, lanes trigger.Lanes, subs trigger.Table[trigger.Subscription], clock trigger.Clock, row *trigger.Effect,
) (woke bool, err error) {
	return rows.WakeOutranked(ctx, outbox, lanes, subs, clock, row)
}

// WakeProgress makes the progress row of a changed launch due, if there is one. It reports whether that is
// due now.
func WakeProgress(ctx context.Context, outbox trigger.EffectOutbox, lanes trigger.Lanes, clock trigger.Clock, launch *trigger.Effect) (woke bool, err error) {
	return rows.WakeProgress(ctx, outbox, lanes, clock, launch)
}

// LookAtWaiting has the announcer check those waiting rows of a subscription that an edit may have affected.
// sub is nil if the subscription was deleted.
func LookAtWaiting(ctx context.Context, store trigger.Store, key trigger.SubscriptionKey, sub *trigger.Subscription) error {
	return waiting.Recheck(ctx, store, key, sub)
}

// ResolveLinks gives the card's links the known state of their pull requests, except those that it had
// before an edit.
func ResolveLinks(ctx context.Context, store trigger.Tables, tenantID string, card *tracker.Card, had []tracker.Link) error {
	return links.Resolve(ctx, store, tenantID, card, had)
}

// ErrOverlap asks the caller of Links.TrackReading to read the pull request again.
var ErrOverlap = links.ErrOverlap

// WritesBack reports whether the event gets a row of the hook, one of the tenant's hooks, that writes
// what was changed here to where the card comes from.
func WritesBack(hooks []trigger.Hook, hook *trigger.Hook, e *trigger.Event) bool {
	by := writeback.HookFor(hooks, e)
	return by != nil && by.ID == hook.ID && writeback.WritesChange(hook, e)
}

// LabelsAsMove returns the edit with a move in place of the labels that stand for columns on the card's tracker.
func LabelsAsMove(ctx context.Context, tables trigger.Tables, card *tracker.Card, edit tracker.Edit) (tracker.Edit, error) {
	planner, err := writestate.NewReader(tables, card.TenantID).PlannerFor(ctx, card, edit)
	if err != nil {
		return edit, err
	}
	return planner.LabelsAsMove(card, edit)
}

// AttributeNewIssue makes the creation of a card the action of the row that has opened its issue, and not that of
// the token's account.
func AttributeNewIssue(e *tracker.BoardEvent, row *trigger.Effect, cardID string) {
	actions.AttributeNewIssue(e, row, cardID)
}

// Rescreen has workers check the card's pending launches now, after an outsider's edit.
func Rescreen(ctx context.Context, store trigger.Store, card *tracker.Card) error {
	return outsiders.Rescreen(ctx, store, card)
}

// Projects reports whether the event gets a row of the projection: a card came into a mapped column of the
// projection's board after the projection was enabled.
func Projects(p *trigger.Projection, e *trigger.Event) bool { return projections.Projects(p, e) }
