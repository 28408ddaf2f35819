// Package projections mirrors cards onto other boards: it creates the rows of projections, and executes them.
package projections

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/outsiders"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Config is the configuration that an Executor reads.
type Config interface {
	Projections() trigger.Table[trigger.Projection]
	Boards() trigger.Table[tracker.Board]
}

// Executor makes attempts at the rows of projections. All fields are required.
type Executor struct {
	Board  *board.Board
	Outbox trigger.EffectOutbox
	Config Config
}

// Project moves the mirror of the event's card into the column that the projection maps
// to, or creates the mirror (docs/reference/boards.md). It changes nothing if a later event has
// moved the mirror already. So the rows of a card may be executed in any order, and more
// than once.
func (x *Executor) Project(ctx context.Context, row *trigger.Effect) (trigger.Outcome, error) {
	if err := trigger.CheckFeatures("event "+row.Event.ID(), row.Event.Requires); err != nil {
		return "", rows.Lookup(err) // newer replicas can execute it
	}
	p, err := x.Config.Projections().Get(ctx, row.TenantID, row.ProjectionID)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		return trigger.OutcomeSubscriptionGone, nil
	case err != nil:
		return "", rows.Lookup(err)
	case p.Disabled:
		return trigger.OutcomeSubscriptionDisabled, nil
	}
	column, mapped := targetColumn(p, &row.Event)
	if !mapped {
		return trigger.OutcomeNoLongerMatches, nil
	}
	board, err := x.Config.Boards().Get(ctx, row.TenantID, p.ToBoardID)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		return "", rows.Permanent("the projection %s mirrors onto the board %s, which does not exist", p.Name(), p.ToBoardID)
	case err != nil:
		return "", rows.Lookup(err)
	case board.IsDeclared():
		return "", rows.Permanent("the projection %s mirrors onto the board %s, whose cards only its application may create and move", p.Name(), board.Name())
	case board.Column(column) == nil:
		return "", rows.Permanent("the projection %s maps to the column %q, which the board %s does not have", p.Name(), column, board.Name())
	}
	source, err := x.Board.CardGet(ctx, row.TenantID, row.CardID)
	if errors.Is(err, tracker.ErrNotFound) {
		return trigger.OutcomeCardGone, nil
	}
	if err != nil {
		return "", rows.Lookup(err)
	}
	m := mirrorWrite{Executor: x, row: row, projection: p, board: board, source: source, column: column, seq: originSeq(&row.Event)}
	return m.write(ctx)
}

// originSeq returns the seq that orders the moves of a card and its mirrors. For an event
// that a projection caused, it is the seq of the original event, by a person or a bot.
func originSeq(e *trigger.Event) int64 {
	if e.ProjectedSeq != 0 {
		return e.ProjectedSeq
	}
	return e.Seq
}

// mirrorWrite is one attempt at one row of a projection.
type mirrorWrite struct {
	*Executor
	row        *trigger.Effect
	projection *trigger.Projection
	board      *tracker.Board // the mirror's board
	source     *tracker.Card  // the card that is mirrored, as it is now
	column     string         // the mirror's column according to the event
	seq        int64          // the event's originSeq
}

// write moves or creates the mirror with one card write. It reads the card, checks that
// the row is still claimed, and then writes on condition that the card is unchanged. So a
// worker that has lost the row can't overwrite what its successor wrote (W2, fencing).
func (m *mirrorWrite) write(ctx context.Context) (trigger.Outcome, error) {
	target, mayCreate := m.target()
	var outcome trigger.Outcome
	var rejected error
	_, err := m.Board.Edit(ctx, m.row.TenantID, target, func(card *tracker.Card, _ time.Time) (next *tracker.Card, event *tracker.BoardEvent, err error) {
		outcome = trigger.OutcomeProjected
		rejected = nil
		switch {
		case card != nil && card.BoardID != m.projection.ToBoardID:
			outcome = ""
			rejected = rows.Permanent("the card %s is on the board %s, not on %s", target, card.BoardID, m.projection.ToBoardID)
		case card != nil:
			next, event, err = m.move(ctx, card)
		case mayCreate:
			next, event, err = m.create(ctx)
		default: // the mirror was moved, and its original is deleted
			outcome = trigger.OutcomeCardGone
		}
		if err != nil || next == nil {
			return nil, nil, err
		}
		if err := m.Outbox.EffectUpdate(ctx, m.row.Fence(), trigger.TouchStep(m.Board.Clock.Now())); err != nil {
			return nil, nil, err
		}
		return next, event, nil
	})
	if field := (*tracker.FieldError)(nil); errors.As(err, &field) {
		return "", rows.Permanent("%s", err)
	}
	if err != nil {
		return "", rows.Lookup(err)
	}
	return outcome, rejected
}

// move moves the mirror into the event's column, unless a later event has moved it.
//
// If an older event has put it into that column already, move saves the new seq on the
// card. Otherwise a late row of an event between the two would move the mirror away. This
// makes an event only if the mirror has mirrors itself, since one of them may have to move.
func (m *mirrorWrite) move(ctx context.Context, card *tracker.Card) (*tracker.Card, *tracker.BoardEvent, error) {
	have, err := m.columnSeq(ctx, card)
	switch {
	case err != nil:
		return nil, nil, err
	case have > m.seq, have == m.seq && card.ColumnID == m.column:
		return nil, nil, nil
	case card.ColumnID == m.column:
		mirrored, err := m.isMirrored(ctx)
		if err != nil {
			return nil, nil, err
		}
		card.ColumnBy.Seq = m.seq
		if !mirrored {
			return card, nil, nil
		}
		return card, m.event(tracker.KindProjected, m.column, m.column, m.seq), nil
	}
	from := card.ColumnID
	card.ColumnID = m.column
	return card, m.event(tracker.KindMoved, from, m.column, m.seq), nil
}

// isMirrored reports whether another projection mirrors the column onto a third board.
func (m *mirrorWrite) isMirrored(ctx context.Context) (bool, error) {
	all, err := m.Config.Projections().List(ctx, m.row.TenantID)
	return slices.ContainsFunc(all, func(p trigger.Projection) bool {
		_, mapped := p.Columns[m.column]
		return mapped && !p.Disabled && p.FromBoardID == m.projection.ToBoardID && p.ToBoardID != m.projection.FromBoardID
	}), err
}

// create creates the mirror. If the source has moved since the event, the mirror goes
// where the source is now: it may be the replacement of a deleted mirror, whose later rows
// are done already.
func (m *mirrorWrite) create(ctx context.Context) (*tracker.Card, *tracker.BoardEvent, error) {
	column, seq, cause := m.column, m.seq, m.row.Event.Cause
	latest, err := m.columnSeq(ctx, m.source)
	if err != nil {
		return nil, nil, err
	}
	if to, mapped := m.projection.Columns[m.source.ColumnID]; mapped && latest > seq && latest != rows.LaterSeq &&
		m.source.BoardID == m.projection.FromBoardID && m.board.Column(to) != nil {
		column, seq, cause = to, latest, m.source.ColumnBy.Cause
	}
	card := &tracker.Card{
		BoardID: m.projection.ToBoardID, ColumnID: column, Title: m.row.Event.After.Title,
		MirrorOf: &tracker.Mirror{BoardID: m.projection.FromBoardID, CardID: m.row.CardID},
	}
	outsiders.PassOn(m.row, match.Stored(&trigger.Subscription{}), m.source, card)
	event := m.event(tracker.KindCreated, "", column, seq)
	if !event.IsUndo() {
		event.Cause = cause.Then(m.projection.ID, m.row.CardID)
	}
	return card, event, nil
}

func (m *mirrorWrite) event(kind tracker.Kind, from, to string, seq int64) *tracker.BoardEvent {
	e := &tracker.BoardEvent{
		Kind: kind, Actor: projectionActor(m.projection), FromColumn: from, ToColumn: to,
		Cause: m.row.Event.Cause.Then(m.projection.ID, m.row.CardID), ProjectedSeq: seq, Account: m.row.Event.Account, OnBehalfOf: m.row.Event.Person(),
		MirrorsDecision: to == m.column && m.row.Event.Decides() && !rows.EditedSinceDecision(m.row, m.source),
	}
	e.NotPlanned = m.row.Event.NotPlanned && to == m.column
	rows.InheritOccurrence(e, m.row)
	if origin := &m.row.Event; origin.IsUndo() {
		e.MarkUndo(*origin.Action)
		e.Account = m.source.SetterOf(func(s tracker.Setting) bool { return s.Column != "" })
	}
	return e
}

// target returns the id of the card to write. If the source is itself a mirror of a card
// on that board, it is the original, which must exist. Otherwise it is the source's mirror,
// which may have to be created.
func (m *mirrorWrite) target() (id string, mayCreate bool) {
	if of := m.source.MirrorOf; of != nil && of.BoardID == m.projection.ToBoardID {
		return of.CardID, false
	}
	return rows.MirrorID(m.row.CardID, m.projection.ToBoardID), true
}

// columnSeq returns the originSeq of the event that moved the card into its column. If
// the exact seq is unknown, it returns rows.LaterSeq if that event is later than the row's
// event, and 0 if it is earlier.
func (m *mirrorWrite) columnSeq(ctx context.Context, card *tracker.Card) (int64, error) {
	by, e := card.ColumnBy, &m.row.Event
	if by.EID == "" || by.Seq != 0 {
		return by.Seq, nil
	}
	seqs, err := m.Board.Log.EventSeqsByEID(ctx, m.row.TenantID, []string{by.EID, e.EID})
	if err != nil {
		return 0, err
	}
	// Look into the log first: an event that was pending when the card was read may have
	// been relayed since. If it is still pending, its seq will be above that of the row's
	// event, because the tail never passes a missing seq (T3, holes).
	if seq, logged := seqs[by.EID]; logged {
		return seq, nil
	}
	if slices.ContainsFunc(card.Pending, func(p tracker.BoardEvent) bool { return p.EID == by.EID }) {
		return rows.LaterSeq, nil
	}
	// The event was removed when its retention was over. So it is earlier than the row's
	// event if the log still has that one, or the event that it goes back to.
	_, kept := seqs[e.EID]
	if e.ProjectedSeq != 0 {
		origin, err := m.Board.Log.EventRefs(ctx, m.row.TenantID, e.ProjectedSeq-1, e.ProjectedSeq, 1)
		if err != nil {
			return 0, err
		}
		kept = len(origin) > 0
	}
	// If both events are removed, compare their times. The time of the event that a
	// projected event goes back to is unknown: then the card stays where it is.
	if kept || (e.ProjectedSeq == 0 && by.At.Before(e.At)) {
		return 0, nil
	}
	return rows.LaterSeq, nil
}

// Projects reports whether the event gets a row of the projection. It does if a card came
// into a mapped column of the projection's board after the projection was enabled,
// whoever moved or created it. KindProjected events count too: they tell that the card
// was confirmed in its column.
func Projects(p *trigger.Projection, e *trigger.Event) bool {
	if p.Disabled || e.Seq <= p.ActiveFromSeq || e.OfDormant() {
		return false
	}
	if _, mapped := targetColumn(p, e); !mapped {
		return false
	}
	return EntersColumn(e)
}

// EntersColumn reports whether the event's card may have entered a column. Only such events are projected.
func EntersColumn(e *trigger.Event) bool {
	before := e.Before
	return e.After != nil && (e.Kind == tracker.KindProjected || before == nil || e.CardRev == 1 || before.BoardID != e.After.BoardID || before.ColumnID != e.After.ColumnID)
}

// targetColumn returns the column of the mirror after the event. It returns false if the
// projection does not apply to the event's card or column.
func targetColumn(p *trigger.Projection, e *trigger.Event) (column string, ok bool) {
	if e.Source != trigger.SourceBoard || e.After == nil || e.Kind == tracker.KindDeleted || e.After.BoardID != p.FromBoardID {
		return "", false
	}
	column, ok = p.Columns[e.After.ColumnID]
	return column, ok
}

// NewRow returns the projection's row for an event. Loops are cut as in rows.New.
func NewRow(p *trigger.Projection, e *trigger.Event, clock trigger.Clock) trigger.Effect {
	now := clock.Now()
	row := trigger.Effect{
		ID: trigger.ProjectionEffectID(e.ID(), p.ID), TenantID: e.TenantID, Kind: trigger.KindProjection, Lane: trigger.LaneProjection(p.ID),
		State: trigger.StatePending, NotBefore: now, ProjectionID: p.ID, Replay: trigger.ReplaySafe, Bulk: rows.IsBulk(e),
		EventSeq: e.Seq, CardID: e.CardID, CardRev: e.CardRev, Event: *e,
		CreatedAt: now, UpdatedAt: now,
	}
	if rows.ChainEnds(e.Cause, p.ID, e.CardID) {
		row.State, row.Outcome, row.DoneAt = trigger.StateDone, trigger.OutcomeLoopCut, now
	}
	return row
}

// projectionActor returns the actor of the projection's changes.
func projectionActor(p *trigger.Projection) tracker.Actor {
	return tracker.Actor{Kind: tracker.ActorSystem, ID: trigger.LaneProjection(p.ID), Name: p.Name()}
}
