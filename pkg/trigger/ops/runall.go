package ops

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/engine/oldpaths"
	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// RanAll is the result of RunAll.
type RanAll struct {
	// Cards is how many cards matched at the time of the request, or may match once their paths are read.
	Cards int
	// EffectID is the id of a digest's row. It is empty for other subscriptions, and if no card matched.
	EffectID string
}

// RunAll applies a subscription to all cards that meet its conditions now. It stores a sweep, which the scheduler
// carries out. Unlike SubscriptionRun, it approves no text and overrides no hold. It returns a
// *trigger.RefusedError if the subscription can't be run in this way, or while an earlier sweep is active.
func RunAll(ctx context.Context, store trigger.Store, relay *board.Relay, p RunParams) (RanAll, error) {
	for range retry.Attempts(ctx) {
		sub, err := store.Subscriptions().Get(ctx, p.TenantID, p.SubscriptionID)
		if err != nil {
			return RanAll{}, fmt.Errorf("run trigger %s: %w", p.SubscriptionID, err)
		}
		m, err := runnableForAll(sub)
		if err != nil {
			return RanAll{}, err
		}
		sweep := sub.ManualSweep(p.ID, p.Actor, store.Now())
		if sub.Type() == ruletype.Digest {
			return runDigest(ctx, store, relay, m, &sweep, p.Asked)
		}
		repeated := sub.Schedule.Sweep.ID == sweep.ID
		// The new sweep takes over the cards of one that only awaits their changes.
		if sub.Schedule.Sweep.Active() && !sub.Schedule.Sweep.Reached().Done && !repeated {
			return RanAll{}, refuseSecondRun(sub)
		}
		found, err := countMatching(ctx, store, m, &sweep)
		if err == nil {
			err = found.addAwaited(ctx, store, m, 0)
		}
		if err != nil {
			return RanAll{}, err
		}
		if repeated || found.Total+found.Errors == 0 {
			return RanAll{Cards: found.Total}, nil
		}
		sub.Schedule.Sweep = sweep
		sub.Edited(store.Now())
		if err := store.Subscriptions().Save(ctx, sub); !errors.Is(err, tracker.ErrConflict) {
			return RanAll{Cards: found.Total}, err
		}
	}
	return RanAll{}, fmt.Errorf("run trigger %s: %w", p.SubscriptionID, tracker.ErrConflict)
}

func refuseSecondRun(sub *trigger.Subscription) error {
	if oldpaths.OnDemand(sub) {
		return refuseRun(sub, "it is still being applied to its cards, after polls have read their changed paths: wait, or disable it to cancel that")
	}
	return refuseRun(sub, "it is still being applied to its cards: retry in a few seconds")
}

// addAwaited adds the pull requests whose paths a run for all cards would read first. They may not match.
func (out *Matching) addAwaited(ctx context.Context, store trigger.Store, m *match.Matcher, listMax int) error {
	if !oldpaths.OnDemand(m.Subscription()) {
		return nil
	}
	boards, err := readBoards(ctx, store, m.Subscription().TenantID)
	if err != nil {
		return err
	}
	return oldpaths.Awaited(ctx, store, m.WithBoards(boards), store.Now(), func(card *tracker.Card) bool {
		out.Total++
		if len(out.Cards) < listMax {
			out.Cards = append(out.Cards, MatchingCard{ID: card.ID, Name: card.Name(), Title: card.Title, DueAt: out.At, Undecided: true})
		}
		return true
	})
}

func runDigest(ctx context.Context, store trigger.Store, relay *board.Relay, m *match.Matcher, sweep *trigger.Sweep, asked time.Time) (RanAll, error) {
	event, total, err := engine.DigestEvent(ctx, store, m, sweep)
	if err != nil || total == 0 {
		return RanAll{}, err
	}
	seq, _, err := relay.AppendNew(ctx, event, asked)
	if errors.Is(err, board.ErrStale) {
		return RanAll{}, refuseRun(m.Subscription(), "this request expired before it ran: send a new one")
	}
	return RanAll{Cards: total, EffectID: trigger.EffectID(trigger.EventID(event.TenantID, seq), event.Fires)}, err
}

// runnableForAll compiles a subscription, or says why it can't be applied to all cards.
func runnableForAll(sub *trigger.Subscription) (*match.Matcher, error) {
	if err := trigger.CheckFeatures("it", sub.Requires); err != nil {
		return nil, refuseRun(sub, err.Error())
	}
	m := match.Stored(sub)
	switch field := m.EventField(); {
	case sub.Type() == ruletype.Schedule:
		return nil, refuseRun(sub, "its schedule has no board, and so no cards: run it once instead")
	case field != "" && sub.ByMember:
		return nil, refuseRun(sub, "it needs the details of a change, so it can't be applied to all cards: run it for one card")
	case field != "":
		return nil, refuseRun(sub, field+" needs the details of an event, so it can't be applied to all cards: run it for one card")
	case sub.Disabled:
		return nil, refuseRun(sub, "it is disabled: enable it first")
	case sub.PausedBy == trigger.StormGuard:
		return nil, refuseRun(sub, "the storm guard has paused it: resume it first")
	}
	return m, nil
}

func refuseRun(sub *trigger.Subscription, why string) error {
	return &trigger.RefusedError{Op: "run", ID: sub.Name(), Why: why}
}
