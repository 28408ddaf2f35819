package deliver

import (
	"errors"
	"io"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/runner/cause"
	"github.com/triggerd/triggerd/internal/runner/job"
)

func TestW26_OnlyARejectionOfContentGoesToTheAgent(t *testing.T) {
	const (
		ruleset        = "push declined due to repository rule violations"
		hook           = "pre-receive hook declined"
		deferred fault = ""
	)
	r := &Round{job: &job.Job{Log: job.NewLog(io.Discard)}}
	for _, c := range []struct {
		reason, said, remedy string
		ifNew, ifPushed      fault
	}{
		{ruleset, "- Commits must have verified signatures. remote: Found 1 violation:", "commit.gpgsign", deferred, deferred},
		{hook, "Gitea: branch a is protected from unverified commit 12ab", "commit.gpgsign", deferred, deferred},
		{hook, "Gitea: Internal Server Error (no message for end users)", "commit.gpgsign", deferred, deferred},
		{"refusing to allow an OAuth App to create or update workflow `ci.yml` without `workflow` scope", "", "give it the", blockedPush, blockedPush},
		{ruleset, "- refusing to allow a GitHub App to create or update workflow `ci.yml`", "give it the", blockedPush, blockedPush},
		{"protected branch hook declined", "- A pull request for this branch has been added to a merge queue.", "remove it", blockedPush, blockedPush},
		{ruleset, "- Branch name must match a given regex pattern: ^feat/", "--branch-prefix", deferred, blockedPush},
		{ruleset, "- Cannot create ref due to creations being restricted.", "--branch-prefix", deferred, blockedPush},
		{"cannot lock ref 'refs/heads/a/b': 'refs/heads/a' exists; cannot create 'refs/heads/a/b'", "", "--branch-prefix", deferred, blockedPush},
		{ruleset, "- Changes must be made through a pull request.", "exempt it", deferred, blockedPush},
		{hook, "Gitea: Not allowed to push to protected branch a", "exempt it", deferred, blockedPush},
		{ruleset, "- Commit message must match a given regex pattern: ^fix", "^fix", rejectedPush, rejectedPush},
		{ruleset, "- Push cannot contain secrets", "secrets", rejectedPush, rejectedPush},
		{hook, "Gitea: branch a is protected from changing file signatures.go", "signatures.go", rejectedPush, rejectedPush},
		{hook, "Commits must be signed off, and need a scope", "signed off", rejectedPush, rejectedPush},
	} {
		for isNew, want := range map[bool]fault{true: c.ifNew, false: c.ifPushed} {
			out := "!\t12ab:refs/heads/a\t[remote rejected] (" + c.reason + ")"
			err := r.pushError(out, errors.New("git push: remote: "+c.said+" error: failed to push some refs to 'origin'"), isNew)
			require.ErrorContains(t, err, c.remedy)
			assert.Equal(t, want == deferred, cause.Of(err) != cause.Card, "%v", err)
			if want != deferred {
				var refused *refusal
				require.ErrorAs(t, err, &refused)
				assert.Equal(t, want, refused.fault, "%v", err)
			}
		}
	}
}
