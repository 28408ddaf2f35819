package githubconnect

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestTheStandInGrantsWhatAManifestRequests(t *testing.T) {
	t.Parallel()
	all := &trigger.HookSpec{Project: "https://github.com/orgs/octo/projects/1", PullRequests: true, LinkPullRequests: true, Writes: trigger.HookWrites{Checks: trigger.On}}
	require.Equal(t, permissionsFor(all), githubtest.AppPermissions())
}
