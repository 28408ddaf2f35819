package apply

import (
	"slices"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// refuseTwin rejects a new trigger that equals a stored one which the file lacks, apart from name and title. The file
// has probably renamed that trigger, and each event would then fire both (A6, policies).
func (t *tenantPlan) refuseTwin(path string, next *trigger.Subscription) {
	for i := range t.policy.stored {
		s := &t.policy.stored[i]
		isAccountedFor := t.policy.listed[s.Name()] || t.policy.drops(s.ID)
		if isAccountedFor || s.Disabled || s.ByMember || !isTwin(s, next) {
			continue
		}
		keepBoth := "add " + s.Name() + " to this file"
		if s.Policy != "" {
			keepBoth = "create this one with `triggerd triggers create`"
		}
		t.errorf(path+".name", "the trigger %[1]s does the same, and is not in this file, so each event would fire both. "+
			"To rename it, keep the name %[1]s and set a title, or first run `triggerd triggers delete %[1]s`. To keep both, %[2]s", s.Name(), keepBoth)
		return
	}
}

// isTwin reports whether an apply would find no difference between two triggers, apart from their titles.
func isTwin(a, b *trigger.Subscription) bool {
	if a.BotID != b.BotID || a.On.BoardID != b.On.BoardID || a.When != b.When { // a diff of each pair would be slow
		return false
	}
	return len(diff(&config.Subscriptions, essence(a), essence(b))) == 0
}

// essence returns a copy of a trigger without its title, and with its conditions' lists in one order and spelling.
func essence(s *trigger.Subscription) *trigger.Subscription {
	out := *s
	out.Title = ""
	out.On.Kinds = slices.Sorted(slices.Values(s.On.Kinds))
	out.If.Columns = slices.Sorted(slices.Values(s.If.Columns))
	for _, list := range []*[]string{&out.If.LabelsAll, &out.If.LabelsAny, &out.If.LabelsNone, &out.If.Assignees} {
		var folded []string
		for _, entry := range *list {
			folded = append(folded, tracker.Fold(entry))
		}
		slices.Sort(folded)
		*list = folded
	}
	return &out
}
