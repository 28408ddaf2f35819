package engine

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/engine/digests"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/waiting"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Selected is a card that meets the conditions of a sweep.
type Selected = waiting.Selected

// SelectCards calls visit for each card that meets the conditions of a sweep now. It writes nothing.
func SelectCards(ctx context.Context, store trigger.Store, m *match.Matcher, sweep *trigger.Sweep, visit func(*Selected)) error {
	return waiting.SelectAll(ctx, store, m, sweep, visit)
}

// HadTimer returns the test for cards that get no new timer after an edit of the subscription.
func HadTimer(sub *trigger.Subscription, boards map[string]*tracker.Board) func(*tracker.Card) bool {
	return waiting.HadTimer(sub, boards)
}

// DigestEvent returns the event of a sweep's digest, and the number of its cards. Append it only if there are some.
func DigestEvent(ctx context.Context, store trigger.Store, m *match.Matcher, sweep *trigger.Sweep) (trigger.Event, int, error) {
	return waiting.DigestEvent(ctx, store, m, sweep)
}

// checkSwept ends the row of a sweep if its card no longer meets the conditions. For a message, see selectedForMessage.
func (c *candidate) checkSwept(ctx context.Context) (*rows.Obstacle, error) {
	if !c.Row.Event.Swept() || c.skipsTimeChecks() {
		return nil, nil
	}
	boards, err := c.v.boards(ctx, c.Row.TenantID, rows.BoardIDs(c.Row, c.Card)...)
	if err != nil {
		return nil, rows.Lookup(err)
	}
	m := c.Matcher.WithBoards(boards)
	selected, err := m.Selects(&c.Row.Event, c.Card)
	if c.IsMessage() && !c.Foreseen && (!selected || c.Card.Deleted) {
		selected, err = c.selectedForMessage(ctx, m)
	}
	switch _, ofStore := errors.AsType[*rows.LookupError](err); {
	case ofStore:
		return nil, err
	case err != nil:
		return nil, rows.Permanent("evaluate trigger %s: %v", c.Sub.Name(), err)
	case !selected:
		return rows.EndAs(trigger.OutcomeNoLongerMatches), nil
	}
	return nil, nil
}

// selectedForMessage reports whether a message's card met the conditions when its sweep selected the card. Changes since
// then don't count. However, triggerd's copy may have lacked earlier changes, which do (W17, waits).
func (c *candidate) selectedForMessage(ctx context.Context, m *match.Matcher) (bool, error) {
	row := c.Row
	stored, err := c.v.Board.Cards.CardsGet(bytelimit.Bare(ctx), row.TenantID, []string{row.CardID}) // also a deleted one
	if err != nil {
		return false, rows.Lookup(err)
	}
	var since history.Changes
	if len(stored) > 0 && !rows.CardRecreated(row, stored[0]) {
		all, err := history.Read(bytelimit.Bare(ctx), c.v.Board.Log, stored[0])
		if err != nil {
			return false, rows.Lookup(err)
		}
		_, since = all.Split(row.CardRev)
	}
	then := row.Event.After
	for i := range since {
		switch change := &since[i]; {
		case !c.precedesSweep(change):
		case change.Kind == tracker.KindDeleted:
			return false, nil
		case c.Sub.Idle != "" && m.QuietAt(stored[0]).After(row.Event.At):
			return false, nil
		default:
			then = change.After
		}
	}
	return m.WithFiles(c.Card).Selected(&row.Event, then)
}

// precedesSweep reports whether an application or a tracker had made a change before a sweep selected the card, although
// the change arrived afterwards. A change that a launch has caused bears the time of that launch's event. One
// without a time counts if the row has waited for it.
func (c *candidate) precedesSweep(change *trigger.Event) bool {
	madeAt := cmp.Or(change.Entry.At, change.OccurredAt)
	switch {
	case change.Kind == tracker.KindImported:
		return true
	case change.Actor.Via == "" || len(change.Cause.Chain) > 0:
		return false
	case madeAt.IsZero():
		return waiting.AwaitsChanges(c.Row) || c.v.root().senders.CatchUpLeft(c.Row.Event.At, change.At) > 0
	}
	return madeAt.Before(c.Row.CreatedAt)
}

// overlapWaitMax is the longest time after which a queued row looks at its card's earlier launch again.
const overlapWaitMax = time.Minute

// checkOverlap lets the row of a sweep with `overlap: queue` wait for the earlier launch of its card.
func (c *candidate) checkOverlap(ctx context.Context) (*rows.Obstacle, error) {
	row := c.Row
	queues := c.Sub != nil && c.Sub.Overlap == trigger.OverlapQueue
	if !queues || !row.Event.Swept() || c.skipsTimeChecks() {
		return nil, nil
	}
	q := trigger.EffectQuery{TenantID: row.TenantID, CardIDs: []string{row.CardID}, States: rows.Unfinished}
	for other, err := range rows.Each(ctx, c.v.Store, q.Select(trigger.ViewStatus)) {
		if err != nil {
			return nil, rows.Lookup(err)
		}
		if other.SubscriptionID == row.SubscriptionID && other.ID < row.ID && other.InProgress() {
			age := c.v.Board.Clock.Now().Sub(row.CreatedAt)
			obstacle := rows.Postpone(waitcause.SameCard, retry.Growing(age, time.Second, overlapWaitMax))
			obstacle.Behind = other
			return obstacle, nil
		}
	}
	return nil, nil
}

func isDigest(row *trigger.Effect) bool {
	return row.Event.Kind == trigger.KindScheduleDue && row.Event.Payload != ""
}

// checkDigest ends a digest whose cards have all been deleted or no longer match, unless its bot may have received it.
func (c *candidate) checkDigest(ctx context.Context) (*rows.Obstacle, error) {
	if c.Foreseen || !isDigest(c.Row) || c.skipsTimeChecks() {
		return nil, nil
	}
	outcome, err := c.v.digests(c.Sub, c.Bot).Outcome(ctx, c.Row)
	if outcome == "" {
		return nil, err
	}
	return rows.EndAs(outcome), nil
}

// digest returns the cards of a digest's launch as they are now; nil for any other launch.
func (v *Evaluator) digest(ctx context.Context, row *trigger.Effect, s *trigger.Subscription, b *trigger.Bot) (*trigger.LaunchDigest, error) {
	if !isDigest(row) {
		return nil, nil
	}
	return v.digests(s, b).Read(ctx, row, b)
}

func (v *Evaluator) digests(s *trigger.Subscription, b *trigger.Bot) digests.Reader {
	return digests.Reader{
		Matcher: v.matcher(s), Cards: v.Board.Cards, Boards: v.boards, Screen: v.screen(), PagesURL: v.pagesURL(), IsMessage: s.SendsMessages(b),
	}
}
