// Package lint warns of triggers that are valid, but can't work or probably don't do what their author means.
package lint

import (
	"cmp"
	"slices"

	"github.com/triggerd/triggerd/internal/rule/chain"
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
}

// board returns the board with an id, or nil.
func (r *Tenant) board(id string) *tracker.Board {
	if b := r.Boards[tracker.NameOf(id)]; b != nil && b.ID == id {
		return b
	}
	return nil
}

func (r *Tenant) boardsByID() chain.Boards {
	boards := make(chain.Boards, len(r.Boards))
	for _, b := range r.Boards {
		boards[b.ID] = b
	}
	return boards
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
