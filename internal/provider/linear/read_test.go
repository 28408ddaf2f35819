package linear

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestOneIssueOrPartFailsNoPage(t *testing.T) {
	for _, field := range []string{"description", "history", "comments", "inverseRelations", "attachments"} {
		t.Run(field, func(t *testing.T) {
			s, c := newClient(t, "ENG")
			s.Age = time.Hour
			bad, good := s.Open("ENG", "bad"), s.Open("ENG", "good")
			bad.Label("agent")
			bad.Move("Ready")
			bad.Comment("/fix")
			bad.Relate("blocks", good)
			bad.Attach(pullURL, "closes", "merged")
			bad.Break(field)
			page, err := c.Changed(t.Context(), provider.Query{Repository: "ENG"})
			require.NoError(t, err)
			require.NotEmpty(t, page.Cursor)
			require.Len(t, page.LookUp, 2)
			require.Equal(t, tracker.External{ID: bad.ID, Key: "ENG-1", Repo: "ENG", Number: 1}, page.LookUp[0])
			r, err := c.Read(t.Context(), &page.LookUp[1], time.Time{})
			require.NoError(t, err)
			require.Equal(t, "good", r.Issue.Title)

			r, err = c.Read(t.Context(), &page.LookUp[0], time.Time{})
			require.Error(t, err, "it has to be read again")
			if field == "description" {
				require.Nil(t, r)
				return
			}
			require.Equal(t, "Ready", r.Issue.Status.Name)
			require.Len(t, r.Issue.Labels, 1)
			has := map[string]bool{"history": r.Actions != nil, "comments": r.Comments != nil, "inverseRelations": r.Blockers != nil, "attachments": r.LookUp != nil}
			for part, present := range has {
				require.Equal(t, part != field, present, part)
			}

			bad.Break("")
			r, err = c.Read(t.Context(), &page.LookUp[0], time.Time{})
			require.NoError(t, err)
			r, err = c.Read(t.Context(), &r.LookUp[0], time.Time{})
			require.NoError(t, err)
			require.Equal(t, tracker.PullMerged, r.Pull.State)
		})
	}
}

func TestAPartThatTheHookDoesNotUseIsNoFailure(t *testing.T) {
	s, c := newClient(t, "ENG")
	c.Hook.Comments = new(false)
	c.Hook.Blockers = new(false)
	c.Hook.LinkPullRequests = false
	issue := s.Open("ENG", "x")
	for _, field := range []string{"comments", "inverseRelations", "attachments"} {
		issue.Break(field)
		r, err := c.Read(t.Context(), &tracker.External{ID: issue.ID}, time.Time{})
		require.NoError(t, err)
		require.NotNil(t, r)
	}
}

func TestOnePullRequestFailsNoPage(t *testing.T) {
	s, c := newClient(t, "ENG")
	issue, other := s.Open("ENG", "x"), s.Open("OPS", "another team's")
	issue.Attach(pullURL, "closes", "merged")
	other.Attach(pullURL, "closes", "merged")
	other.Break("id")
	page, err := c.Changed(t.Context(), provider.Query{Repository: "ENG"})
	require.NoError(t, err)
	require.Len(t, page.Reports, 1)
	require.Equal(t, []tracker.External{pullOf(c.Hook, pullURL)}, page.LookUp)
}
