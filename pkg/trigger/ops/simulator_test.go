package ops_test

import (
	"testing"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestExplain_AnIssueNeverFiresATriggerForPullRequests(t *testing.T) {
	b := enginetest.Embedded(t)
	owing(t, b, func(s *trigger.Subscription) { s.On.Cards = trigger.CardsPullRequests })
	b.RequireExplained(t, "c1", "s1", ops.AnswerCondition, "pull request")
}
