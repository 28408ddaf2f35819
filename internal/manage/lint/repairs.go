package lint

import (
	"encoding/json"
	"slices"

	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/internal/text/exprsource"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Repair is the one change that ends a warning.
type Repair struct {
	match.Warning
	// Label says what the change is, as on a button.
	Label string

	change func(*trigger.SubscriptionSpec)
}

// Apply returns a repaired copy of the trigger that has the warning.
func (r Repair) Apply(s *trigger.SubscriptionSpec) (repaired trigger.SubscriptionSpec) {
	text, _ := json.Marshal(s) // a spec has only texts, numbers and lists
	_ = json.Unmarshal(text, &repaired)
	r.change(&repaired)
	return repaired
}

// Repairs returns the repairs of those of a subscription's warnings that have one.
func (r *Tenant) Repairs(s *trigger.Subscription) []Repair { return r.check(s).repairs }

// offer gives the warning that add has just got a repair.
func (w *warnings) offer(label string, change func(*trigger.SubscriptionSpec)) {
	if w.added {
		w.repairs = append(w.repairs, Repair{w.list[len(w.list)-1], label, change})
	}
}

// addTerm adds a term to a trigger's `when`.
func addTerm(s *trigger.SubscriptionSpec, t phrasebook.Term) {
	s.When = exprsource.And(s.When, t.String())
}

// setText returns the change that replaces one of an action's texts. field is a path such as do.assign[0].
func setText(field, value string) func(*trigger.SubscriptionSpec) {
	return func(s *trigger.SubscriptionSpec) {
		for path, action := range s.Actions() {
			for name, text := range action.Texts() {
				if path+"."+name == field {
					*text = value
				}
			}
		}
	}
}

// without returns a list that lacks an entry.
func without(list []string, entry string) []string {
	if len(list) == 1 && list[0] == entry {
		return nil
	}
	return slices.DeleteFunc(list, func(other string) bool { return other == entry })
}
