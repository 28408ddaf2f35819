// Package handover decides about the unsent work of the triggers that a policy's file has dropped, so that a rename
// loses no event and does not act twice (A6, policies).
//
// The caller pauses the dropped triggers, and saves the listed ones. It then calls Collect, disables the dropped
// triggers, and calls Settle. Both can be repeated after a crash, and run beside the engine or without it.
package handover

import (
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"

	"github.com/triggerd/triggerd/internal/app/outboxwait"
	"github.com/triggerd/triggerd/internal/store/rowscan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// pageSize is how many events or rows are read at once.
const pageSize = 200

// Handover has the triggers of one policy in one tenant.
type Handover struct {
	store    trigger.Store
	tenantID string
	// listed has the names of the triggers in the file.
	listed map[string]bool
	// leaving are those of all that an apply has begun to drop. After an interrupted one, the file may list them again.
	all, leaving []*trigger.Subscription
	boards       map[string]*tracker.Board
	hooks        []trigger.Hook
	matchers     map[*trigger.Subscription]*match.Matcher
	waited       *outboxwait.Reader
	// rehearsed takes the place of the log during Rehearse. Its keys are eids.
	rehearsed map[string]trigger.Event
}

// Read reads a policy's triggers. listed has the names of those in its file.
func Read(ctx context.Context, store trigger.Store, tenantID, policy string, listed map[string]bool) (*Handover, error) {
	subs, subsErr := store.Subscriptions().List(ctx, tenantID)
	boards, boardsErr := store.Boards().List(ctx, tenantID)
	hooks, hooksErr := store.Hooks().List(ctx, tenantID)
	if err := errors.Join(subsErr, boardsErr, hooksErr); err != nil {
		return nil, err
	}
	h := &Handover{store: store, tenantID: tenantID, listed: listed, hooks: hooks, boards: make(map[string]*tracker.Board)}
	h.waited = new(outboxwait.Reader)
	h.matchers = make(map[*trigger.Subscription]*match.Matcher)
	for i := range boards {
		h.boards[boards[i].ID] = &boards[i]
	}
	for i := range subs {
		s := &subs[i]
		if s.Policy != policy {
			continue
		}
		h.all = append(h.all, s)
		if !s.DroppingSince.IsZero() {
			h.leaving = append(h.leaving, s)
		}
	}
	return h, nil
}

// successors returns the triggers that stand for a leaving one under another name. They were saved since it began to
// leave, and do the same. Failing that, they have its conditions, and an action that no leaving trigger has.
func (h *Handover) successors(old *trigger.Subscription) []*match.Matcher {
	var byWork, byConditions []*match.Matcher
	for _, s := range h.all {
		if s == old || s.ChangedAt.Before(old.DroppingSince) || s.Timed() || s.Type().Scheduled() {
			continue
		}
		succeeds := func(other *trigger.Subscription) bool { return other != s && sameWork(other, s) }
		bothAct := old.Do != nil && s.Do != nil
		switch {
		case sameWork(old, s):
			byWork = append(byWork, h.matcher(s))
		case bothAct && sameConditions(old, s) && !slices.ContainsFunc(h.leaving, succeeds):
			byConditions = append(byConditions, h.matcher(s))
		}
	}
	if len(byWork) > 0 {
		return byWork
	}
	return byConditions
}

// MayReplace reports whether a new trigger may be a dropped one under another name.
func MayReplace(old, next *trigger.Subscription) bool {
	bothAct := old.Do != nil && next.Do != nil
	return sameWork(old, next) || (bothAct && sameConditions(old, next))
}

func sameWork(a, b *trigger.Subscription) bool {
	if a.Feed || b.Feed { // a tenant has one feed, whatever its bot
		return a.Feed == b.Feed
	}
	sameLaunch := a.BotID == b.BotID && a.Launches() == b.Launches() && maps.Equal(a.Args, b.Args)
	return sameLaunch && reflect.DeepEqual(a.Do, b.Do)
}

func sameConditions(a, b *trigger.Subscription) bool {
	return trigger.SameConditions(&a.SubscriptionSpec, &b.SubscriptionSpec)
}

func (h *Handover) matcher(s *trigger.Subscription) *match.Matcher {
	if h.matchers[s] == nil {
		h.matchers[s] = match.Stored(s).WithBoards(h.boards)
	}
	return h.matchers[s]
}

func isPaused(row *trigger.Effect) bool {
	return row.State == trigger.StateHeld && slices.Contains(trigger.PauseReasons(), row.Reason)
}

// eachPage visits a trigger's launches and `do` actions, one state after the other.
func eachPage(ctx context.Context, store trigger.Store, s *trigger.Subscription, states []trigger.State, visit func([]trigger.Effect) error) error {
	isOther := func(row trigger.Effect) bool { return !row.Job().ForBot() && row.Job() != trigger.JobDo }
	for _, state := range states {
		q := trigger.EffectQuery{TenantID: s.TenantID, EffectFilter: trigger.EffectFilter{State: state, SubscriptionID: s.ID}}
		err := readPages(ctx, store, q, func(rows []trigger.Effect) error { return visit(slices.DeleteFunc(rows, isOther)) })
		if err != nil {
			return err
		}
	}
	return nil
}

func readPages(ctx context.Context, store trigger.Store, q trigger.EffectQuery, visit func([]trigger.Effect) error) error {
	q.Limit = pageSize
	for rows, err := range rowscan.Pages(ctx, store, q, nil) {
		if err != nil {
			return err
		}
		if err := visit(rows); err != nil {
			return err
		}
	}
	return nil
}
