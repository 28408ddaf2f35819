package rows

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/format1"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ChainDepthMax is the longest chain of causes.
const ChainDepthMax = 8

// CauseKept is how long after a launch a bot's change of the card counts as caused by the
// launch. It is longer than bots work, and shorter than a day, so that the changes of a
// nightly bot are not linked to the launch of the night before.
const CauseKept = 12 * time.Hour

// runEndedFor is how long after the end of a run a bot's change still counts as caused by it:
// deliveries can be late.
const runEndedFor = time.Hour

// ChainEnds reports whether a subscription or projection must not react to an event, to
// stop a loop: the event's chain of causes already contains it with this card, or has
// reached ChainDepthMax.
func ChainEnds(c tracker.Cause, id, cardID string) bool {
	return c.Has(id, cardID) || c.Steps() >= ChainDepthMax
}

// CauseReader is the part of the store that InheritedCause reads.
type CauseReader interface {
	EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error)
	Projections() trigger.Table[trigger.Projection]
}

// InheritedCause returns the cause for a change that a bot made to a card outside of
// triggerd. It finds the latest event that launched a bot for the card or a mirror of it,
// and continues that event's cause with the event's launches. If that was longer than
// CauseKept ago, the cause is empty.
//
// It reads the rows, which are claimed before their bots are launched. So the cause is
// known even if a replica died right after the launch.
func InheritedCause(ctx context.Context, store CauseReader, tenantID, boardID, cardID string, now time.Time) (tracker.Cause, error) {
	fail := func(err error) (tracker.Cause, error) {
		return tracker.Cause{}, fmt.Errorf("cause of a bot's change of card %s/%s: %w", tenantID, cardID, err)
	}
	projections, err := store.Projections().List(ctx, tenantID)
	if err != nil {
		return fail(err)
	}
	launches, err := launchesOf(ctx, store, tenantID, mirrorsOf(projections, boardID, cardID), now)
	if err != nil {
		return fail(err)
	}
	if len(launches) == 0 {
		return tracker.Cause{}, nil
	}
	latest := &launches[0]
	// The event may have launched several bots. It is unknown which of them made the
	// change, so include all of them.
	of, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, EventID: trigger.EffectEventID(latest.ID)})
	if err != nil {
		return fail(err)
	}
	cause := latest.Event.Cause
	for i := range of {
		if of[i].Job().ForBot() && mayLaunch(&of[i]) {
			cause = cause.With(of[i].SubscriptionID, of[i].CardID)
		}
	}
	for i := range launches { // the bot of an earlier event may still run
		if row := &launches[i]; row.State == trigger.StateRunning {
			cause = cause.With(row.SubscriptionID, row.CardID)
		}
	}
	if cause.Depth = latest.Event.Cause.Steps() + 1; cause.Depth == len(cause.Chain) {
		cause.Depth = 0
	}
	return cause, nil
}

// launchesOf returns the rows that launched a bot for one of the cards, newest event first, if
// the bot may have made a change just now: its run is in progress or has ended within runEndedFor, or, if
// nothing is known about that, it was launched within CauseKept.
func launchesOf(ctx context.Context, store CauseReader, tenantID string, cardIDs []string, now time.Time) ([]trigger.Effect, error) {
	rows, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, CardIDs: cardIDs, Newest: true, Limit: RecentMax}.Select(trigger.ViewSummary))
	return slices.DeleteFunc(rows, func(row trigger.Effect) bool {
		switch {
		case !row.Job().ForBot() || !mayLaunch(&row):
			return true
		case row.State == trigger.StateRunning:
			return false
		case row.Run.Ended():
			return now.Sub(row.Run.HeardAt) > runEndedFor
		}
		return now.Sub(row.ClaimedAt) > CauseKept
	}), err
}

// mayLaunch reports whether the row has launched its bot or may still do so. A feed's launch causes no change,
// and doesn't count.
func mayLaunch(e *trigger.Effect) bool {
	if e.Feed {
		return false
	}
	switch e.State {
	case trigger.StateDone:
		return e.Outcome.Launched()
	case trigger.StateDiscarded:
		return !e.ClaimedAt.IsZero()
	}
	return true
}

// mirrorsOf returns the ids of the card, its mirrors, their mirrors and so on.
func mirrorsOf(projections []trigger.Projection, boardID, cardID string) []string {
	ids := map[string]string{boardID: cardID} // by board
	out := []string{cardID}
	for boards := []string{boardID}; len(boards) > 0; boards = boards[1:] {
		for i := range projections {
			p := &projections[i]
			if _, been := ids[p.ToBoardID]; p.FromBoardID != boards[0] || been {
				continue
			}
			id := MirrorID(ids[boards[0]], p.ToBoardID)
			ids[p.ToBoardID] = id
			boards, out = append(boards, p.ToBoardID), append(out, id)
		}
	}
	return out
}

// mirrorIDMax is the longest id of a mirror, in bytes.
const mirrorIDMax = 255

// MirrorID returns the id of a card's mirror on a board. The end of a long id, as mirrors
// of mirrors have, is replaced by a hash.
func MirrorID(cardID, boardID string) string {
	id := cardID + "@" + format1.Key(boardID)
	if len(id) <= mirrorIDMax {
		return id
	}
	sum := sha256.Sum256([]byte(id))
	tail := "~" + hex.EncodeToString(sum[:])
	n := mirrorIDMax - len(tail)
	for n > 0 && id[n]&0xC0 == 0x80 { // not inside a rune
		n--
	}
	return id[:n] + tail
}

// AccountOf returns who caused the row. If the card was found to meet the conditions of a timer,
// nobody knows who made it so: it may have been the card's author.
func AccountOf(row *trigger.Effect, card *tracker.Card) tracker.Account {
	if card != nil && foundInPlace(&row.Event) {
		return card.Author
	}
	return row.Event.Account
}

// foundInPlace reports whether the event of a timer does not say who made its card meet the conditions.
func foundInPlace(e *trigger.Event) bool {
	return e.Kind == trigger.KindTimerStarted || e.Kind == tracker.KindImported || e.IsUndo()
}

// OutsiderBehindTimer returns the presumed outsider who set the latest of the card's required settings, if the row's
// timer found the card in place or was restarted. Otherwise a comment would get that outsider past the hold of an
// idle timer (W15, outsiders).
func OutsiderBehindTimer(row *trigger.Effect, card *tracker.Card, required func(tracker.Setting) bool) (tracker.Account, bool) {
	causeUnknown := foundInPlace(&row.Event) || row.Retimed()
	if card == nil || !causeUnknown || row.Approval() != nil {
		return tracker.Account{}, false
	}
	for _, s := range slices.Backward(card.Setters) {
		if required(s.Setting) {
			return s.Account, s.Account.Presumed == tracker.Outsider
		}
	}
	return tracker.Account{}, false
}

// EditedSinceDecision reports whether a possible outsider has edited the card after the row's event, or
// after a person approved the row. An event that asks for an approval is no decision: its
// notification must not be held in turn.
func EditedSinceDecision(row *trigger.Effect, card *tracker.Card) bool {
	if approval := row.Approval(); approval != nil {
		return card.AuthorEdit.Rev > max(approval.CardRev, row.CardRev)
	}
	return row.Event.Kind != trigger.KindEffectHeld && card.AuthorEdit.Follows(&row.Event.BoardEvent)
}

// InheritAccount attributes an event that a row causes to the person who caused the row, unless
// somebody has approved the row. A subscription that allows outsiders does not vouch for them to the
// next one. For routing, the event is that person's in any case.
func InheritAccount(e *tracker.BoardEvent, row *trigger.Effect) {
	e.OnBehalfOf = row.Person
	if row.Approval() == nil {
		e.Account = row.Event.Account
		e.TrackerAt = row.Event.TrackerAt
	}
}

// InheritOccurrence makes the storm guard count an event that a row causes like the row's own event, so that
// working off a backlog is no storm for the next trigger. From the second pass of a loop on, events count at their own time.
// The response to minor activity is minor too.
func InheritOccurrence(e *tracker.BoardEvent, row *trigger.Effect) {
	e.FollowsMinor = row.Event.IsMinor() && row.Timer == ""
	e.FollowsTimer = row.Bulk && IsTimedDo(row)
	for _, link := range row.Event.Cause.Chain {
		if link.SubscriptionID == row.SubscriptionID {
			return
		}
	}
	e.OccurredAt = cmp.Or(row.Event.OccurredAt, row.Event.At)
	e.Bulk = row.Event.Bulk
}

// InheritAuthor attributes a change that a row's action or run makes to the author of the row's card,
// unless a decision covers the card's text (W15, outsiders). It follows InheritAccount. card may be nil.
func InheritAuthor(e *tracker.BoardEvent, row *trigger.Effect, card *tracker.Card) {
	// The trigger's conditions are unknown here, so any setting by an outsider counts.
	byOutsider := func(setting tracker.Setting) bool {
		return card.SetterOf(func(s tracker.Setting) bool { return s == setting }).Presumed == tracker.Outsider
	}
	if setter, found := OutsiderBehindTimer(row, card, byOutsider); found && card.TextAuthor().Presumed != tracker.Outsider {
		e.Account = setter
	}
	if card == nil || card.TextAuthor().IsZero() || e.Account.Presumed == tracker.Outsider {
		return
	}
	byAuthor := !card.Author.IsZero() && AccountOf(row, card).Login == card.Author.Login
	undecided := row.Approval() == nil && (row.Event.Kind == trigger.KindEffectHeld || byAuthor)
	if undecided || EditedSinceDecision(row, card) {
		e.Account = card.TextAuthor()
	}
}

// Attribute makes an event the consequence of a row: it continues the row's chain of causes, and
// has the trust of the row's actor.
func Attribute(e *tracker.BoardEvent, row *trigger.Effect, actor tracker.Actor) {
	e.Actor = actor
	e.Cause = row.Event.Cause.Then(row.SubscriptionID, row.CardID)
	InheritAccount(e, row)
	InheritOccurrence(e, row)
}
