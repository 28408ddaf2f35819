package gitea_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
)

func testRightsForRules(t *testing.T, f *fixture) {
	const toLock, toChangePulls = "for triggers that lock", "write access to Pull Requests"
	advice := func() string {
		var lines []string
		for _, step := range f.client().Connect(t.Context(), provider.Setup{}) {
			lines = append(lines, step.Do)
		}
		return strings.Join(lines, "\n")
	}
	f.hook.PullRequests = true
	f.Propose(t, giteatest.Proposal{By: writer, Title: "A change", Paths: []string{"a"}})
	require.NotContains(t, advice(), toLock, "an owner")

	f.token = f.Token(t, giteatest.Robot, giteatest.Scopes...)
	require.Contains(t, advice(), toLock, "a writer")
	require.NotContains(t, advice(), toChangePulls, "a writer")

	f.Do(t, mona, http.MethodDelete, f.Path("collaborators/"+giteatest.Robot), nil, nil)
	f.Team(t, "write", giteatest.Robot)
	require.Contains(t, advice(), toChangePulls, "a writer of issues alone")
}
