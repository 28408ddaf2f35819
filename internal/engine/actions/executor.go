// Package actions executes the rows that write to a card: those of `do` and `then`, and promotions.
//
// The engine runs Checks among its own, and then calls Executor.Apply. Executor.Then and
// Executor.Promote are the other entries. The files follow the guarantees:
//
//   - action.go plans an edit or a new card, newissue.go a new issue, and promote.go a promotion.
//   - once.go makes each write (A1, exactly once).
//   - then.go, siblings.go, opposed.go, queue.go and overtaken.go order the actions of a card (A2, in order).
//   - later.go, expired.go, laterclose.go and boards.go keep what people have decided since (A3, people win).
//   - state.go and guard.go test the conditions within the write (A4, while the state holds).
//   - declared.go skips the columns, people and labels that an application has not declared.
//   - duplicates.go finds an existing card (E8, one card for a link).
//   - closing.go, confirmissue.go and answers.go have the checks before a close or a lock (W33, a mishap closes nothing).
package actions

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/engine/closing"
	"github.com/triggerd/triggerd/internal/engine/outsiders"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Executor makes attempts at the rows of actions and promotions. It has no state of its own.
type Executor struct {
	Board     *board.Board
	Outbox    trigger.EffectOutbox
	Config    Config
	Screen    outsiders.Screen
	Evaluator Evaluator

	// Store is read without a cache.
	Store trigger.Store
	// Outward opens issues, and Issues reads them. Either is nil if the replica can't do that.
	Outward trigger.Outward
	Issues  IssueReader
	// Heads has the position of the tail. It is nil in a preview, whose events no tail matches.
	Heads trigger.Heads
	// Queues is the replica's cache, or nil.
	Queues *Queues
}

// Config is the configuration as the rows of a claim share it.
type Config interface {
	Subscriptions() trigger.Table[trigger.Subscription]
	Boards() trigger.Table[tracker.Board]
}

// Evaluator is what actions share with launches. The engine implements it.
type Evaluator interface {
	// Matcher returns the compiled subscription.
	Matcher(sub *trigger.Subscription) *match.Matcher
	// Conditions is Matcher for evaluating `when`, which may need the boards of the row's event and of its card.
	Conditions(ctx context.Context, sub *trigger.Subscription, row *trigger.Effect, card *tracker.Card) (*match.Matcher, error)
	// EventFor returns a copy of the row's event for the subscription's expressions. card may be nil.
	EventFor(row *trigger.Effect, sub *trigger.Subscription, card *tracker.Card) *trigger.Event
	// Recheck repeats the checks of whether the candidate's card meets its trigger's conditions.
	Recheck(ctx context.Context, c rows.Candidate) (*rows.Obstacle, error)
	// MayHaveTrigger reports whether a trigger of sub's tenant may pass the test. It reads nothing, and reports true
	// in doubt.
	MayHaveTrigger(sub *trigger.Subscription, test func(*trigger.Subscription) bool) bool
	// StatusScopes returns the tenant's scopes without a read; nil if they are unknown.
	StatusScopes(tenantID string) *editplan.StatusScopes
	// LendSlot lets others use the attempt's slot while a tracker is slow (W9, fair shares). Call done after the read.
	LendSlot() (done func())
}

// IssueReader asks the tracker of a card, and stores the response on the card.
type IssueReader interface {
	ReadRestOfEdit(ctx context.Context, card *tracker.Card) error
	// ReadHistory fails unless it has applied the issue and its new comments.
	ReadHistory(ctx context.Context, q closing.Query) (*closing.History, error)
}

// Result is the result of an attempt. Outcome, Err and Again are those of engine.Evaluation.
type Result struct {
	Outcome trigger.Outcome
	Err     error
	Again   time.Duration
	// Postponed, if set, hands the row back.
	Postponed *rows.Obstacle
	// Lane, if set, is the lane into which the row is handed back.
	Lane string
	// Declined says that the row ends without its edit. The caller must first stop an earlier attempt's write, which
	// may still be in flight.
	Declined bool
}
