package follow

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
)

func TestReplicasShareTheHourlyComparison(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		repo := w.Repo("octo/hello")
		issues := repo.Fill(3, func(int) githubtest.IssueSpec { return githubtest.IssueSpec{Labels: []string{"keep"}} })
		w.connect(repositories("octo/*"))
		replicas := []*process{w.replica("a", forever), w.replica("b", forever)}
		turns := func(n int) {
			for i := range n {
				w.pass(provider.PollEveryDefault)
				replicas[i%2].rounds()
			}
		}
		turns(2)
		lists := w.Count("issues/list-for-repo")
		turns(24)
		require.Equal(t, lists+2, w.Count("issues/list-for-repo"), "in two hours")

		repo.RenameLabel("mona", "keep", "pinned")
		repo.Rename("mona", "world")
		issues[1].Delete("mona")
		issues[2].Delete("mona")
		w.Intercept(func(r githubtest.Request) *githubtest.Answer {
			if r.Path["issue_number"] == "3" { // as after a transfer to a repository that the token can't see
				return &githubtest.Answer{Status: http.StatusNotFound}
			}
			return nil
		})
		turns(12)
		require.Contains(t, w.cards(), "hello#2 open: keep", "until the second proof")
		turns(2)
		require.Equal(t, []string{"hello#3 open: keep", "world#1 open: pinned"}, w.cards())
		require.Contains(t, w.follow().Problem, "octo/hello#3: the card is kept")
	})
}
