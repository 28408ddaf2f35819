package links

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Events appends custom events to a tenant's log.
type Events struct {
	Store trigger.Store
	Board *board.Board
}

// SendParams are the parameters of Events.Send.
type SendParams struct {
	TenantID string
	Event    trigger.CustomEvent
	Actor    tracker.Actor
	// Scope separates the sender's ids from those of other senders. The API's is empty.
	Scope string
	// CardOptional sends the event without a card if Event.Card names none, instead of rejecting it.
	CardOptional bool
	// OnlyIfWanted stores the event only if it has a card, or an enabled trigger names its kind. Send otherwise
	// returns trigger.ErrEventUnwanted.
	OnlyIfWanted bool
	// Comment, if set, is added to the event's card under CommentID, once.
	Comment, CommentID string
	// OccurredAt and Bulk are as in tracker.BoardEvent. By default, OccurredAt is the timestamp in the event's data.
	OccurredAt time.Time
	Bulk       string
}

// Send appends an event, unless the log has it (E7, custom events count once). It returns a
// *tracker.FieldError for an invalid event, and trigger.ErrEventIDReused if its id is taken. After
// any other error, repeat the call.
func (x Events) Send(ctx context.Context, p SendParams) (*trigger.SentEvent, error) {
	sent, err := x.append(ctx, &p)
	// A repeat adds the comment if an earlier attempt ended before that.
	if err == nil && p.Comment != "" && sent.CardID != "" {
		err = x.comment(ctx, p.TenantID, sent.CardID, p.occurredAt(), tracker.Comment{ID: p.CommentID, Actor: p.Actor, At: x.Store.Now(), Body: p.Comment})
	}
	return sent, err
}

// comment adds an event's comment to a card, unless the card has it or was deleted.
func (x Events) comment(ctx context.Context, tenantID, cardID string, occurredAt time.Time, comment tracker.Comment) error {
	_, err := x.Board.AddTrackerComment(ctx, tenantID, cardID, board.TrackerComment{Comment: comment, OccurredAt: occurredAt})
	if errors.Is(err, tracker.ErrNotFound) {
		return nil
	}
	return err
}

func (x Events) append(ctx context.Context, p *SendParams) (*trigger.SentEvent, error) {
	c := &p.Event
	if err := c.Normalize(); err != nil {
		return nil, err
	}
	read := loop.WallTime()
	e := x.newEvent(ctx, p)
	// A repeat is recognized first, because its card may be gone by now.
	if sent, err := x.earlier(ctx, &e, c); sent != nil || err != nil {
		return sent, err
	}
	card, err := Finder(x).Find(ctx, p.TenantID, c.Card, rows.LaterSeq)
	switch {
	case err != nil:
		return nil, err
	case card != nil:
		setCard(&e, card)
	case p.OnlyIfWanted:
		if wanted, err := x.isWanted(ctx, &e); !wanted {
			return nil, cmp.Or(err, trigger.ErrEventUnwanted)
		}
	case c.Card != "" && !p.CardOptional:
		if expected, err := x.expectsCard(ctx, &e); !expected {
			return nil, cmp.Or(err, x.unknownCard(ctx, p))
		}
	}
	if card == nil {
		e.LateComment = (&tracker.Comment{Body: p.Comment}).Text().Text
	}
	seq, inserted, err := x.Board.Relay.AppendNew(ctx, e, read)
	if err != nil {
		return nil, fmt.Errorf("send an event to %s: %w", p.TenantID, err)
	}
	if !inserted { // a concurrent call was first
		if sent, err := x.earlier(ctx, &e, c); sent != nil || err != nil {
			return sent, err
		}
	}
	return &trigger.SentEvent{Seq: seq, Duplicate: !inserted, CardID: e.CardID, Card: e.Card}, nil
}

// unknownCard returns the error of an event whose card does not exist. A bot gets no suggestion, because it
// may not list cards.
func (x Events) unknownCard(ctx context.Context, p *SendParams) error {
	const unknown = "no card has this name, id or link"
	suggestion, err := tracker.SuggestCards(ctx, x.Store, p.TenantID, p.Event.Card)
	switch {
	case err != nil:
		return err
	case suggestion == "" || p.Actor.Kind == tracker.ActorBot:
		return tracker.Fieldf("card", unknown)
	}
	return tracker.Fieldf("card", "%s: %s", unknown, suggestion)
}

// newEvent returns the event for the log, still without its card.
func (x Events) newEvent(ctx context.Context, p *SendParams) trigger.Event {
	c := &p.Event
	return trigger.Event{TenantID: p.TenantID, Source: trigger.SourceExternal, Data: c.Data, CardRef: c.Card, BoardEvent: tracker.BoardEvent{
		EID:  customEID(p.Scope, c.ID),
		Kind: c.Kind, At: x.Store.Now(), Actor: p.Actor, TraceParent: tracker.TraceParentOf(ctx),
		OccurredAt: p.occurredAt(), Bulk: p.Bulk,
	}}
}

func customEID(scope, id string) string {
	return fmt.Sprintf("%s:%s:%s", trigger.SourceExternal, scope, id)
}

// SentAt returns when the event with a sender's id was sent; zero if the log lacks it.
func (x Events) SentAt(ctx context.Context, tenantID, scope, id string) (time.Time, error) {
	logged, err := x.logged(ctx, tenantID, customEID(scope, id))
	if logged == nil {
		return time.Time{}, err
	}
	return logged.At, nil
}

// logged returns the event with an eid; nil if the log lacks it.
func (x Events) logged(ctx context.Context, tenantID, eid string) (*trigger.Event, error) {
	seqs, err := x.Store.EventSeqsByEID(ctx, tenantID, []string{eid})
	var found []trigger.Event
	if seq, logged := seqs[eid]; logged {
		found, err = x.Store.EventList(ctx, tenantID, seq-1, seq)
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("look up an event of %s: %w", tenantID, err)
	case len(found) == 0:
		return nil, nil
	}
	return &found[0], nil
}

// SendLeading appends, with a few commands for all of them, the first of a tenant's valid events: up to one that
// names a card or repeats an id. It reports for each of those whether it was new. The others need Send, which
// compares them with the log.
func SendLeading(ctx context.Context, x Events, all []SendParams) (isNew []bool, err error) {
	var events []trigger.Event
	for i := range all {
		e := x.newEvent(ctx, &all[i])
		if e.CardRef != "" || slices.ContainsFunc(events, func(o trigger.Event) bool { return o.EID == e.EID }) {
			break
		}
		events = append(events, e)
	}
	if len(events) == 0 {
		return nil, nil
	}
	inserted, err := x.Board.Relay.AppendAllNew(ctx, events[0].TenantID, events, loop.WallTime())
	if err != nil {
		return nil, fmt.Errorf("send events to %s: %w", events[0].TenantID, err)
	}
	for i := range events {
		isNew = append(isNew, inserted[events[i].EID])
	}
	return isNew, nil
}

// setCard makes an event one about the card as it is now.
func setCard(e *trigger.Event, card *tracker.Card) {
	e.BoardID = card.BoardID
	e.CardID = card.ID
	e.Card = card.Name()
	e.CardRev = card.Rev
	e.After = card.Snapshot()
	e.Before = e.After
}

// earlier returns the result for an event whose id is in the log; nil if it is not.
func (x Events) earlier(ctx context.Context, e *trigger.Event, c *trigger.CustomEvent) (*trigger.SentEvent, error) {
	found, err := x.logged(ctx, e.TenantID, e.EID)
	switch {
	case found == nil:
		return nil, err
	case !c.Repeats(found):
		return nil, trigger.ErrEventIDReused
	}
	return &trigger.SentEvent{Seq: found.Seq, Duplicate: true, CardID: found.CardID, Card: found.Card}, nil
}

// tailWaitMax is how long Send waits for the tail if an event's card does not exist.
const tailWaitMax = 2 * time.Second

var errTailBehind = errors.New("look for the event's card: earlier events may create it, and are not matched yet; retry")

// isWanted reports whether an enabled trigger names the kind of an event without a card, or its card is about to be created.
func (x Events) isWanted(ctx context.Context, e *trigger.Event) (bool, error) {
	subs, err := x.Store.Subscriptions().List(ctx, e.TenantID)
	named := slices.ContainsFunc(subs, func(s trigger.Subscription) bool { return !s.Disabled && slices.Contains(s.On.Kinds, e.Kind) })
	if err != nil || named || e.CardRef == "" {
		return named, err
	}
	return x.expectsCard(ctx, e)
}

// expectsCard reports whether a card with the event's link exists, or the action of this or an earlier event has yet
// to create it.
func (x Events) expectsCard(ctx context.Context, e *trigger.Event) (bool, error) {
	if creates, err := x.createsCard(ctx, e); creates || err != nil {
		return creates, err
	}
	tenantID, link := e.TenantID, e.CardRef
	matched, err := x.awaitTail(ctx, tenantID)
	if err != nil {
		return false, err
	}
	line, err := rows.ReadLine(ctx, x.Store, tenantID, trigger.LinkOrderKey(link))
	if err != nil || len(line) > 0 {
		return err == nil, err
	}
	card, err := Finder(x).Find(ctx, tenantID, link, rows.LaterSeq)
	if err == nil && card == nil && !matched {
		return false, errTailBehind
	}
	return card != nil, err
}

// createsCard reports whether the event fires an enabled trigger that creates the card which the event names.
func (x Events) createsCard(ctx context.Context, e *trigger.Event) (bool, error) {
	subs, err := x.Store.Subscriptions().List(ctx, e.TenantID)
	return slices.ContainsFunc(subs, func(s trigger.Subscription) bool {
		if s.Disabled || s.Do == nil || !slices.Contains(s.On.Kinds, e.Kind) {
			return false
		}
		m := match.Stored(&s)
		fires, failed := m.Match(e) // the tail reports a failed evaluation
		return (fires || failed != nil) && m.CreatesNamedCard(e)
	}), err
}

// awaitTail waits until the events that the log has now are matched, for up to tailWaitMax.
func (x Events) awaitTail(ctx context.Context, tenantID string) (matched bool, err error) {
	var last int64
	deadline := time.Now().Add(tailWaitMax)
	for range retry.Attempts(ctx) {
		head, err := x.Store.HeadGet(ctx, tenantID)
		if errors.Is(err, tracker.ErrNotFound) {
			return true, nil
		}
		if err != nil {
			return false, err
		}
		if last = cmp.Or(last, head.Seq); head.Cursor >= last {
			return true, nil
		}
		if time.Now().After(deadline) {
			break
		}
	}
	return false, ctx.Err()
}

// Finder finds the cards that custom events name.
type Finder Events

// Find returns the card with a name or id, or else the newest card with that link; nil if there is none.
// It leaves out the cards that were created with the link for the event at seq, or a later one.
func (f Finder) Find(ctx context.Context, tenantID, text string, seq int64) (*tracker.Card, error) {
	if text == "" {
		return nil, nil
	}
	// A text such as build#7 may be the link of a card that does not exist yet, so it must not mean an issue.
	if _, name, ok := tracker.ParseCard(text); ok && !name.IsShort() {
		ids, err := tracker.CardIDs(ctx, f.Store, tenantID, "card", []string{text})
		if err != nil {
			return nil, err
		}
		card, err := f.Board.CardGet(ctx, tenantID, ids[0])
		if !errors.Is(err, tracker.ErrNotFound) {
			return card, err
		}
	}
	cards, err := Links{Store: f.Store, Board: f.Board}.Cards(ctx, tenantID, text)
	cards = slices.DeleteFunc(cards, func(c *tracker.Card) bool {
		link := c.Link(text)
		return c.Deleted || link == nil || link.EventSeq >= seq
	})
	if err != nil || len(cards) == 0 {
		return nil, err
	}
	return slices.MaxFunc(cards, func(a, b *tracker.Card) int {
		return cmp.Or(a.CreatedAt.Compare(b.CreatedAt), cmp.Compare(a.Number, b.Number))
	}), nil
}

// FindAgain gives an event the card that it names now, and adds its comment there, under commentID.
func (f Finder) FindAgain(ctx context.Context, e *trigger.Event, commentID string) error {
	if e.CardRef == "" {
		return nil
	}
	card, err := f.Find(ctx, e.TenantID, e.CardRef, e.Seq)
	if card == nil || card.ID == e.CardID {
		return err
	}
	setCard(e, card)
	if e.LateComment == "" {
		return nil
	}
	return Events(f).comment(ctx, e.TenantID, card.ID, e.OccurredAt, tracker.Comment{ID: commentID, Actor: e.Actor, At: e.At, Body: e.LateComment})
}
