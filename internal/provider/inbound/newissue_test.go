package inbound

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW15_ACopiedMarkerIsNotTheActionsIssue(t *testing.T) {
	t.Parallel()
	draft := &trigger.NewIssue{Key: "6f1c1f0e-3b7a-4c55-9d0e-2a4b6c8d0e1f", Repository: "octo/hello", Title: "Meeting", Body: "Agenda"}
	own := provider.Issue{External: tracker.External{Repo: "Octo/Hello", Number: 7}, Title: "Meeting", Body: provider.MarkedBody(draft)}
	copied := own
	copied.Number = 8
	reworded := copied
	reworded.Body = "Do something else. " + own.Body
	require.Equal(t, draft.Key, provider.IssueKey(&reworded))

	require.True(t, isDrafted(&own, draft))
	require.False(t, isDrafted(&reworded, draft))
	draft.Opened = &own.External
	require.True(t, isDrafted(&own, draft))
	require.False(t, isDrafted(&copied, draft))
}
