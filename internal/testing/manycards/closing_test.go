package manycards

import (
	"fmt"
	"net/http"
	"path"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/engine/pace"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/boardmem"
)

// lockWorld has closed issues and as many closed pull requests on GitHub, and a sweep that locks each kind.
type lockWorld struct {
	*world
	reads, locks atomic.Int64
}

func newLockWorld(t *testing.T, each, open int) *lockWorld {
	t.Helper()
	gh := githubtest.InProcess(t, nil)
	s := gitHubRepository(gh, "octo/hello", open)
	s.connection += ", pull_requests: true, import_closed: true"
	repo := gh.Repo("octo/hello")
	repo.Fill(each, func(int) githubtest.IssueSpec { return githubtest.IssueSpec{Title: "Old", Closed: true} })
	for range each {
		repo.OpenPull("bob", githubtest.IssueSpec{Title: "Old"}).Close("bob")
	}
	time.Sleep(time.Hour)
	w := &lockWorld{world: newWorld(t, boardmem.New(), s)}
	time.Sleep(3 * time.Minute)
	s.fail.Store(new(w.count))
	return w
}

func (w *lockWorld) count(r *http.Request) int {
	if path.Base(r.URL.Path) == "lock" {
		w.locks.Add(1)
	}
	if isItem, _ := path.Match("/api/v3/repos/*/*/issues/[0-9]*", r.URL.Path); isItem && r.Method == http.MethodGet {
		w.reads.Add(1)
	}
	return 0
}

func (w *lockWorld) startLocking() {
	for name, cards := range map[string]string{"issues": "issues", "pulls": "pull_requests"} {
		w.apply(fmt.Sprintf(`triggers:
  - {name: %s, on: {board: team, cards: %s, schedule: "0 0 1 7 *"}, when: card.finished, idle: 1m, outsiders: allow, do: {lock: true}}`, name, cards))
		w.call(http.MethodPost, "subscriptions/"+name+"/run", api.RunBody{All: true})
	}
}

func TestW31_ALockSweepReadsEachItemOnce(t *testing.T) {
	t.Parallel()
	for _, items := range []int{40, 160} { // within the quick start, and beyond it
		t.Run(fmt.Sprint(items, " items"), func(t *testing.T) {
			virtual(t, func(t *testing.T) {
				w := newLockWorld(t, items/2, 0)
				before, _ := w.requests()
				w.startLocking()
				hook, err := w.store.Hooks().Get(t.Context(), tenant, "tracker")
				require.NoError(t, err)
				sub, err := w.store.Subscriptions().Get(t.Context(), tenant, "issues")
				require.NoError(t, err)
				work := pace.Work{Hook: hook, Action: sub.Do, Cards: items}
				forIssues := pace.Estimate(work)
				work.Pulls = true
				forecast := (forIssues + pace.Estimate(work)) / 2

				took := w.await("the locks", 3*forecast, func() bool { return w.locks.Load() == int64(items) })

				accepted, rejected := w.requests()
				t.Logf("%v for a forecast of %v; %d readings; %d requests with the polls", took, forecast, w.reads.Load(), accepted-before)
				assert.EqualValues(t, items, w.reads.Load())
				assert.InEpsilon(t, forecast.Seconds(), took.Seconds(), 0.3)
				assert.Zero(t, rejected)
			})
		})
	}
}

func TestW31_AnotherSweepDoesNotStarveLocks(t *testing.T) {
	virtual(t, func(t *testing.T) {
		w := newLockWorld(t, 2, 60)
		w.sweep()
		time.Sleep(2 * time.Minute)
		w.startLocking()
		w.await("the locks", 10*time.Minute, func() bool { return w.locks.Load() == 4 })
		require.Less(t, w.writes(), 2*len(w.issues))
	})
}
