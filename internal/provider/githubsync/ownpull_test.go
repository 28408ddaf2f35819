package githubsync

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/testing/npm"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestRealWebhooksHaveTheFieldsOfAPullRequest(t *testing.T) {
	t.Parallel()
	parse := func(name string, kind provider.Kind) *provider.OwnPull {
		d, err := ParseOwnPull(&trigger.Hook{ID: "github"}, npm.Payload(t, name))
		require.NoError(t, err, name)
		report := d.Report("acme", "")
		require.Equal(t, kind, report.Actions[0].Kind, name)
		require.True(t, report.Issue.PullRequest, name)
		require.Len(t, report.Issue.Pull.Feedback.Head, 40, name)
		return report.Issue.Pull
	}
	require.Equal(t, tracker.PullFields{Base: "master", Head: "changes", Additions: 1, Deletions: 1}, parse("pull_request.opened", provider.Opened).Fields)
	require.Equal(t, tracker.PushNewHead, parse("pull_request.synchronize", provider.PullChanged).Push)
	require.True(t, parse("pull_request.converted_to_draft", provider.PullChanged).Fields.Draft)
	require.False(t, parse("pull_request.ready_for_review", provider.PullChanged).Fields.Draft)

	reviewed := parse("pull_request_review.submitted", provider.PullChanged)
	require.True(t, reviewed.NoSize)
	require.Len(t, reviewed.Feedback.Reviews, 1)

	for _, name := range []string{"pull_request.review_requested", "pull_request_review.dismissed", "pull_request_review_comment.deleted"} {
		_, err := ParseOwnPull(&trigger.Hook{}, npm.Payload(t, name))
		require.ErrorIs(t, err, ErrUnused, name)
	}
}
