package server

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// subscribe adds the subscription "first", which any new issue fires.
func (c *community) subscribe(spec trigger.SubscriptionSpec) {
	spec.BotID = servertest.BotID
	spec.On.Kinds = []tracker.Kind{tracker.KindCreated}
	sub := &trigger.Subscription{TenantID: "acme", ID: "first", SubscriptionSpec: spec}
	sub.Edited(c.Mem.Now())
	require.NoError(c.t, c.Mem.Subscriptions().Save(c.t.Context(), sub))
}

// A subscription that allows an outsider's event does not vouch for it to the next one.
func TestW15_WhatAnOutsidersEventCausesIsHeld(t *testing.T) {
	t.Parallel()
	byBot := trigger.EventFilter{Actors: []string{servertest.BotID}}
	moved := byBot
	moved.To = "done"
	labeled := oneShot().If
	for name, tc := range map[string]struct{ first, then trigger.SubscriptionSpec }{
		"a promotion": {
			trigger.SubscriptionSpec{Mode: trigger.ModePromote, ToColumn: "done", Outsiders: trigger.OutsidersAllow},
			trigger.SubscriptionSpec{On: moved, If: labeled},
		},
		"a consumed label": {
			trigger.SubscriptionSpec{If: trigger.Conditions{LabelsAll: []string{"new"}}, Consume: []string{"new"}, Outsiders: trigger.OutsidersAllow},
			trigger.SubscriptionSpec{On: byBot, If: trigger.Conditions{LabelsAll: []string{"agent"}, LabelsNone: []string{"new"}}},
		},
		"the end of a run": {
			trigger.SubscriptionSpec{Outsiders: trigger.OutsidersAllow},
			trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{trigger.KindRunSucceeded}}, If: labeled, When: `event.effect.subscription == "first"`},
		},
	} {
		for author, want := range map[string]string{"eve": "outsider", "mona": "succeeded"} {
			t.Run(name+", "+author, func(t *testing.T) {
				t.Parallel()
				c := newCommunity(t, communityParams{spec: tc.then, noToken: true, launch: succeed})
				c.subscribe(tc.first)
				c.open(author, "agent", "new")
				c.is(want)
			})
		}
	}
}

func succeed(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
	return trigger.Launched{State: trigger.RunSucceeded}, nil
}

func TestW15_AReleaseCoversWhatFollows(t *testing.T) {
	t.Parallel()
	then := trigger.SubscriptionSpec{
		On: trigger.EventFilter{Kinds: []tracker.Kind{trigger.KindRunSucceeded}}, If: oneShot().If, When: `event.effect.subscription == "first"`,
	}
	c := newCommunity(t, communityParams{spec: then, noToken: true, launch: succeed})
	c.subscribe(trigger.SubscriptionSpec{Outsiders: trigger.OutsidersHold})
	c.open("eve", "agent")
	var held []trigger.Effect
	require.Eventually(t, func() bool {
		held, _ = c.Mem.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", EffectFilter: trigger.EffectFilter{SubscriptionID: "first"}, Limit: 1})
		return len(held) == 1 && held[0].State == trigger.StateHeld
	}, servertest.Wait, servertest.Tick)
	c.release(&held[0], "")
	c.is("succeeded")
}

func TestW15_TheNotificationOfAHoldIsNotHeld(t *testing.T) {
	t.Parallel()
	notify := trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{trigger.KindEffectHeld}}, If: oneShot().If}
	c := newCommunity(t, communityParams{spec: notify, noToken: true})
	c.subscribe(trigger.SubscriptionSpec{Outsiders: trigger.OutsidersHold})
	c.open("eve", "agent")
	c.is("launched")
}

// A form's label can be missing from the `opened` delivery, and first show in that of a maintainer.
func TestW15_AFormsDeliveryArrivesLast(t *testing.T) {
	t.Parallel()
	both := trigger.Conditions{LabelsAll: []string{"agent", "docs"}}
	for name, tc := range map[string]struct {
		conditions trigger.Conditions
		story      func(*community, *githubtest.Issue)
		want       string
	}{
		"a label": {oneShot().If, func(c *community, issue *githubtest.Issue) {
			issue.Label("eve", "agent")
			c.seconds.Add(10)
			issue.Label("mona", "docs")
		}, "outsider"},
		"an assignee": {trigger.Conditions{Assignees: []string{"robo"}}, func(c *community, issue *githubtest.Issue) {
			issue.Assign("eve", "robo")
			c.seconds.Add(10)
			issue.Close("mona")
		}, "outsider"},
		"a maintainer's two labels": {both, func(_ *community, issue *githubtest.Issue) { issue.Label("mona", "agent", "docs") }, "launched"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCommunity(t, communityParams{spec: trigger.SubscriptionSpec{If: tc.conditions}, noToken: true})
			issue := c.open("eve")
			c.gh.Hold()
			tc.story(c, issue)
			held := c.gh.Held()
			require.Len(t, held, 2)
			held[1].Send()
			held[0].Send()
			card := c.card(c.is(tc.want))
			require.ElementsMatch(t, issue.Labels(), card.Labels)
			require.ElementsMatch(t, issue.Assignees(), card.Assignees)
		})
	}
}
