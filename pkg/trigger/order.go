package trigger

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Order says which launches of a subscription are sent in the order of the log (W18, order).
type Order string

const (
	// OrderCard orders the launches of each card. Launches without a card share one order.
	OrderCard Order = "card"
	// OrderTrigger orders all launches of the subscription.
	OrderTrigger Order = "trigger"
)

// QueueIndex finds the rows of a line of ordered launches.
type QueueIndex interface {
	// EffectsInLine returns the first limit rows, by id, that have the order key and are InLine. They
	// have at least what EffectUpdateMany compares, their lane and their reason. It is one read, whose
	// cost does not depend on the number of other rows. A line is faster if its rows also have all of
	// Kind, SubscriptionID, BotID, CardID, Slot and Bulk.
	EffectsInLine(ctx context.Context, tenantID, orderKey string, limit int) ([]Effect, error)
}

// LineReader reads the lines of a batch of ordered launches together.
type LineReader interface {
	// EffectsInLines is EffectsInLine for several distinct order keys, by key. Short lines share one read.
	EffectsInLines(ctx context.Context, tenantID string, orderKeys []string, limit int) (map[string][]Effect, error)
}

// OrderKey returns what the rows share that are ordered with a row for the card; "" without an Order.
func (s *Subscription) OrderKey(cardID string) string {
	switch s.Order {
	case OrderCard:
		return s.ID + "/" + cardID
	case OrderTrigger:
		return s.ID
	}
	return ""
}

// linkOrderPrefix begins the order keys of links. No subscription's id has a colon.
const linkOrderPrefix = "link:"

// LinkOrderKey returns the order key of the rows that create a card with a link, and of the events that
// wait for that card (E8, one card for a link).
func LinkOrderKey(link string) string { return linkOrderPrefix + tracker.LinkKey(link) }

// CreatesAwaitedCard reports whether the row is an action in the line of a link. Later events wait for
// it, but it has no turn to wait for.
func (e *Effect) CreatesAwaitedCard() bool {
	return e.Job() != JobEvent && strings.HasPrefix(e.OrderKey, linkOrderPrefix)
}

// LineStates lists the states of rows that may be InLine.
func LineStates() []State {
	return []State{StatePending, StateClaimed, StateReconcile, StateHeld, StateWaiting}
}

// OutOfLineReasons lists the reasons of rows that hold up no later one. They wait for a person, or
// for a blocker, whose own launch may be a later one.
func OutOfLineReasons() []Reason { return waitcause.OutOfLine[Reason]() }

// InLine reports whether later rows with the same OrderKey wait for the row.
func (e *Effect) InLine() bool {
	return e.OrderKey != "" && slices.Contains(LineStates(), e.State) && !waitcause.Of(e.Reason).LeavesLine
}

// Ordered reports whether the row may be sent only as the first in its line. It need not be if its
// subscription has lost its order, or a person has released it from a wait since its last retry or rerun.
// s is nil for an event that awaits its card, and if it was deleted.
func (e *Effect) Ordered(s *Subscription) bool {
	released := false
	for _, h := range e.History {
		switch {
		case h.Action == ActionRelease && h.From == StateWaiting:
			released = true
		case h.Action == ActionReplay && h.From != StatePending, h.Action == ActionRerun:
			released = false
		}
	}
	alwaysOrdered := e.Job() == JobEvent || (e.Job().ForBot() && IsProblemEvent(e.Event.Kind))
	hasOrder := e.LaunchAnyway // a released row keeps the order of its deleted subscription
	if s != nil {
		hasOrder = s.Order != ""
	}
	return e.OrderKey != "" && (alwaysOrdered || hasOrder) && !released
}

// ClaimWaiting returns the step that releases a row that AwaitsTurn and claims it, in one write.
func (p *ClaimParams) ClaimWaiting() Step {
	step := WaitResult{Fate: Fate{State: StatePending}}.Step(p.Now)
	claim := p.Claim()
	maps.Copy(step.Set, claim.Set)
	step.Attempts = claim.Attempts
	return step
}
