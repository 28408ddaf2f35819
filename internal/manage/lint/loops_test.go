package lint_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestActionsThatMayLoopAreWarnedOf(t *testing.T) {
	t.Parallel()
	type spec = trigger.SubscriptionSpec
	enters := func(column string) trigger.EventFilter { return trigger.EventFilter{BoardID: "work", To: column} }
	on := func(kind tracker.Kind) trigger.EventFilter { return trigger.EventFilter{Kinds: []tracker.Kind{kind}} }
	move := func(column string) *trigger.CardAction { return &trigger.CardAction{Move: column} }
	refs := &config.References{Planned: []trigger.Subscription{
		{ID: "review", SubscriptionSpec: spec{On: enters("review"), Then: trigger.Then{Failed: move("rework")}}},
		{ID: "rework", SubscriptionSpec: spec{On: enters("rework"), Do: move("ready")}},
		{ID: "off", SubscriptionSpec: spec{On: enters("done"), Do: move("ready"), Disabled: true}},
	}}
	refs.Boards = map[string]*tracker.Board{"work": {ID: "work", BoardSpec: tracker.BoardSpec{Columns: tracker.ColumnsFor([]string{"new", "ready", "review", "done"})}}}
	create := &trigger.CardAction{Create: &trigger.NewCard{Title: "Next"}}
	for name, c := range map[string]struct {
		spec spec
		want string
	}{
		"back to its column":   {spec{On: enters("ready"), Then: trigger.Then{Failed: move("ready")}}, "again. That is cut"},
		"through two others":   {spec{On: enters("ready"), Then: trigger.Then{Succeeded: move("review")}}, "through the trigger rework"},
		"a comment's comment":  {spec{On: on(tracker.KindCommented), When: `actor.kind == "system"`, Do: &trigger.CardAction{Comment: "Thanks"}}, "again. That is cut"},
		"a new card's card":    {spec{On: on(tracker.KindCreated), Do: create}, "again. That is cut"},
		"a card in its column": {spec{On: enters("new"), Do: create}, "again. That is cut"},
		"a card elsewhere":     {spec{On: enters("done"), Do: create}, ""},
		"a disabled way back":  {spec{On: enters("ready"), Then: trigger.Then{Succeeded: move("done")}}, ""},
		"others that lead off": {spec{On: enters("new"), Do: move("review")}, ""},
		"a command's comment":  {spec{On: trigger.EventFilter{Command: "fix"}, Then: trigger.Then{Started: &trigger.CardAction{Comment: "On it"}}}, ""},
		"a state that stays":   {spec{If: trigger.Conditions{LabelsAny: []string{"a", "b"}}, Do: &trigger.CardAction{AddLabels: []string{"a"}}}, ""},
	} {
		found := refs.Warnings(&trigger.Subscription{ID: "mine", SubscriptionSpec: c.spec})
		if c.want == "" {
			require.Empty(t, found, name)
			continue
		}
		require.Len(t, found, 1, name)
		require.Contains(t, found[0].Message, c.want, name)
	}
}
