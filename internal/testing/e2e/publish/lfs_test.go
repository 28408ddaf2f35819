//go:build unix

package publish_test

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

func TestRepository_GitLFSWithALocalRemote(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.repo.Push(t, "main", "echo '*.psd filter=lfs -text' > .gitattributes")
	origin := "file://" + s.repo.Dir
	forgetest.Shell(t, t.TempDir(), `git clone -q "$1" .; git lfs install --local; echo old > old.psd; `+commit+"; git push -q", origin)
	for content, setting := range map[string]string{"usual": "true", "moved": "git config lfs.storage " + t.TempDir()} {
		clone := filepath.Join(s.dir, content)
		forgetest.Shell(t, s.dir, `GIT_LFS_SKIP_SMUDGE=1 git clone -q "$1" "$2"; cd "$2"; `+setting, origin, clone)
		r := s.runner(clone, "--pull-request")
		s.newCard("Draw")
		branch := s.round(succeeded, "echo $(cat old.psd) "+content+" > new.psd").Work.Branch
		r.stop()
		require.Contains(t, s.show(branch, "new.psd"), "oid sha256:")
		fresh := forgetest.Shell(t, t.TempDir(), `git clone -q "$1" .; git show "origin/$2:new.psd" | git lfs smudge 2>/dev/null`, origin, branch)
		require.Equal(t, "old "+content, fresh)
	}
}

func TestSandbox_AMergeOfTheBaseBringsFilesOfGitLFS(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.repo.Push(t, "main", "echo '*.psd filter=lfs -text' > .gitattributes")
	origin := "file://" + s.repo.Dir
	clone := s.repo.Clone(t)
	forgetest.Shell(t, clone, `git config lfs.url "$1"`, origin)
	if s.refusesSandbox(clone) {
		return
	}
	s.runner(clone, s.confine(clone, "--pull-request")...)
	branch := s.round(succeeded, "echo ours > a").Work.Branch
	forgetest.Shell(t, t.TempDir(), `git clone -q "$1" .; git lfs install --local; echo pixels > new.psd; echo theirs > b; `+commit+"; git push -q", origin)
	s.repo.Push(t, "main", "echo lost | git lfs clean > unavailable.psd")
	s.round(succeeded, "git merge --no-edit origin/main; cp new.psd a")
	require.Equal(t, "pixels", s.show(branch, "a"))
	require.Equal(t, []string{"a"}, s.files(branch))
}
