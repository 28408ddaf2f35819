//go:build soak

package providertest

import (
	"testing"
	"time"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
)

// keepHouseOnRealGitea starts a server, and returns the function that runs a story on it.
func keepHouseOnRealGitea(t *testing.T) func(name string, story housekeepingStory, feeds ...feed) {
	t.Helper()
	server := giteatest.StartGitea(t)
	return func(name string, story housekeepingStory, feeds ...feed) {
		for _, f := range feeds {
			t.Run(name+" by "+string(f), func(t *testing.T) {
				t.Parallel()
				h := &housekeeping{echoes: 8 * time.Second}
				h.world = newWorld(t, h.useGitea(t, server.Repo(t)), true)
				if f == byPolls {
					h.replica.Stop()
					h.start(2 * time.Second)
				}
				url := "http://" + h.replica.Addr()
				if f == byWebhooks {
					h.gitea.Hook(t, url+"/v1/tenants/"+tenantID+"/hooks/"+hookID, Secret)
				}
				h.prepare(url)
				story(t, h)
			})
		}
	}
}

func TestSoakGiteaDoesWhatWasSaid(t *testing.T) {
	t.Parallel()
	run := keepHouseOnRealGitea(t)
	for name, story := range editStories {
		run(name, story, byPolls)
	}
}

func TestSoakGiteaImportsClosedItems(t *testing.T) {
	t.Parallel()
	h := &housekeeping{echoes: 8 * time.Second}
	subject := h.useGitea(t, giteatest.StartGitea(t).Repo(t))
	story := locksOldItems(h)
	h.world = newWorld(t, subject, true)
	h.replica.Stop()
	h.start(2 * time.Second)
	h.prepare("http://" + h.replica.Addr())
	story(t, h)
}

func TestSoakGiteaClosesAndLocks(t *testing.T) {
	t.Parallel()
	run := keepHouseOnRealGitea(t)
	run("a quiet pull request", closesQuietPull, byPolls, byWebhooks)
	run("a merged pull request", sparesMergedPull, byPolls, byWebhooks)
	run("a closed issue", locksClosedIssue, byPolls, byWebhooks)
	run("a person's lock", followsLock, byPolls)
	run("a token that only reads", reportsReadOnlyToken, byPolls)
	run("no admin", needsAdminToLock, byPolls)
}
