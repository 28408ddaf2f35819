package engine

import (
	"context"

	"github.com/triggerd/triggerd/internal/engine/outsiders"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

func (v *Evaluator) screen() outsiders.Screen {
	trust := v.root().Trust
	if trust != nil && v.lender != nil {
		trust = lendingTrust{trust, v.lender}
	}
	return outsiders.Screen{Board: v.Board, Outbox: v.Store, Bots: v.Config.Bots(), Trust: trust}
}

// lendingTrust lets others use the attempt's slot while a tracker is slow to look up an account (W9, fair shares).
type lendingTrust struct {
	next   trigger.TrustChecker
	lender *lender
}

// Trust implements trigger.TrustChecker.
func (l lendingTrust) Trust(ctx context.Context, tenantID string, account tracker.Account) (tracker.Trust, error) {
	defer l.lender.pool.LendUntimed(l.lender.lane, 0, l.lender.onWait)()
	return l.next.Trust(ctx, tenantID, account)
}

func (c *candidate) outsiderFate(ctx context.Context, text *outsiders.TextCheck) (trigger.Fate, error) {
	return c.v.screen().Fate(ctx, c.Candidate, text)
}

// checkTrust ends a row whose `when` fails once actor.trusted is known.
func (c *candidate) checkTrust(ctx context.Context) (*rows.Obstacle, error) {
	if err := c.v.screen().ResolveTrust(ctx, c.Row, c.Sub); err != nil {
		return nil, err
	}
	if c.Sub == nil || !rows.TrustDecides(c.Sub, &c.Row.Event) || c.Matcher.Undecided(&c.Row.Event) {
		return nil, nil
	}
	return c.checkConditions(ctx)
}

// checkOutsiders also ends a released row if a later one took its place during the hold (W15, outsiders).
func (c *candidate) checkOutsiders(ctx context.Context) (*rows.Obstacle, error) {
	var text *outsiders.TextCheck
	if c.Card != nil {
		text = c.v.screen().NewTextCheck(c.Row, c.Matcher, c.Card)
	}
	fate, err := c.outsiderFate(ctx, text)
	if err != nil {
		return nil, rows.Lookup(err)
	}
	if fate.State == trigger.StatePending {
		c.acceptedText = text
	}
	switch replaced, err := c.v.screen().ReplacedWhileHeld(ctx, c.Row); {
	case err != nil:
		return nil, rows.Lookup(err)
	case replaced:
		return rows.EndAs(trigger.OutcomeLaunchedSince), nil
	}
	return rows.UnlessPending(fate), nil
}

// Outsiders says whether a launch for an event would be held or ignored because of an outsider; "" if neither. A
// digest is never held.
func (k *Checker) Outsiders(ctx context.Context, m *match.Matcher, e *trigger.Event, card *tracker.Card) (trigger.Outsiders, error) {
	row := rows.New(m.Subscription(), e, k.v.Board.Clock)
	c := &candidate{v: k.v, Candidate: rows.Candidate{Row: &row, Sub: m.Subscription(), Matcher: m, Card: card, Foreseen: true}}
	if obstacle, err := c.checkBot(ctx); obstacle != nil || err != nil || c.Sub.Type() == ruletype.Digest {
		return "", err
	}
	switch fate, err := c.outsiderFate(ctx, k.v.screen().NewTextCheck(&row, m, card)); {
	case err != nil || fate.State == trigger.StatePending:
		return "", err
	case fate.State == trigger.StateHeld:
		return trigger.OutsidersHold, nil
	}
	return trigger.OutsidersIgnore, nil
}

// ForeseeTextHold returns the reason for which a card's text would hold a launch for the event; "" if it would
// not. It writes nothing, and goes by the trust that the tracker has reported.
func ForeseeTextHold(ctx context.Context, store trigger.Store, m *match.Matcher, bot trigger.BotKind, e *trigger.Event, card *tracker.Card) (trigger.Reason, error) {
	if m.Subscription().Do != nil {
		return "", nil
	}
	row := &trigger.Effect{TenantID: card.TenantID, CardID: card.ID, CardRev: e.CardRev, Event: *e}
	return NewChecker(store).v.screen().NewTextCheck(row, m, card).Hold(ctx, &trigger.Bot{BotSpec: trigger.BotSpec{Kind: bot}})
}
