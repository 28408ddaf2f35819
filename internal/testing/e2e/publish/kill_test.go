//go:build unix

package publish_test

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// killingGit is a git that kills its runner at the command in the file "step", once the script has run. If it
// does so before the command, it leaves the lock files that a killed git can leave.
const killingGit = `#!/bin/sh
[ -e "$SITE/runs" ] && [ -e "$SITE/step" ] && read -r when command < "$SITE/step" && [ "$command" = "$1" ] || exec "$REAL_GIT" "$@"
rm "$SITE/step"
if [ "$when" = after ]; then
	"$REAL_GIT" "$@"
elif [ "$1" != push ] && [ "$1" != fetch ]; then
	touch "$GIT_DIR/index.lock" "$GIT_DIR/HEAD.lock" "$GIT_COMMON_DIR/$("$REAL_GIT" symbolic-ref HEAD).lock"
fi
kill -KILL $PPID
exit 1
`

const work = `echo work > a; echo '{"text": "The result"}'`

// requireDelivered checks that the script has run once, and that its work has one branch and one pull request.
func (s *site) requireDelivered(run trigger.Run, pullsBefore int) {
	s.Helper()
	s.require(succeeded, run)
	require.Len(s, s.read("runs"), 1, "a retry only publishes")
	require.Len(s, s.repo.Pulls(), pullsBefore+1)
	require.Len(s, s.repo.Branches(s), pullsBefore+1)
	pull := s.repo.Pulls()[pullsBefore]
	require.Equal(s, pull.URL, run.URL)
	require.Equal(s, "The result", run.Text)
	require.Contains(s, pull.Body, "The result")
	require.Equal(s, "work", s.show(pull.Head, "a"))
	require.Equal(s, "1", s.repo.Git(s, "rev-list", "--count", "main.."+pull.Head))
}

// atCreation calls do once, before or after the forge has created a pull request.
func (s *site) atCreation(after bool, do func()) {
	var once sync.Once
	s.forge.Intercept(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		first := false
		if r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, "/pulls") {
			once.Do(func() { first = true })
		}
		if !first {
			next.ServeHTTP(w, r)
			return
		}
		if after {
			next.ServeHTTP(httptest.NewRecorder(), r)
		}
		do()
		w.WriteHeader(http.StatusBadGateway)
	})
}

func TestPublish_RunnerKilledAtEachStep(t *testing.T) {
	t.Parallel()
	steps := map[forgetest.Kind][]string{
		forgetest.Gitea:  {"before update-index", "after commit", "before push", "before creation", "after creation"},
		forgetest.GitHub: {"before commit", "before fetch", "after push", "after creation", "before report"},
	}
	for kind, own := range steps {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()
			killAtEachStep(t, newSite(t, kind), own)
		})
	}
}

func TestPublish_RunnerKilledAtEachStepWithACleanCheck(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.write("setup", "")
	s.write("check", "")
	steps := []string{"after commit", "after worktree", "in setup", "in check", "before push", "after push", "after creation", "before report"}
	killAtEachStep(t, s, steps, "--clean-check", "--setup", `mkdir build && sh "$SITE/setup"`, "--check", `mkdir build/out && sh "$SITE/check"`)
	for i, pull := range s.repo.Pulls() {
		require.Contains(t, passedCleanly.FindStringSubmatch(pull.Body), s.repo.Git(t, "rev-parse", pull.Head), steps[i])
	}
}

// killAtEachStep starts a card for each step, kills the runner there, and requires that a retry delivers the work.
func killAtEachStep(t *testing.T, s *site, steps []string, flags ...string) {
	t.Helper()
	git, err := exec.LookPath("git")
	require.NoError(t, err)
	s.write("git", killingGit)
	clone := s.repo.Clone(t)
	start := func() *runner {
		return s.runner(clone, append([]string{"PATH=" + s.dir + ":" + os.Getenv("PATH"), "REAL_GIT=" + git, "--pull-request"}, flags...)...)
	}
	r := start()
	for n, step := range steps {
		t.Log(step)
		victim := r.Process
		switch when, what, _ := strings.Cut(step, " "); what {
		case "creation":
			s.atCreation(when == "after", func() { _ = victim.Kill() })
		case "report":
			s.onRequest.Store(new(func(r *http.Request, body string) bool {
				if !strings.Contains(body, `"state":"succeeded"`) {
					return false
				}
				_ = victim.Kill()
				// This stands for the minutes after which a silent run is lost.
				if response, err := http.Post(s.front+r.RequestURI, "application/json", strings.NewReader(`{"state": "failed"}`)); err == nil {
					_ = response.Body.Close()
				}
				return true
			}))
		case "setup", "check":
			s.write(what, fmt.Sprintf(`if [ -e a ]; then : > "$0"; kill -KILL %d; fi`, victim.Pid))
		default:
			s.write("step", step+"\n")
		}
		s.newCard(strconv.Itoa(n))
		s.start("ship", work)
		require.EqualError(t, r.Wait(), "signal: killed")
		s.onRequest.Store(nil)
		s.require(failed, s.ended(0))
		r = start()
		s.requireDelivered(s.retry(), n)
		require.NoError(t, os.Remove(filepath.Join(s.dir, "runs")))
	}
}

func TestPublish_MergedBeforeTheRetry(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	r := s.runner(clone, "--pull-request")
	s.atCreation(true, func() { _ = r.Process.Kill() })
	s.round(failed, work)
	s.repo.Squash(t, 1)
	s.runner(clone, "--pull-request")
	require.Equal(t, s.repo.Pulls()[0].URL, s.require(succeeded, s.retry()).URL)
	require.Len(t, s.repo.Pulls(), 1)
	require.Empty(t, s.repo.Branches(t))
}

func TestPublish_ServerKilled(t *testing.T) {
	t.Parallel()
	for _, step := range []string{"git-receive-pack", "pulls"} {
		t.Run(step, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, forgetest.GitHub)
			s.runner(s.repo.Clone(t), "--pull-request")
			missed := make(chan struct{})
			s.forge.Intercept(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
				if r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, step) {
					s.server.Load().Kill()
					miss := sync.OnceFunc(func() { close(missed) })
					s.onRequest.Store(new(func(_ *http.Request, body string) bool {
						if !strings.Contains(body, `"fetch"`) {
							miss()
						}
						return false
					}))
				}
				next.ServeHTTP(w, r)
			})
			s.start("ship", work)
			<-missed
			s.serve()
			s.requireDelivered(s.ended(0), 0)
		})
	}
}

// The steps of a later round that rewrites the branch and its pull request.
func TestPublish_RunnerKilledAtEachStepOfARewrite(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	git, err := exec.LookPath("git")
	require.NoError(t, err)
	s.write("git", killingGit)
	s.write("check", "")
	s.repo.Push(t, "main", "echo '*.png filter=lfs -text' > .gitattributes")
	clone := s.repo.Clone(t)
	start := func() *runner {
		return s.runner(clone, "PATH="+s.dir+":"+os.Getenv("PATH"), "REAL_GIT="+git,
			"--pull-request", "--signoff", "--rewrite", "--check", `echo x > junk; echo x >> README.md; sh "$SITE/check"`)
	}
	r := start()
	branch := s.round(succeeded, work).Work.Branch
	for _, step := range []string{"after update-ref", "after commit-tree", "in check", "before read-tree", "before lfs", "after title", "after push", "after body"} {
		require.NoError(t, os.Remove(filepath.Join(s.dir, "runs")))
		victim := r.Process
		switch _, what, _ := strings.Cut(step, " "); what {
		case "check":
			s.write("check", fmt.Sprint("kill -KILL ", victim.Pid))
		case "title", "body":
			s.afterEdit(what, func() { _ = victim.Kill() })
		default:
			s.write("step", step+"\n")
		}
		s.start("ship", "echo "+step+" > a.png"+describes(fmt.Sprintf(`{"squash": true, "commit_message": %q, "title": %[1]q, "description": %[1]q}`, step)))
		require.EqualError(t, r.Wait(), "signal: killed", step)
		s.require(failed, s.ended(0))
		s.write("check", "")
		s.forge.Intercept(nil)
		r = start()
		require.Equal(t, []string{unfollowed}, s.require(succeeded, s.retry()).Work.Notes, step)

		require.Len(t, s.read("runs"), 1, "%s: a retry only publishes", step)
		require.Equal(t, []string{branch}, s.repo.Branches(t), step)
		require.Equal(t, []string{step}, s.subjects(branch))
		require.Equal(t, []string{"a", "a.png"}, s.files(branch), step)
		require.Len(t, s.repo.Pulls(), 1, step)
		require.Equal(t, step, s.repo.Pulls()[0].Title)
		require.Regexp(t, "(?s)"+step+".*passed on "+s.repo.Git(t, "rev-parse", branch), s.repo.Pulls()[0].Body)
		_, uploaded := s.repo.LFSObject(fmt.Sprintf("%x", sha256.Sum256([]byte(step+"\n"))))
		require.True(t, uploaded, step)
	}
}

// afterEdit calls do when the forge has changed a field of a pull request, before its response is sent.
func (s *site) afterEdit(field string, do func()) {
	s.forge.Intercept(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.Method != http.MethodPatch {
			next.ServeHTTP(w, r)
			return
		}
		var body strings.Builder
		r.Body = io.NopCloser(io.TeeReader(r.Body, &body))
		next.ServeHTTP(w, r)
		if strings.Contains(body.String(), strconv.Quote(field)) {
			do()
		}
	})
}

// The agent amends a pushed commit, and the runner is killed after it has pushed the changed files.
func TestPublish_ARetryAfterADroppedAmendmentAsksNothing(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	git, err := exec.LookPath("git")
	require.NoError(t, err)
	s.write("git", killingGit)
	clone := s.repo.Clone(t)
	args := []string{"PATH=" + s.dir + ":" + os.Getenv("PATH"), "REAL_GIT=" + git, "--pull-request"}
	r := s.runner(clone, args...)
	branch := s.round(succeeded, work).Work.Branch
	s.write("step", "after push\n")
	s.start("ship", "echo more > b; "+commit+" --amend")
	require.EqualError(t, r.Wait(), "signal: killed")
	s.require(failed, s.ended(0))
	require.Equal(t, []string{"a", "b"}, s.files(branch))

	s.repo.Git(t, "update-ref", "refs/heads/"+branch, branch+"^")
	s.runner(clone, args...)
	s.require(succeeded, s.retry())
	require.Equal(t, []string{"a"}, s.files(branch))
}
