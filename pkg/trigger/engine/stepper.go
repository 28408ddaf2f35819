package engine

import (
	"context"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Stepper runs single steps of an engine, for a simulation on a private store. It calls no bot and no tracker.
type Stepper struct {
	tail    *Tail
	v       *Evaluator
	targets matchTargets
}

// NewStepper returns a stepper for the enabled subscriptions of one tenant, which it compiles through matchers.
func NewStepper(store trigger.Store, subs []*trigger.Subscription, matchers *Matchers, config trigger.MatchConfig, boards map[string]*tracker.Board) *Stepper {
	e := New(Params{Store: store, Logger: zerolog.Nop()})
	e.Board.SkipsRelay = true
	e.Tail.Worker = nil // so no row is screened early
	e.Tail.runMeter = nil
	e.Tail.waits.Meter = nil
	e.senders.Further = nil // a plan takes PostgreSQL's changes for applied
	rows.ShareMatchers(&e.Worker.Evaluator.matchers, matchers)
	active := make(map[string]*activeSubscription, len(subs))
	for _, s := range subs {
		active[s.ID] = &activeSubscription{Matcher: matchers.Of(s).WithBoards(boards)}
	}
	set := compile(active)
	if len(subs) > 0 { // the cache spares the evaluator its search for opposing actions
		e.Tail.cache.tenants.Put(subs[0].TenantID, set, tenantsMax)
	}
	return &Stepper{e.Tail, e.Worker.Evaluator, matchTargets{MatchConfig: config, subs: set}}
}

// Match does what the tail does with some events, without the storm guard. hasRows says which subscriptions need a review.
func (s *Stepper) Match(ctx context.Context, tenantID string, events []trigger.Event, hasRows func(subscriptionID string) bool) error {
	batch := matchedBatch{subs: s.targets.subs.subs, reviewed: make(map[string]*activeSubscription), targets: s.targets}
	for i := range events {
		s.tail.addRows(&batch, &events[i], s.targets)
	}
	if err := s.tail.restartTimers(ctx, events, &batch); err != nil {
		return err
	}
	if _, _, err := s.tail.insert(ctx, tenantID, batch.rows, nil); err != nil {
		return err
	}
	for id, m := range s.targets.subs.reviewed {
		if hasRows(id) {
			batch.reviewed[id] = m
		}
	}
	return s.tail.review(ctx, &tailBatch{head: &trigger.Head{TenantID: tenantID}, events: events, matchedBatch: batch})
}

// Decide does what the announcer does with waiting rows.
func (s *Stepper) Decide(ctx context.Context, due []trigger.Effect) error {
	return s.tail.waits.Decide(ctx, due)
}

// Attempt is Evaluator.Evaluate. A launch or a promotion only passes its checks, records its approval, and consumes
// its labels.
func (s *Stepper) Attempt(ctx context.Context, row *trigger.Effect, m *match.Matcher) Evaluation {
	if !row.Job().ForBot() {
		return s.v.Evaluate(ctx, row)
	}
	c := &candidate{v: s.v, Candidate: rows.Candidate{Row: row, Sub: m.Subscription(), Matcher: m}}
	obstacle, err := c.firstObstacle(ctx)
	if err := c.recordApproval(ctx); err != nil {
		return Evaluation{Err: err}
	}
	if obstacle != nil {
		return s.v.applyObstacle(ctx, c, obstacle)
	}
	if err == nil && len(WantedLabels(row)) > 0 {
		_, err = s.v.Board.EditFrom(ctx, c.Card, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			return card, consumeFrom(card, row, c.Bot), nil
		})
	}
	return Evaluation{Outcome: trigger.OutcomeLaunched, Err: err}
}
