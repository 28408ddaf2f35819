package web

import (
	"testing"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAPullRequestWithoutChecksHasPassedNone(t *testing.T) {
	t.Parallel()
	for text, checks := range map[string][]tracker.Check{
		"The forge has reported no checks": nil,
		"Cancelled:":                       {{Name: "test", State: tracker.CheckCancelled}},
		"Checks passed on the forge":       {{Name: "test", State: tracker.CheckPassed}},
		"Waits for a person":               {{Name: "deploy", State: tracker.CheckPending, Waits: true}},
		"also on the base branch":          {{Name: "test", State: tracker.CheckFailed, Base: tracker.CheckFailed}},
	} {
		s := setup(t)
		s.Subscribe(t)
		pr := &tracker.PullRequest{Feedback: &tracker.PullFeedback{Head: "a", ChecksKnown: true, Checks: checks}}
		stored, _ := pr.MergeFeedback(nil)
		s.feedback(t, s.published(t, 1, nil), stored.Feedback)
		s.as(t, trigger.RoleViewer).get(t, "/w/acme/attention").shows(t, text)
	}
}
