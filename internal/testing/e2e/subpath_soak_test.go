//go:build soak

package e2e_test

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
)

func TestSoakGiteaUnderASubPath(t *testing.T) {
	t.Parallel()
	repo := giteatest.StartGiteaBelow(t, "/Tools/git").Repo(t)
	clone := filepath.Join(t.TempDir(), "clone")
	forgetest.Shell(t, t.TempDir(), `git clone -q "$1" "$2"`, repo.Page()+".git", clone)
	fromInitToTheMerge(t, repo, clone)
	require.Equal(t, "round\nround", forgetest.Shell(t, clone, "git fetch -q; git show origin/main:login.txt"))
}
