package web

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/web/internal/editor"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestEventsOfPullRequestsHaveWords(t *testing.T) {
	t.Parallel()
	notice := tracker.Notice{Name: "lint <b>", URL: "https://ci.example.com/1", PullRequest: "https://git.example.com/octo/hello/pulls/7"}
	for _, kind := range tracker.PullKinds() {
		words := string(noticeWords(kind, []tracker.Notice{notice}).html())
		require.NotContains(t, words, "ran the check", kind)
		require.NotContains(t, words, "<b>", kind)
		require.Contains(t, words, resultName(notice.PullRequest), kind)
		require.NotEqual(t, eventOther, editor.EventOf(&trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{kind}}}), kind)
	}
}
