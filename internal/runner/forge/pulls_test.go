//go:build unix

package forge

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/forgetest"
)

// checkEditAndReview opens a pull request as robot for the branch work, and checks what all forges have in common.
func checkEditAndReview(t *testing.T, f *Forge, repository string) int64 {
	t.Helper()
	pull, err := f.Open(t.Context(), OpenParams{Repository: repository, Head: Head{repository, "work"}, Base: "main", Title: "a", Body: "b"})
	require.NoError(t, err)
	for _, step := range []struct{ edit, want PullText }{
		{PullText{}, PullText{"a", "b"}},
		{PullText{Title: "c"}, PullText{"c", "b"}},
		{PullText{Body: "d"}, PullText{"c", "d"}},
		{PullText{"e\u2060e", "f\n\n\u2060<g>"}, PullText{"e\u2060e", "f\n\n\u2060<g>"}},
	} {
		require.NoError(t, f.Edit(t.Context(), repository, pull.Number, step.edit))
		stored, err := f.Get(t.Context(), repository, pull.Number)
		require.NoError(t, err)
		require.Equal(t, step.want, PullText{stored.Title, stored.Body})
	}
	require.ErrorContains(t, f.Edit(t.Context(), repository, 99, PullText{Title: "a"}), "with 404")
	for range 2 {
		require.NoError(t, f.RequestReview(t.Context(), repository, pull.Number, "mona"))
	}
	for _, login := range []string{"robot", "outsider"} {
		require.ErrorContains(t, f.RequestReview(t.Context(), repository, pull.Number, login), "with 422", login)
	}
	return pull.Number
}

func TestEditAndRequestReview(t *testing.T) {
	t.Parallel()
	for _, kind := range []forgetest.Kind{forgetest.Gitea, forgetest.GitHub} {
		server := forgetest.Start(t, kind)
		repo := server.Repo(t, "octo/hello")
		repo.Push(t, "work", "touch a")
		f := New(string(kind), server.URL)
		f.Token = forgetest.Token
		checkEditAndReview(t, f, repo.Name)
		require.Equal(t, []string{"mona", "mona"}, repo.Pulls()[0].Reviewers)
	}
}
