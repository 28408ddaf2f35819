//go:build unix

package publish_test

import (
	"fmt"
	"net/http"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/acptest"
	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// awaitStep waits until a run of the latest launch has reached a state, and returns that step's text. None may fail.
func (s *site) awaitStep(want trigger.RunState) (text string) {
	s.Helper()
	s.await(string(want), func() bool {
		for _, step := range s.latest().Run.Steps {
			require.NotEqual(s, failed, step.State, step.Text)
			if text = step.Text; step.State == want {
				return true
			}
		}
		return false
	})
	return text
}

// reject lets the forge respond with a status to the requests whose URL has a text, and counts them.
func (s *site) reject(text string, status int) *atomic.Int32 {
	count := new(atomic.Int32)
	s.forge.Intercept(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if !strings.Contains(r.URL.RequestURI(), text) {
			next.ServeHTTP(w, r)
			return
		}
		count.Add(1)
		w.Header().Set("Retry-After", "1")
		w.WriteHeader(status)
	})
	return count
}

func TestW26_NoCardFailsForTheForge(t *testing.T) {
	t.Parallel()
	for text, status := range map[string]int{"git-upload-pack": http.StatusBadGateway, "git-receive-pack": http.StatusForbidden, "/pulls": http.StatusTooManyRequests} {
		t.Run(http.StatusText(status), func(t *testing.T) {
			tier.SoakUnless(t, status == http.StatusBadGateway)
			t.Parallel()
			s := newSite(t, forgetest.GitHub)
			s.runner(s.repo.Clone(t), "--pull-request")
			s.start("ship", "echo x > a; "+pause)
			s.whilePaused(func() { s.reject(text, status) })
			require.Regexp(t, status, s.awaitStep(trigger.RunDeferred))
			s.forge.Intercept(nil)
			s.awaitStep(succeeded)
			require.Len(t, s.repo.Pulls(), 1)
			require.Len(t, s.read("runs"), 1, "finished work is not repeated")
		})
	}
}

func TestW26_ARestartedRunnerWaitsForTheForge(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	first := s.runner(clone, "--pull-request")
	rejected := s.reject("/", http.StatusServiceUnavailable)
	s.start("ship", "echo x > a")
	require.Contains(t, s.awaitStep(trigger.RunDeferred), "can't be read")
	first.stop()

	rejected.Store(0)
	second := s.command(clone, "--pull-request")
	require.NoError(t, second.Start())
	defer second.stop()
	s.await("its first request", func() bool { return rejected.Load() > 0 })
	s.forge.Intercept(nil)
	s.awaitStep(succeeded)
}

func TestW26_NoCardFailsForARegistry(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.runner(s.repo.Clone(t), "--pull-request", "--setup", "curl -fsS "+s.forge.URL+"/package")
	s.round(failed, "true")
	require.Contains(t, s.logs(), "error: 404")
	s.reject("/package", http.StatusServiceUnavailable)
	s.start("ship", "true")
	require.Contains(t, s.awaitStep(trigger.RunDeferred), "--setup failed")
}

func TestW26_NoCardFailsForAFullDisk(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	if s.refusesSandbox(clone) { // the small disk needs a namespace too
		return
	}
	r := s.command(clone, "--pull-request")
	const mount = `mkdir "$PWD.worktrees"; mount -t tmpfs -o size=2m disk "$PWD.worktrees"; exec "$@"`
	r.Args = append([]string{"bwrap", "--dev-bind", "/", "/", "--unshare-user", "--uid", "0", "--cap-add", "ALL", "--die-with-parent", "sh", "-ec", mount, "sh"}, r.Args...)
	r.Path, _ = exec.LookPath("bwrap")
	require.NoError(t, r.Start())
	defer r.stop()
	s.start("ship", "cat /dev/zero > ../filler 2>/dev/null")
	require.Contains(t, s.awaitStep(trigger.RunDeferred), "disk is full")
}

func TestW26_ARejectedCardFailsAlone(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	const png = "\x89PNG\r\n\x1a\n"
	s.forge.Intercept(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if strings.Contains(r.URL.Path, "/attachments/") {
			fmt.Fprint(w, png)
			return
		}
		next.ServeHTTP(w, r)
	})
	a := acptest.New(t, acptest.Script{Turns: []acptest.Turn{
		{Steps: []acptest.Step{{Write: "a", Text: "a"}}},
		{When: "Fix the login", Steps: []acptest.Step{{Error: "API Error: 400 Could not process image src/quota.png for hunter2hunter2"}}},
	}})
	r := s.runner(s.repo.Clone(t), "MODEL_API_KEY=hunter2hunter2", "--pull-request", "--agent", a.Command)
	s.start("ship ![]("+s.forge.URL+"/attachments/a1)", "")
	require.Contains(t, s.require(failed, s.ended(0)).Text, "Could not process image")
	require.Equal(t, []string{"image/png iVBORw0KGgo="}, a.Texts("image"), "the second try has no images")
	s.newCard("Another")
	s.round(succeeded, "")
	require.NotRegexp(t, "deferred|hunter2", r.printed())
}
