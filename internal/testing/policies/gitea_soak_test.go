//go:build soak

package policies

import (
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/random"
)

// TestSoakPoliciesOnGitea plays 30 stories on a real Gitea, with polling and with webhooks. Nobody pauses between
// steps, except that an issue may go quiet once.
func TestSoakPoliciesOnGitea(t *testing.T) {
	const storiesPerPolicy = 10
	server, seed := giteatest.StartGitea(t), int(random.Seed(t))
	var playing sync.WaitGroup // the scenes mostly wait, so the limit of parallel tests would only slow them down
	// With SQLite, a crowd would make each request take seconds. So the stories overlap, but their runs of steps don't.
	working := make(chan struct{}, 1)
	for _, p := range policies {
		var all []story
		for i := range storiesPerPolicy {
			all = append(all, withoutPauses(stories(p, 1).Example(seed)))
			all[i][0].after = time.Duration(i) * 7300 * time.Millisecond // at different phases of the polls
			seed++
		}
		for _, feed := range []feed{polls, webhooks} {
			sc := scene{policy: p, tracker: gitea, feed: feed, stories: all}
			playing.Go(func() { t.Run(sc.name(), func(t *testing.T) { playOnGitea(t, server, sc, working) }) })
		}
	}
	playing.Wait()
}

func withoutPauses(s story) story {
	for i := range s {
		if s[i].after < warnAfter {
			s[i].after = 0
		}
	}
	return s
}

func playOnGitea(t *testing.T, server *giteatest.Server, sc scene, working chan struct{}) {
	t.Helper()
	s := newStage(t, sc)
	s.working = working
	s.bounds = bounds{tracker: gitea, feed: sc.feed, lag: 25 * time.Second, work: 15 * time.Second, write: 15 * time.Second}
	s.site = giteaSite(t, server, http.DefaultTransport)
	s.start(t.Context())
	histories, faults := s.play()
	firings := 0
	for _, h := range histories {
		firings += len(h.firings)
	}
	t.Logf("%d stories, %d firings", len(histories), firings)
	for _, f := range faults {
		t.Error(f)
	}
}
