package ops

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// RunParams say which subscription a person runs.
type RunParams struct {
	TenantID, SubscriptionID string
	// CardID is the card that the launch is about. A subscription that fires for cards needs one.
	CardID string
	Actor  tracker.Actor
	// ID identifies the request, and Asked is when it was first made. If it is sent again, it runs
	// once.
	ID    string
	Asked time.Time
}

// SubscriptionRun launches for a subscription, whatever its conditions say, and also if it is
// paused or disabled. It appends an event, and returns the id of the row that the tail will write.
// It returns a *trigger.RefusedError if the storm guard has paused the subscription: a bot could
// otherwise run it again and again.
func (dl *DeadLetters) SubscriptionRun(ctx context.Context, p RunParams) (effectID string, err error) {
	wrap := func(err error) error { return fmt.Errorf("run trigger %s: %w", p.SubscriptionID, err) }
	sub, err := dl.Store.Subscriptions().Get(ctx, p.TenantID, p.SubscriptionID)
	if err != nil {
		return "", wrap(err)
	}
	event := trigger.Event{
		TenantID: p.TenantID, Source: trigger.SourceCustom, Fires: sub.ID, BoardEvent: tracker.BoardEvent{
			EID:  string(trigger.SourceCustom) + ":" + string(trigger.KindSubscriptionRun) + ":" + p.ID,
			Kind: trigger.KindSubscriptionRun, At: dl.Clock.Now(), Actor: p.Actor, TraceParent: tracker.TraceParentOf(ctx),
		},
	}
	switch {
	case sub.PausedBy == trigger.StormGuard:
		return "", &trigger.RefusedError{Op: "run", ID: sub.Name(), Why: "the storm guard has paused it: resume it first"}
	case sub.Type() == ruletype.Digest:
		return "", tracker.Fieldf("card", "can't be chosen: a digest lists all matching cards")
	case p.CardID != "":
		card, err := dl.Board.CardGet(ctx, p.TenantID, p.CardID)
		if errors.Is(err, tracker.ErrNotFound) {
			return "", tracker.Fieldf("card", "card not found")
		}
		if err != nil {
			return "", wrap(err)
		}
		if sub.Feed && card.AppKey == "" {
			return "", tracker.Fieldf("card", "has no key, and a feed sends only keyed cards")
		}
		event.BoardID, event.CardID, event.Card, event.CardRev = card.BoardID, card.ID, card.Name(), card.Rev
		event.After = card.Snapshot()
		event.Before = event.After // nothing changed
	case sub.Sweeps() || match.Stored(sub).AboutCards():
		return "", tracker.Fieldf("card", "is required: the trigger fires for cards")
	}
	seqs, err := dl.Board.Relay.Append(ctx, p.TenantID, []trigger.Event{event}, p.Asked)
	if errors.Is(err, board.ErrStale) || errors.Is(err, trigger.ErrEventExists) {
		return "", &trigger.RefusedError{Op: "run", ID: sub.Name(), Why: "this request expired before it ran: send a new one"}
	}
	if err != nil {
		return "", wrap(err)
	}
	return trigger.EffectID(trigger.EventID(p.TenantID, seqs[event.EID]), sub.ID), nil
}
