// Package oldpaths says who needs the changed paths of the pull requests that nobody has pushed to. Those take several
// requests each, so polls read them only for a schedule over cards, and during a run for all cards.
package oldpaths

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

const (
	// waitMax is when a run for all cards continues without the paths that are still unread.
	waitMax = 24 * time.Hour
	// pageSize is how many cards are read at once with their paths.
	pageSize = 100
)

// WantedBy reports whether polls have to read the old paths for a trigger.
func WantedBy(s *trigger.Subscription) bool {
	sweeps := s.Sweeps() || s.Schedule.Sweep.Active()
	return sweeps && s.ReadsFiles()
}

// OnDemand reports whether only a run for all cards makes polls read the old paths for a trigger.
func OnDemand(s *trigger.Subscription) bool { return !s.Sweeps() && s.ReadsFiles() }

// Awaited visits the pull requests for whose paths a run for all cards waits, until visit returns false. The run was
// requested at a time. The matcher needs WithBoards.
func Awaited(ctx context.Context, store trigger.Store, m *match.Matcher, requested time.Time, visit func(*tracker.Card) bool) error {
	s := m.Subscription()
	if !OnDemand(s) || store.Now().Sub(requested) >= waitMax {
		return nil
	}
	hooks, err := pendingHooks(ctx, store, s.TenantID, requested)
	if err != nil || len(hooks) == 0 {
		return err
	}
	params := tracker.CardListParams{TenantID: s.TenantID, BoardID: s.On.BoardID, Limit: pageSize}
	for {
		page, err := store.CardList(ctx, params)
		if err != nil {
			return err
		}
		pulls, err := wholePulls(ctx, store, m, page.Cards)
		if err != nil {
			return err
		}
		for _, card := range pulls {
			if isAwaited(hooks, card) && !visit(card) {
				return nil
			}
		}
		if params.After = page.Next; params.After == nil {
			return nil
		}
	}
}

// wholePulls reads those of some listed cards that are pull requests and may match. A list has no paths.
func wholePulls(ctx context.Context, store trigger.Store, m *match.Matcher, listed []tracker.Card) ([]*tracker.Card, error) {
	var ids []string
	for i := range listed {
		if card := &listed[i]; card.External.IsPullRequest() && m.MayHold(card) {
			ids = append(ids, card.ID)
		}
	}
	if len(ids) == 0 {
		return nil, nil
	}
	return store.CardsGet(ctx, m.Subscription().TenantID, ids)
}

func isAwaited(hooks []*trigger.Hook, card *tracker.Card) bool {
	polls := func(h *trigger.Hook) bool { return h.BoardID == card.BoardID && h.Serves(card.External) }
	return card.Files == nil && !card.OwnPull.Ended && slices.ContainsFunc(hooks, polls)
}

// pendingHooks returns the connections that can read paths, and have not tried all old ones since a time.
func pendingHooks(ctx context.Context, store trigger.Store, tenantID string, since time.Time) (pending []*trigger.Hook, _ error) {
	hooks, err := store.Hooks().List(ctx, tenantID)
	if err != nil {
		return nil, err
	}
	for i := range hooks {
		hook := &hooks[i]
		if !hook.HasToken() || !hook.PullRequests {
			continue
		}
		state, err := trigger.HookStateOf(ctx, store, tenantID, trigger.HookFollowID(hook.ID))
		if err != nil {
			return nil, err
		}
		if state.Follow == nil || state.Follow.PathsAt.Before(since) {
			pending = append(pending, hook)
		}
	}
	return pending, nil
}
