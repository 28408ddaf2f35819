package lint_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/config"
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
