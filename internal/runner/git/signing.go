package git

import (
	"context"
	"fmt"

	"github.com/triggerd/triggerd/internal/runner/cause"
)

// Signs reports whether the clone signs its commits.
func (t Tree) Signs(ctx context.Context) (bool, error) {
	setting, err := t.Run(ctx, "config", "--type=bool", "--default=false", "commit.gpgSign")
	return setting == "true", err
}

// CheckSigning returns the machine's fault if the clone signs its commits but can't, as with a locked key. Each
// signing program has its own messages, so it tries a commit that is on no branch.
func (r *Repo) CheckSigning(ctx context.Context) error {
	if signs, err := r.Signs(ctx); !signs {
		return err
	}
	if _, err := r.Run(ctx, "commit-tree", "--gpg-sign", "-m", "Test the signing key", "HEAD^{tree}"); err != nil {
		const remedy = "make the key usable without a prompt, or run `git config commit.gpgSign false` in the clone and restart the runner"
		return cause.Blame(cause.Machine, fmt.Errorf("the runner can't sign commits: %s (%w)", remedy, err))
	}
	return nil
}
