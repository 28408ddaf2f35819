package engine

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/outsiders"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Obstacle is a Checker's report of why a row does not launch now.
type Obstacle struct {
	// Fate is the row's next state. If that is pending, the row is checked again after Wait.
	trigger.Fate
	Wait time.Duration
	// Rival is the row that has priority for a one-shot label, if the row waits for that.
	Rival *trigger.Effect
	// Behind is the card's other launch of the bot, if a round or a sweep waits for that.
	Behind *trigger.Effect
	// Postponed is the cause that a worker would store on the row, if any.
	Postponed *trigger.Postponement
}

func reportObstacle(row *trigger.Effect, o *rows.Obstacle) *Obstacle {
	if o == nil {
		return nil
	}
	return &Obstacle{Fate: o.Fate, Wait: o.Wait(), Rival: o.Rival, Behind: o.Behind, Postponed: o.Postponement(row)}
}

// Checker runs the worker's checks for a preview or an explanation. It writes nothing, and uses the trust
// that trackers have reported. It caches triggers and bots, so use one for a single request of one tenant.
type Checker struct {
	v *Evaluator
}

// NewChecker returns a checker that reads from the store.
func NewChecker(store trigger.Store) *Checker {
	cards := &Board{Cards: store, Log: store, Clock: store}
	return &Checker{&Evaluator{Board: cards, Store: store, Config: newClaimView(store, cards, nil)}}
}

// Pending predicts whether a worker would let a pending row wait for another row. It returns nil if not.
func (k *Checker) Pending(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription) (*Obstacle, error) {
	c := &candidate{v: k.v, Candidate: rows.Candidate{Row: row, Sub: sub}}
	for _, check := range []func(context.Context) (*rows.Obstacle, error){c.checkOverlap, c.checkRounds, c.checkRank, c.predictResults} {
		if obstacle, err := check(ctx); obstacle != nil || err != nil {
			return reportObstacle(row, obstacle), err
		}
	}
	return nil, nil
}

// ForeseeParams are the parameters of Checker.Foresee. All but EventRows are required.
type ForeseeParams struct {
	// Row is from NewRow, for an event that is not stored. Card is the card before that event.
	Row          *trigger.Effect
	Card         *tracker.Card
	Subscription *trigger.Subscription
	Matcher      *match.Matcher
	// EventRows are the event's other rows that would have to wait.
	EventRows []trigger.Effect
	// Claimable reports whether a worker could claim the row in its current lane.
	Claimable func(*trigger.Effect) bool
}

// Foresee gives a new row the lane and state that the tail and the worker would. If the row stays pending
// because of a check, it returns the obstacle.
func (k *Checker) Foresee(ctx context.Context, p ForeseeParams) (*Obstacle, error) {
	row := p.Row
	c := &candidate{v: k.v, eventRows: p.EventRows, Candidate: rows.Candidate{Row: row, Sub: p.Subscription, Matcher: p.Matcher, Card: p.Card, Foreseen: true}}
	outsiders.ScreenEarly(row, c.Sub, c.Matcher, func(botID string) *trigger.Bot {
		bot, _ := k.v.Config.Bots().Get(ctx, row.TenantID, botID) // checkBot reports an error
		return bot
	})
	rows.JoinLine(row)
	row.Repository = c.repository()
	enter := func(fate trigger.Fate) {
		row.State = fate.State
		row.Reason = fate.Reason
		row.Outcome = fate.Outcome
	}
	if i := slices.IndexFunc(checks, func(check check) bool { return check.initialWait == row.Reason }); i >= 0 && row.State == trigger.StateWaiting {
		if obstacle, err := checks[i].run(c, ctx); obstacle != nil || err != nil {
			if obstacle != nil {
				enter(obstacle.Fate)
			}
			return nil, err
		}
		enter(row.Fate(c.Sub))
	}
	for row.State == trigger.StatePending && p.Claimable(row) {
		obstacle, err := c.firstObstacle(ctx)
		if obstacle == nil {
			return nil, err
		}
		enter(obstacle.Fate)
		if obstacle.Screened {
			row.Lane = trigger.LaneBot(c.Bot.ID)
		} else if row.State == trigger.StatePending {
			return reportObstacle(row, obstacle), nil
		}
	}
	return nil, nil
}
