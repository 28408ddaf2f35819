//go:build soak

package providertest

import (
	"testing"
	"time"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestSoakGiteaOwnPulls(t *testing.T) {
	server := giteatest.StartGitea(t)
	t.Run("events", func(t *testing.T) { withEachFeed(t, server, 6*time.Second, firesEachEventOnce) })
	t.Run("paths", func(t *testing.T) { withEachFeed(t, server, 6*time.Second, labelsFollowPaths) })
}

// Gitea must finish a push within two pauses, so this test is in the part policies, which has the machine to itself.
func TestSoakActivePullOnGitea(t *testing.T) {
	t.Parallel()
	withEachFeed(t, giteatest.StartGitea(t), 15*time.Second, neverGoesStale)
}

func withEachFeed(t *testing.T, server *giteatest.Server, pause time.Duration, test func(*pullWorld)) {
	t.Helper()
	for _, f := range []feed{byPolls, byWebhooks} {
		t.Run(string(f), func(t *testing.T) {
			t.Parallel()
			test(realPullWorld(t, server.Repo(t), f, pause))
		})
	}
}

// realPullWorld follows a repository of a real Gitea. With webhooks, it polls only at its start.
func realPullWorld(t *testing.T, repo *giteatest.Repo, f feed, pause time.Duration) *pullWorld {
	t.Helper()
	w := &pullWorld{virtualWorld: &virtualWorld{standIn: standIn{propose: giteaProposer(t, repo)}}, pause: pause}
	spec := trigger.HookSpec{Provider: "gitea", Server: repo.URL, Repositories: []string{repo.Name}, PullRequests: true}
	w.world = newWorld(t, Subject{Spec: spec, Token: repo.Token(t, giteatest.Robot, giteatest.Scopes...)}, false)
	w.replica.Stop()
	w.api.Next = w.counting(w.api.Next)
	w.begin = func() {
		w.makeDoneTerminal()
		if f == byPolls {
			w.start(3 * time.Second)
			return
		}
		w.start(time.Hour)
		repo.Hook(t, "http://"+w.replica.Addr()+"/v1/tenants/"+tenantID+"/hooks/"+hookID, Secret)
	}
	return w
}
