//go:build soak && unix

package gitea_test

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/providertest"
)

func TestSoakGiteaPublishing(t *testing.T) {
	repo := giteatest.StartGitea(t).Repo(t)
	f, err := providers.Discover(t.Context(), repo.URL)
	require.NoError(t, err)
	t.Setenv(provider.TokenEnv, repo.Token(t, giteatest.Outsider, "all"))
	_, err = f.SignIn(t.Context(), repo.Name)
	require.ErrorContains(t, err, "may not write")
	t.Setenv(provider.TokenEnv, repo.Token(t, giteatest.Robot, "read:repository", "read:user"))
	_, err = f.SignIn(t.Context(), repo.Name)
	require.ErrorContains(t, err, "required=[write:repository]")

	repo.Do(t, giteatest.Owner, http.MethodPatch, "/repos/"+repo.Name, giteatest.Object{"private": true}, nil)
	repo.Do(t, giteatest.Robot, http.MethodPost, repo.Path("contents/a"), giteatest.Object{"content": "YQ==", "new_branch": "work"}, nil)
	token := repo.Token(t, giteatest.Robot, "write:repository", "read:user")
	f.Token().Set(token, "a test")
	reviewAndMerge := func(number int64) {
		path := repo.Path(fmt.Sprintf("pulls/%d/reviews", number))
		repo.Do(t, giteatest.Owner, http.MethodPost, path, giteatest.Object{"event": "REQUEST_CHANGES", "body": "Not yet."}, nil)
		require.NoError(t, f.RequestReview(t.Context(), repo.Name, number, giteatest.Owner))
		var reviews []struct{ State string }
		repo.Do(t, giteatest.Owner, http.MethodGet, path, nil, &reviews)
		require.Equal(t, []struct{ State string }{{"REQUEST_CHANGES"}, {"REQUEST_REVIEW"}}, reviews)
		(&giteatest.Issue{Repo: repo, Number: number}).Merge(t, giteatest.Owner)
		repo.Do(t, giteatest.Owner, http.MethodDelete, repo.Path("branches/work"), nil, nil)
	}
	providertest.Publishing(t, providertest.Repository{
		Provider: "gitea", Server: repo.URL, Name: repo.Name, Merge: reviewAndMerge,
		Token: token, ReaderToken: repo.Token(t, giteatest.Robot, "read:repository", "read:user"),
	})
}

func TestSoakGiteaContractUnderASubPath(t *testing.T) {
	t.Parallel()
	runContract(t, giteatest.StartGiteaBelow(t, "/git"))
}
