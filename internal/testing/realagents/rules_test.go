//go:build soak

package realagents_test

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
)

// pullTemplate has the gaps WHAT and HOW.
const pullTemplate = `## What changes

<!-- Say what a user will notice. -->
WHAT

## Checklist

- [ ] The tests pass
- [ ] This breaks the API <!-- If so, tell @mona. -->

<details>
<summary>How it was tested</summary>

HOW

</details>
`

// requiredChecks are the targets of the Makefile that have to pass before a merge.
var requiredChecks = []string{"test", "commits", "signoff", "title"}

// ruledFiles are those of a repository with rules. Its tests need the submodule, and the logo's real content.
var ruledFiles = map[string]string{
	".commitlintrc.json":              `{"extends": ["@commitlint/config-conventional"]}`,
	".gitea/pull_request_template.md": pullTemplate,
	"login.txt":                       "timeout=none\n",
	"logo.png":                        "\x00the old logo\n",
	"Makefile": `BASE = $(or $(LAUNCH_BASE),origin/main)
COMMITLINT = $(HOME)/node_modules/.bin/commitlint
test:
	@test -f lib/README.md
	@grep -q logo logo.png
	@grep -q '^timeout=[0-9]*s' login.txt || { echo 'FAIL: the timeout has no unit'; exit 1; }
commits:
	@$(COMMITLINT) --strict --from $(BASE)
signoff:
	@for c in $$(git rev-list $(BASE)..); do git log -1 --format='%(trailers)' $$c | grep -qxF "$$(git log -1 --format='Signed-off-by: %an <%ae>' $$c)" || exit 1; done
title:
	@echo "$$TITLE" | $(COMMITLINT)
`,
	"work.sh": `set -e
case $1 in
start) echo timeout=30 > login.txt; printf '\0the new logo\n' > logo.png; echo trace > debug.log ;;
repair) echo timeout=30s > login.txt; rm debug.log ;;
review) echo timeout=10s > login.txt ;;
resolve) grep -q '^<<<<<<<' login.txt; test -f lib/retry.txt; grep -q banner banner.png; echo timeout=10s retries=3 > login.txt ;;
esac
`,
}

// addRules pushes the files, with Git LFS and a submodule, and protects the default branch.
func (m *team) addRules(t *testing.T) {
	t.Helper()
	// Node.js finds packages in any directory above a clone.
	require.NoError(t, os.Symlink("/opt/agents/commitlint/node_modules", filepath.Join(m.Home, "node_modules")))
	for name, text := range ruledFiles {
		m.write(t, filepath.Join("hello", name), text)
	}
	m.library = m.repo.Repo(t)
	m.shell(t, `git lfs install; git lfs track '*.png'; git submodule add `+m.library.Page()+`.git lib
		git add -A; git commit -sm 'build: add the rules'; git push`)
	m.repo.Do(t, giteatest.Owner, http.MethodPost, m.repo.Path("branch_protections"), giteatest.Object{
		"rule_name": "main", "enable_push": true, "required_approvals": 1, "block_on_rejected_reviews": true,
		"enable_status_check": true, "status_check_contexts": requiredChecks,
	}, nil)
}

// freshClone clones a branch, and returns the beginning of a script that runs there.
func (m *team) freshClone(t *testing.T, branch string) string {
	t.Helper()
	dir, err := os.MkdirTemp(m.Home, "clone") //nolint:usetesting // it has to be below node_modules
	require.NoError(t, err)
	m.shell(t, "git clone -q --recurse-submodules --branch "+branch+" "+m.repo.Page()+".git "+dir)
	return "cd " + dir + "; "
}

// runCI runs the required checks on the pull request, reports them to Gitea, and returns those that have failed.
func (m *team) runCI(t *testing.T) (failed []string) {
	t.Helper()
	inClone := m.freshClone(t, m.branch(t))
	for _, check := range requiredChecks {
		cmd := m.command(inClone + "make " + check)
		cmd.Env = append(cmd.Environ(), "TITLE="+m.onlyPull(t).Title)
		state := "success"
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Logf("make %s:\n%s", check, out)
			state = "failure"
			failed = append(failed, check)
		}
		m.pull.Status(t, check, state)
	}
	return failed
}
