//go:build unix

package publish_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW26_AnUnusableSigningKeyFailsNoCard(t *testing.T) {
	t.Parallel()
	for name, work := range map[string]string{
		"the runner's commit": "echo x > a",
		"the agent's commit":  "echo x > a; " + commit + " --no-gpg-sign",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, forgetest.Gitea)
			clone := s.repo.Clone(t)
			forgetest.Shell(t, clone, `git config gpg.format ssh; git config user.signingKey "$1/key"; git config commit.gpgSign yes`, s.dir)
			first := s.runner(clone, "--pull-request")
			s.start("ship", work)
			require.Contains(t, s.awaitStep(trigger.RunDeferred), "can't sign commits")
			first.stop()

			forgetest.Shell(t, clone, `ssh-keygen -q -t ed25519 -N '' -f "$1/key"`, s.dir)
			s.runner(clone, "--pull-request")
			s.awaitStep(succeeded)
			require.Equal(t, []string{"a"}, s.files(s.repo.Pulls()[0].Head))
		})
	}
}
