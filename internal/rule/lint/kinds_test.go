package lint_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/server/config"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func onKinds(id string, kinds ...tracker.Kind) *trigger.Subscription {
	return &trigger.Subscription{ID: id, SubscriptionSpec: trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: kinds}}}
}

func TestNearMissesOfKindsAreWarnedOf(t *testing.T) {
	t.Parallel()
	for kind, meant := range map[tracker.Kind]string{
		"pr.merged":                     "pull_request.merged",
		"pull-request.merged":           "pull_request.merged",
		"pull_requests.merge":           "pull_request.merged",
		"merge_request.merged":          "pull_request.merged",
		"pr.closed":                     "pull_request.closed",
		"issue.commented":               "card.commented",
		"issue_comment.created":         "card.commented",
		"comment.created":               "card.commented",
		"issues.opened":                 "card.created",
		"issue.labelled":                "card.labeled",
		"issue.unlabeled":               "card.unlabeled",
		"issue.closed":                  "card.moved",
		"crad.moved":                    "card.moved",
		"efect.failed":                  "effect.failed",
		"workflow_run.completed":        "github.workflow_run",
		"pull_request_review.submitted": "github.review",
		"card.commented":                "",
		"ci.failed":                     "",
		"cron.failed":                   "",
		"case.created":                  "",
		"issue.regressed":               "",
		"alert.resolved":                "",
		"slack.command":                 "",
	} {
		found := (&config.References{}).Warnings(onKinds("mine", tracker.KindMoved, kind))
		if meant == "" {
			require.Empty(t, found, kind)
			continue
		}
		require.Len(t, found, 1, kind)
		require.Equal(t, "on.kinds[1]", found[0].Field)
		require.Contains(t, found[0].Message, meant)
	}
}

func TestTriggersThatActionsCommentsFireAreWarnedOf(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(stale, revive *trigger.Subscription)
		warns  bool
	}{
		"any comment":      {func(_, _ *trigger.Subscription) {}, true},
		"a step of a run":  {func(s, _ *trigger.Subscription) { s.Then.Succeeded, s.Do = s.Do, nil }, true},
		"only not bots":    {func(_, r *trigger.Subscription) { r.When = `actor.kind != "bot"` }, true},
		"only people":      {func(_, r *trigger.Subscription) { r.When = `actor.kind == "human"` }, false},
		"named actors":     {func(_, r *trigger.Subscription) { r.On.Actors = []string{"mona"} }, false},
		"a command":        {func(_, r *trigger.Subscription) { r.On.Command = "keep" }, false},
		"a certain text":   {func(_, r *trigger.Subscription) { r.When = `event.comment.text.contains("keep")` }, false},
		"no comment":       {func(s, _ *trigger.Subscription) { s.Do.Comment = "" }, false},
		"a disabled one":   {func(s, r *trigger.Subscription) { s.Disabled, r.Disabled = true, true }, false},
		"different boards": {func(s, r *trigger.Subscription) { s.On.BoardID, r.On.BoardID = "a", "b" }, false},
	} {
		stale := onKinds("stale", tracker.KindMoved)
		stale.Do = &trigger.CardAction{AddLabels: []string{"stale"}, Comment: "Is this still needed?"}
		revive := onKinds("revive", tracker.KindCommented)
		c.change(stale, revive)
		refs := &config.References{Planned: []trigger.Subscription{*stale, *revive}}
		for _, saved := range []*trigger.Subscription{stale, revive} { // either may be saved last
			if found := refs.Warnings(saved); c.warns {
				require.Contains(t, fmt.Sprint(found), `when: actor.kind == "human"`, name)
			} else {
				require.Empty(t, found, name)
			}
		}
	}
}
