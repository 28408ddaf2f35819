package config

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/triggerd/triggerd/internal/manage/lint"
	"github.com/triggerd/triggerd/internal/rule/chain"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Warnings returns the conditions of a valid subscription that can't hold. They are not errors,
// because earlier versions accepted them, and a board or a column may be added later.
func (r *References) Warnings(s *trigger.Subscription) []match.Warning {
	return r.tenant().Warnings(new(*s)) // the search for loops remembers the address, and the caller may change s
}

// WarningsOfUnchanged is Warnings without the search for loops, which pairs all triggers. The trigger that closes a loop gets that warning.
func (r *References) WarningsOfUnchanged(s *trigger.Subscription) []match.Warning {
	tenant := r.tenant()
	tenant.SkipsLoops = true
	return tenant.Warnings(new(*s))
}

// tenant returns the configuration as it will be after the planned changes.
func (r *References) tenant() *lint.Tenant {
	return &lint.Tenant{
		Boards:    r.Boards,
		Bots:      r.Bots,
		Triggers:  sync.OnceValue(r.subscriptions),
		Hooks:     sync.OnceValues(r.hooks),
		HookState: r.hookState,
		Chains:    cmp.Or(r.chains, new(chain.Finder)),
		Lists:     r.lists,
		Names:     r.lists.DisplayNames(),

		MayHaveKeyedCards: r.mayHaveKeyedCards,
	}
}

func (r *References) subscriptions() (sorted []*trigger.Subscription) {
	var stored []trigger.Subscription
	if r.stored != nil {
		stored = r.stored()
	}
	byName := ByName(stored)
	maps.Copy(byName, ByName(r.Planned))
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		sorted = append(sorted, byName[name])
	}
	return sorted
}

func (r *References) hooks() (byName map[string]*trigger.Hook, known bool) {
	if r.storedHooks == nil {
		return nil, false
	}
	stored, err := r.storedHooks()
	byName = ByName(stored)
	maps.Copy(byName, ByName(r.PlannedHooks))
	return byName, err == nil
}
