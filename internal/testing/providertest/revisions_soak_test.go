//go:build soak

package providertest

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestSoakGiteaRevisesComments(t *testing.T) {
	repo := giteatest.StartGitea(t).Repo(t)
	issue := repo.Open(t, writer, "one")
	spec := trigger.HookSpec{Provider: "gitea", Server: repo.URL, Repositories: []string{repo.Name}}
	w := giteaWorld{world: newWorld(t, Subject{Spec: spec, Token: repo.Token(t, giteatest.Robot, giteatest.Scopes...)}, false)}
	conversation := (&virtualWorld{world: w.world}).conversation
	for _, text := range []string{"a", "b", "c"} {
		issue.Comment(t, writer, text)
	}
	w.pollOnce()
	require.Len(t, conversation("one"), 3)
	time.Sleep(window.Skew) // until a list is certainly newer than the comments

	issue.EditComment(t, writer, "a", "polled")
	issue.DeleteComment(t, writer, "b")
	issue.Label(t, writer, "seen")
	w.pollOnce()
	require.Equal(t, []string{writer + ": polled", writer + ": c"}, conversation("one"))

	repo.Hook(t, "http://"+w.replica.Addr()+"/v1/tenants/"+tenantID+"/hooks/"+hookID, Secret)
	issue.EditComment(t, writer, "polled", "/fix it")
	issue.DeleteComment(t, writer, "c")
	w.await(func() bool { return slices.Equal([]string{writer + ": /fix it"}, conversation("one")) })
	require.Empty(t, w.fired())
}
