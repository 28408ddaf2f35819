//go:build soak && unix

package forge

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
)

func TestSoakGitea_EditAndRequestReview(t *testing.T) {
	repo := giteatest.StartGitea(t).Repo(t)
	repo.Do(t, giteatest.Owner, http.MethodPatch, "/repos/"+repo.Name, giteatest.Object{"private": true}, nil)
	repo.Do(t, giteatest.Robot, http.MethodPost, repo.Path("contents/a"), giteatest.Object{"content": "YQ==", "new_branch": "work"}, nil)
	f := New("Gitea", repo.URL)
	f.Token = repo.Token(t, giteatest.Robot, "write:repository", "read:user")
	number := checkEditAndReview(t, f, repo.Name)

	path := repo.Path(fmt.Sprintf("pulls/%d/reviews", number))
	repo.Do(t, giteatest.Owner, http.MethodPost, path, giteatest.Object{"event": "REQUEST_CHANGES", "body": "Not yet."}, nil)
	require.NoError(t, f.RequestReview(t.Context(), repo.Name, number, giteatest.Owner))
	var reviews []struct{ State string }
	repo.Do(t, giteatest.Owner, http.MethodGet, path, nil, &reviews)
	require.Equal(t, []struct{ State string }{{"REQUEST_CHANGES"}, {"REQUEST_REVIEW"}}, reviews)
}
