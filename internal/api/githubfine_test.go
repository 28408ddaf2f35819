package api

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAFineGrainedTokenIsNotAskedForChecks(t *testing.T) {
	t.Parallel()
	b := setup(t)
	gh := githubtest.New(t)
	gh.Repo("octo/hello").MakePrivate()
	got := b.connectTo(t, b.role(t, trigger.RoleEditor, "acme", "e"), ConnectBody{Follow: []string{gh.URL + "/octo/hello"}, Token: githubtest.FineToken})
	require.Contains(t, fmt.Sprint(got.Steps), "This one needs Actions: read, Issues: write, Metadata: read, Pull requests: read, Commit statuses: read")
}
