package gitea_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func testRightsForRules(t *testing.T, f *fixture) {
	const toLock = "for triggers that lock"
	advice := func() string {
		var lines []string
		for _, step := range f.client().Connect(t.Context(), provider.Setup{}) {
			lines = append(lines, step.Do)
		}
		return strings.Join(lines, "\n")
	}
	denied := func() trigger.HookDenial {
		got, err := f.client().(provider.WriteProber).DeniedWrites(t.Context(), f.hook.Repositories[0])
		require.NoError(t, err)
		return got
	}
	f.hook.PullRequests = true
	f.Propose(t, giteatest.Proposal{By: writer, Title: "A change", Paths: []string{"a"}})
	require.NotContains(t, advice(), toLock, "an owner")
	require.Zero(t, denied(), "an owner")

	f.token = f.Token(t, mona, "read:issue", "write:repository")
	require.Equal(t, trigger.HookDenial{Issues: true, Pulls: true}, denied(), "no scope")
	f.token = f.Token(t, outsider, giteatest.Scopes...)
	require.Equal(t, trigger.HookDenial{Issues: true, Pulls: true}, denied(), "an outsider")

	f.token = f.Token(t, giteatest.Robot, giteatest.Scopes...)
	require.Contains(t, advice(), toLock, "a writer")
	require.Equal(t, trigger.HookDenial{Locks: true}, denied(), "a writer")

	f.Do(t, mona, http.MethodDelete, f.Path("collaborators/"+giteatest.Robot), nil, nil)
	f.Team(t, "write", giteatest.Robot)
	require.Equal(t, trigger.HookDenial{Pulls: true, Locks: true}, denied(), "a writer of issues alone")
}
