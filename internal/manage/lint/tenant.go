// Package lint warns of triggers that are valid, but can't work or probably don't do what their author means.
package lint

import (
	"cmp"
	"maps"
	"slices"

	"github.com/triggerd/triggerd/internal/rule/chain"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/internal/rule/listed"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Tenant is the configuration beside which a trigger is saved.
type Tenant struct {
	Boards map[string]*tracker.Board // by name
	Bots   map[string]*trigger.Bot   // by name
	// Triggers returns the triggers, sorted by name.
	Triggers func() []*trigger.Subscription
	// Hooks returns the connections by name. known is false if they can't be read.
	Hooks func() (hooks map[string]*trigger.Hook, known bool)
	// HookState reads a state of one of the connections.
	HookState func(id string) (*trigger.HookState, error)
	// Chains is shared by all triggers of a request.
	Chains *chain.Finder
	// SkipsLoops leaves out the warnings about loops.
	SkipsLoops bool
	// Planner is optional. By default it is built from Boards, Hooks and HookState.
	Planner *editplan.Planner
	// Lists has the people and labels of declared boards. It is optional.
	Lists *listed.Lists
	// Names has the display names of declared boards. Without it, warnings have ids.
	Names tracker.NameSource
	// MayHaveKeyedCards reports whether a board has an application's cards, or no cards yet. It is optional.
	MayHaveKeyedCards func(boardID string) bool
}

// board returns the board with an id, or nil.
func (r *Tenant) board(id string) *tracker.Board {
	if b := r.Boards[tracker.NameOf(id)]; b != nil && b.ID == id {
		return b
	}
	return nil
}

// planner returns the planner for the tenant's cards. It lacks what can't be read.
func (r *Tenant) planner() *editplan.Planner {
	if r.Planner != nil {
		return r.Planner
	}
	r.Planner = &editplan.Planner{Boards: make(chain.Boards), Follows: make(map[string]*trigger.HookFollow)}
	for _, b := range r.Boards {
		r.Planner.Boards[b.ID] = b
	}
	hooks, _ := r.Hooks()
	for _, name := range slices.Sorted(maps.Keys(hooks)) {
		hook := hooks[name]
		r.Planner.Hooks = append(r.Planner.Hooks, *hook)
		r.Planner.Follows[hook.ID] = r.follow(hook)
	}
	return r.Planner
}

// follow returns the statuses of a hook; nil if it has none, or they can't be read.
func (r *Tenant) follow(hook *trigger.Hook) *trigger.HookFollow {
	if r.HookState == nil || !editplan.HasStatuses(hook) {
		return nil
	}
	state, err := r.HookState(trigger.HookFollowID(hook.ID))
	if err != nil {
		return nil
	}
	return state.Follow
}

// hasColumn reports whether the subscription's board has a column with the id. Without a board, any board counts.
func (r *Tenant) hasColumn(s *trigger.Subscription, id string) bool {
	for _, b := range r.Boards {
		if cmp.Or(s.On.BoardID, b.ID) == b.ID && b.Column(id) != nil {
			return true
		}
	}
	return false
}

// others returns the other subscriptions of the tenant, sorted by name.
func (r *Tenant) others(s *trigger.Subscription) []*trigger.Subscription {
	return slices.DeleteFunc(slices.Clone(r.Triggers()), func(other *trigger.Subscription) bool { return other.Name() == s.Name() })
}
