package api

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestConnectLinksWhereItMayReadPullRequests(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	gh := githubtest.New(t)
	gh.Repo("octo/hello").MakePrivate()
	in := ConnectBody{Follow: []string{gh.URL + "/octo/hello"}, Token: gh.NewToken("mona", "issues:write")}
	require.False(t, b.connectTo(t, editor, in).Hook.LinkPullRequests)
	in.Token = gh.NewToken("mona", "issues:write", "pull_requests:read")
	require.True(t, b.connectTo(t, editor, in).Hook.LinkPullRequests)
	require.True(t, b.connectTo(t, editor, ConnectBody{Board: "manual"}).Hook.LinkPullRequests, "its webhook or App is still to be created")
}
