package match

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW15_TheDefaultForOutsiders(t *testing.T) {
	t.Parallel()
	on := func(kinds ...tracker.Kind) trigger.EventFilter { return trigger.EventFilter{Kinds: kinds} }
	type spec = trigger.SubscriptionSpec
	const hold, allow, ignore = trigger.OutsidersHold, trigger.OutsidersAllow, trigger.OutsidersIgnore
	label := &trigger.CardAction{AddLabels: []string{"seen"}}
	command := trigger.EventFilter{Command: "fix"}
	created := tracker.BoardEvent{Kind: tracker.KindCreated}
	comment := tracker.BoardEvent{Kind: tracker.KindCommented}
	for name, c := range map[string]struct {
		spec  spec
		bot   trigger.BotKind
		event tracker.BoardEvent
		want  trigger.Outsiders
	}{
		"a bot":                    {spec{}, trigger.BotHTTP, created, hold},
		"a bot and a comment":      {spec{}, trigger.BotPull, comment, ignore},
		"a bot and activity":       {spec{}, trigger.BotPull, tracker.BoardEvent{Kind: tracker.KindActivity}, ignore},
		"a bot and a run":          {spec{}, trigger.BotPull, tracker.BoardEvent{Kind: tracker.KindCommented, ByRun: "1/plan"}, hold},
		"a bot and an action":      {spec{}, trigger.BotPull, tracker.BoardEvent{Kind: tracker.KindCommented, Action: &tracker.ActionRef{}}, hold},
		"a comment with hold":      {spec{Outsiders: hold}, trigger.BotPull, comment, hold},
		"a bot with allow":         {spec{Outsiders: allow}, trigger.BotPull, comment, allow},
		"an action":                {spec{Do: label, If: trigger.Conditions{LabelsAll: []string{"bug"}}}, "", created, allow},
		"an action and a comment":  {spec{Do: label}, "", comment, allow},
		"an action with a command": {spec{Do: label, On: command}, "", comment, ignore},
		"Slack":                    {spec{}, trigger.BotSlack, comment, allow},
		"Slack with a command":     {spec{On: command}, trigger.BotSlack, comment, ignore},
		"a feed":                   {spec{Feed: true}, trigger.BotHTTP, created, allow},
	} {
		m := Stored(&trigger.Subscription{SubscriptionSpec: c.spec})
		require.Equal(t, c.want, m.OutsidersFor(&trigger.Event{BoardEvent: c.event}, c.bot), name)
	}
	bad := &trigger.Subscription{ID: "ship", SubscriptionSpec: trigger.SubscriptionSpec{BotID: "b", On: on(tracker.KindCreated), Outsiders: "deny"}}
	require.ErrorContains(t, Validate(bad), "outsiders: must be hold, allow or ignore")
}
