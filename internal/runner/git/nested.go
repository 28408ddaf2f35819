package git

import (
	"context"
	"errors"
	"os"
	"path/filepath"
)

// Several commands, such as merge, start another git in each nested repository, which would run the filters that an
// agent has configured there. Whether they do depends on files that the agent writes. So they get this script in
// place of git, and for a nested repository, which they always name ".git", it reports nothing.
const innerGit = `#!/bin/sh
[ "$GIT_DIR" != .git ] || exit 0
exec "$TRIGGERD_GIT_PROGRAMS/git" "$@"
`

// installInnerGit writes innerGit to a directory. Other runners may be using it.
func (r *Repo) installInnerGit(ctx context.Context, dir string) error {
	programs, err := r.Run(ctx, "--exec-path")
	if err := errors.Join(err, os.MkdirAll(dir, 0o750)); err != nil {
		return err
	}
	r.unnested = []string{"GIT_EXEC_PATH=" + dir, "TRIGGERD_GIT_PROGRAMS=" + programs, "PATH=" + programs + ":" + os.Getenv("PATH")}
	file, err := os.CreateTemp(dir, "partial-")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(file.Name()) }()
	_, err = file.WriteString(innerGit)
	if err := errors.Join(err, file.Chmod(0o750), file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), filepath.Join(dir, "git"))
}

// On returns the repository with files that an agent may have written. Its commands enter no nested repository.
func (r *Repo) On(dir string) Tree {
	tree := r.WithEnv(r.unnested...).WithEnv("GIT_WORK_TREE=" + dir)
	tree.Dir = dir
	return tree
}

// HeadOf returns the commit of a git directory that an agent may have configured; "" if there is none. It reads no
// object, and contacts no remote.
func HeadOf(ctx context.Context, gitDir string) string {
	head, _ := Tree{}.WithEnv("GIT_ALLOW_PROTOCOL=none").Run(ctx, "--git-dir="+gitDir, "rev-parse", "--verify", "--quiet", "HEAD")
	return head
}
