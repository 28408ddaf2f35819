package engine

import (
	"context"
	"errors"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/waiting"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file has what only the launches of offered actions need. An offered action is a bot with for_members.

// mayOvertakeResults reports whether the row is a keyed card's launch that has had no attempt. A lost lease is no
// attempt, because the replica may have crashed before its checks.
func (c *candidate) mayOvertakeResults() bool {
	row := c.Row
	attempted := row.Rendered != "" || row.ConsumeMarked || row.Generation > 0
	hasCard := row.Event.OfKeyedCard() && row.Event.Kind != tracker.KindDeleted
	return hasCard && row.Job() == trigger.JobLaunch && !attempted
}

// checkResults postpones an offered action while results of its card are on their way to the application (W39, the feed).
func (c *candidate) checkResults(ctx context.Context) (*rows.Obstacle, error) {
	offered := c.Bot != nil && c.Bot.ForMembers
	if !offered || !c.mayOvertakeResults() {
		return nil, nil
	}
	results := waiting.Results{Store: c.v.Store, Subscriptions: c.v.Config.Subscriptions(), Launch: c.Row, Now: c.v.Board.Clock.Now()}
	check := results.Check
	if c.Foreseen {
		check = results.Foresee
	}
	obstacle, err := check(ctx)
	return obstacle, rows.Lookup(err)
}

// predictResults is checkResults for a view, which has read neither the bot nor the row's request body.
func (c *candidate) predictResults(ctx context.Context) (_ *rows.Obstacle, err error) {
	if !c.mayOvertakeResults() || len(c.Row.Errors) > 0 {
		return nil, nil
	}
	c.Bot, err = c.v.Config.Bots().Get(ctx, c.Row.TenantID, c.Row.BotID)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return c.checkResults(ctx)
}

// awaitsResults reports whether checkResults has postponed a settle's row.
func awaitsResults(s *trigger.Settle) bool {
	return s.Postponed != nil && s.Postponed.Cause == string(waitcause.CardResults)
}

// wakeOffered wakes the offered actions that have waited for a launch of the feed.
func (w *EffectWorker) wakeOffered(ctx context.Context, row *trigger.Effect, s *trigger.Settle) {
	if !row.Feed || !s.To.Over() {
		return
	}
	freed, err := waiting.FreedByFeed(ctx, w.Evaluator.Store, row, w.Clock.Now())
	if err != nil {
		w.Logger.Warn().Err(err).Str("tenant", row.TenantID).Str("effect", row.ID).Msg("worker: effects that waited for this one could not be woken; will retry")
	}
	for _, launch := range freed {
		w.waker().Follower(ctx, row, func(context.Context) (*trigger.Effect, error) { return launch, nil })
	}
}

// assignBlame records whether an offered action has failed for the member's input (W30, alerts). Each later settle of
// the row decides that again.
func assignBlame(row *trigger.Effect, ev *Evaluation, s *trigger.Settle) {
	if !row.Members.IsShared() {
		return
	}
	use := trigger.MemberShared
	failure, failed := errors.AsType[*trigger.LaunchError](ev.Err)
	if failed && failure.MemberMessage != "" && s.To == trigger.StateFailed && s.Error != nil {
		use = trigger.MemberBlamed
		s.Error.MemberMessage = tracker.Clip(failure.MemberMessage, memberMessageMaxBytes)
	}
	if use != row.Members {
		s.Members = use
	}
}

// memberMessageMaxBytes bounds the text of a Launcher that doesn't.
const memberMessageMaxBytes = 256
