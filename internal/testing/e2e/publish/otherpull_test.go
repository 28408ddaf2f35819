//go:build unix

package publish_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestPublish_WorkThatFollowsAColleaguesPullRequest(t *testing.T) {
	t.Parallel()
	for kind, startRunner := range map[tracker.Kind]func(*site){
		tracker.KindApproved: func(s *site) { s.runner(s.repo.Clone(s), "--pull-request") },
		tracker.KindMerged:   func(s *site) { s.agent(s.repo.Clone(s)) },
	} {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()
			s := newSite(t, forgetest.Gitea)
			s.replaceInResponses(`"kind":"card.commented"`, fmt.Sprintf(`"kind":%q,"notice":{"from_run":false}`, kind))
			startRunner(s)
			branch := s.round(succeeded, "echo x > notes").Work.Branch
			require.Equal(t, []string{"notes"}, s.files(branch))
		})
	}
}
