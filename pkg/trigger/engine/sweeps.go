package engine

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/actions"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/waiting"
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

// checkSwept ends the row of a sweep if its card no longer meets the conditions.
func (c *candidate) checkSwept(ctx context.Context) (*Obstacle, error) {
	if !c.row.Event.Swept() || !yetToBegin(c.row) || actions.WrittenBy(c.row, c.card) != "" {
		return nil, nil
	}
	boards, err := c.v.boards(ctx, c.row.TenantID)
	if err != nil {
		return nil, rows.Lookup(err)
	}
	switch selected, err := c.m.WithBoards(boards).Selects(&c.row.Event, c.card); {
	case err != nil:
		return nil, rows.Permanent("evaluate trigger %s: %v", c.sub.Name(), err)
	case !selected:
		return endAs(trigger.OutcomeNoLongerMatches), nil
	}
	return nil, nil
}

// overlapWaitMax is the longest time after which a queued row looks at its card's earlier launch again.
const overlapWaitMax = time.Minute

// checkOverlap lets the row of a sweep with `overlap: queue` wait for the earlier launch of its card.
func (c *candidate) checkOverlap(ctx context.Context) (*Obstacle, error) {
	row := c.row
	queues := c.sub != nil && c.sub.Overlap == trigger.OverlapQueue
	if !queues || !row.Event.Swept() || !yetToBegin(row) {
		return nil, nil
	}
	q := trigger.EffectQuery{TenantID: row.TenantID, CardIDs: []string{row.CardID}, States: rows.Unfinished}
	for other, err := range rows.Each(ctx, c.v.Outbox, q.Select(trigger.ViewStatus)) {
		if err != nil {
			return nil, rows.Lookup(err)
		}
		if other.SubscriptionID == row.SubscriptionID && other.ID < row.ID && other.InProgress() {
			age := c.v.Board.Clock.Now().Sub(row.CreatedAt)
			obstacle := postpone(min(max(age/10, time.Second), overlapWaitMax))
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
func (c *candidate) checkDigest(ctx context.Context) (*Obstacle, error) {
	if c.foreseen || !isDigest(c.row) || !yetToBegin(c.row) {
		return nil, nil
	}
	switch list, err := c.v.digestCards(ctx, c.row, c.sub); {
	case err != nil || list.total > 0:
		return nil, err
	case list.left > 0:
		return endAs(trigger.OutcomeNoLongerMatches), nil
	}
	return endAs(trigger.OutcomeCardGone), nil
}

// digestList is a digest's listed cards and its total, without the listed cards that were deleted or have left.
type digestList struct {
	cards []*tracker.Card
	// left counts the listed cards that were finished, or no longer meet `if`.
	total, left int
}

// digestCards returns the cards of a digest as they are now.
func (v *Evaluator) digestCards(ctx context.Context, row *trigger.Effect, s *trigger.Subscription) (list digestList, _ error) {
	var found waiting.Digest
	if err := json.Unmarshal([]byte(row.Event.Payload), &found); err != nil {
		return list, rows.Permanent("read the cards of the digest: %v", err)
	}
	if found.Error != "" {
		return list, rows.Permanent("evaluate trigger %s: %s", s.Name(), found.Error)
	}
	cards, err := board.ReadCards(ctx, v.Board.Cards, row.TenantID, found.CardIDs)
	if err != nil {
		return list, rows.Lookup(err)
	}
	slices.SortFunc(cards, func(a, b *tracker.Card) int {
		return slices.Index(found.CardIDs, a.ID) - slices.Index(found.CardIDs, b.ID)
	})
	boards, err := v.boards(ctx, row.TenantID)
	if err != nil {
		return list, rows.Lookup(err)
	}
	m := v.matcher(s).WithBoards(boards)
	list.cards = slices.DeleteFunc(cards, func(card *tracker.Card) bool { return !m.MayHold(card) })
	list.left = len(cards) - len(list.cards)
	list.total = found.Total - (len(found.CardIDs) - len(list.cards))
	return list, nil
}

// digest returns the cards of a digest's launch as they are now; nil for any other launch.
func (v *Evaluator) digest(ctx context.Context, row *trigger.Effect, s *trigger.Subscription, b *trigger.Bot) (*trigger.LaunchDigest, error) {
	if !isDigest(row) {
		return nil, nil
	}
	list, err := v.digestCards(ctx, row, s)
	if err != nil {
		return nil, err
	}
	digest := &trigger.LaunchDigest{Cards: []trigger.DigestCard{}, Total: list.total}
	for _, card := range list.cards {
		title, err := v.digestTitle(ctx, row, s, b, card)
		if err != nil {
			return nil, rows.Lookup(fmt.Errorf("check the title of %s: %w", card.Name(), err))
		}
		digest.Cards = append(digest.Cards, trigger.DigestCard{
			Name: card.Name(), Title: title, URL: card.URL(v.pagesURL()), Due: card.Due, Assignees: new(append([]string{}, card.Assignees...)),
		})
	}
	return digest, nil
}

// digestTitle returns a card's title, or "" if it is an outsider's unapproved text that the bot must not get (W15,
// outsiders).
func (v *Evaluator) digestTitle(ctx context.Context, row *trigger.Effect, s *trigger.Subscription, b *trigger.Bot, card *tracker.Card) (string, error) {
	if s.Outsiders == trigger.OutsidersAllow || (s.Outsiders == "" && b.Kind == trigger.BotSlack) {
		return card.Title, nil
	}
	m := v.matcher(s)
	// A release of the digest's own row approves no title.
	check := v.screen().NewTextCheck(&trigger.Effect{TenantID: row.TenantID, Event: m.SweepEvent(&trigger.Sweep{At: row.Event.At}, card)}, m, card)
	if withheld, err := check.Withholds(ctx); withheld || err != nil {
		return "", err
	}
	return card.Title, nil
}
