//go:build soak

package policies

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// housekeeping has two cycles and a lock. As after `convert`, its rules name the repository.
const housekeeping = `
triggers:
  - {name: clear, on: {board: team, kinds: [card.activity]}, if: {labels_all: [stale]}, when: $REPO, outsiders: allow, max_per_minute: 3, do: {remove_labels: [stale]}}
  - {name: close, on: {board: team}, if: {labels_all: [stale]}, when: $REPO, idle: 1h, outsiders: allow, do: {move: dropped}}
  - name: replied
    on: {board: team, kinds: [card.commented]}
    if: {labels_all: [needs info]}
    when: $REPO && actor.kind == "human" && actor.login == card.author
    outsiders: allow
    do: {remove_labels: [needs info]}
  - {name: no-reply, on: {board: team}, if: {labels_all: [needs info]}, when: $REPO, for: 1h, outsiders: allow, do: {move: dropped}}
  - {name: lock, on: {board: team}, when: card.finished && !card.locked, idle: 1h, outsiders: allow, do: {lock: true}}
`

// realGap is a gapRun on a real Gitea.
type realGap struct {
	*gapRun
	proxy *briefOutage
}

// warnOnGitea opens an issue for each label, and returns once its card has that label.
func warnOnGitea(t *testing.T, server *giteatest.Server, lost loss, warnings ...string) realGap {
	t.Helper()
	g := gapScene{tracker: gitea, feed: polls, loss: lost, tales: make([]tale, len(warnings))}
	r := realGap{newGapRun(t, g), new(briefOutage)}
	r.site = giteaSite(t, server, r.proxy)
	r.open()
	repo := r.issueAt(0).Repo
	repo.Do(t, mona, http.MethodPut, repo.Path("collaborators/"+giteatest.Robot), object{"permission": "admin"}, nil) // to lock
	r.nameRepository()
	r.install()
	for n, label := range warnings {
		r.items[n].do(step{by: otherBot, does: "+" + label})
	}
	warned := time.Now()
	r.await("the warnings", func() bool {
		labeled := slices.DeleteFunc(r.Events(t), func(e trigger.Event) bool { return e.Kind != tracker.KindLabeled })
		return len(labeled) == len(warnings) && time.Since(warned) > 2*window.Skew
	})
	return r
}

func (r realGap) issueAt(n int) *giteaIssue { return r.items[n].issue.(*giteaIssue) }

func (r realGap) nameRepository() {
	r.rules = strings.ReplaceAll(housekeeping, "$REPO", fmt.Sprintf("card.external.repo == %q", r.issueAt(0).Repo.Name))
}

func (r realGap) makeTimersDue() {
	servertest.SkipSaveGrace(r.t, r.Mem, tenant)
	r.apply(strings.ReplaceAll(r.rules, ": 1h", ": 5s"))
}

// await checks rarely, because a check may ask Gitea.
func (r realGap) await(what string, done func() bool) {
	r.t.Helper()
	if !assert.Eventually(r.t, done, 5*time.Minute, time.Second, what) {
		for _, item := range r.items {
			r.t.Log(r.timelineOf(item))
		}
		r.t.FailNow()
	}
}

func (r realGap) awaitClosedAndLocked(n int) {
	r.t.Helper()
	r.await("the lock", func() bool { return r.issueAt(n).Locked(r.t) })
	require.True(r.t, r.items[n].read()[closed], "issue %d is locked while it is open", n)
}

func (r realGap) awaitCleared(n int) {
	r.t.Helper()
	r.await("the removal of the warning", func() bool {
		got := r.items[n].read()
		return got[closed] || (!got["stale"] && !got["needs info"])
	})
	require.False(r.t, r.items[n].read()[closed], "issue %d was answered\n%s", n, r.timelineOf(r.items[n]))
}

func (r realGap) countRows(matches func(*trigger.Effect) bool) (count int) {
	rows, err := r.Mem.EffectList(r.t.Context(), trigger.EffectQuery{TenantID: tenant, Limit: 1000})
	require.NoError(r.t, err)
	for i := range rows {
		if matches(&rows[i]) {
			count++
		}
	}
	return count
}

var bothCycles = []string{"stale", "needs info", "stale", "needs info"}

// answer answers the first two of bothCycles.
func (r realGap) answer() {
	r.items[0].do(step{by: outsider, does: comments})
	r.items[1].do(step{by: outsider, does: comments})
	r.items[3].do(step{by: mona, does: comments}) // only the author answers this question
	answered := time.Now()
	wait.Until(r.t, "a later second", func() bool { return time.Since(answered) > window.Skew })
}

func (r realGap) expectOnlyUnansweredClosed() {
	r.makeTimersDue()
	r.awaitClosedAndLocked(2)
	r.awaitClosedAndLocked(3)
	r.awaitCleared(0)
	r.awaitCleared(1)
}

func TestSoakGiteaSparesAnsweredIssues(t *testing.T) {
	server := giteatest.StartGitea(t)
	for _, lost := range []loss{connectionLost, dataLost} {
		t.Run(string(lost), func(t *testing.T) {
			r := warnOnGitea(t, server, lost, bothCycles...)
			r.beginGap()
			r.answer()
			if lost == dataLost {
				r.URL = "" // the next server has another port
			}
			r.endGap()
			r.expectOnlyUnansweredClosed()
		})
	}
	t.Run("repository transferred", func(t *testing.T) {
		r := warnOnGitea(t, server, "", bothCycles...)
		repo := r.issueAt(0).Repo
		repo.Do(t, mona, http.MethodPost, "/orgs", object{"username": "heirs"}, nil)
		repo.Do(t, mona, http.MethodPost, repo.Path("transfer"), object{"new_owner": "heirs"}, nil)
		former := repo.Name
		repo.Name = "heirs/" + path.Base(former)
		r.site.connection = strings.Replace(r.site.connection, former, repo.Name, 1)
		r.connect()
		r.await("the cards' new repository", func() bool {
			cards := r.cardsByTitle()
			return cards["Item 0."].External.Repo == repo.Name && cards["Item 1."].External.Repo == repo.Name
		})
		r.answer()
		r.await("the answers", func() bool {
			others := func(e trigger.Event) bool { return e.Kind != tracker.KindCommented || e.Actor.ID != outsider }
			return len(slices.DeleteFunc(r.Events(t), others)) == 2
		})
		r.nameRepository()
		r.expectOnlyUnansweredClosed()
	})
	t.Run("a mass edit pauses the clearing rule", func(t *testing.T) {
		const edited = 12
		r := warnOnGitea(t, server, rulePaused, slices.Repeat([]string{"stale"}, edited+1)...)
		for _, item := range r.items[:edited] {
			item.do(step{by: mona, does: "+bug"})
		}
		r.makeTimersDue()
		r.awaitClosedAndLocked(edited)
		r.await("a waiting closing for each issue that keeps its warning", func() bool {
			stale := slices.DeleteFunc(slices.Clone(r.items[:edited]), func(i *taleItem) bool { return !i.read()["stale"] })
			return len(stale) > 0 && len(stale) == r.countRows(func(row *trigger.Effect) bool {
				return row.State == trigger.StateWaiting && row.Reason == trigger.ReasonAnswered
			})
		})
		r.endGap()
		for n := range edited {
			r.awaitCleared(n)
		}
	})
}

func TestSoakGiteaLocksNoOpenIssue(t *testing.T) {
	r := warnOnGitea(t, giteatest.StartGitea(t), "", "stale", "low")
	blocked := r.issueAt(0)
	blocked.BlockBy(t, otherBot, blocked.Repo.Open(t, mona, "A dependency"))
	r.makeTimersDue()
	r.await("the rejected closing", func() bool {
		return r.countRows(func(row *trigger.Effect) bool { return row.State == trigger.StateFailed }) > 0
	})

	r.items[1].do(step{by: otherBot, does: warns}) // whose lock is due later
	r.awaitClosedAndLocked(1)

	require.False(t, blocked.read()[closed])
	require.False(t, blocked.Locked(t))
}

// briefOutage is a proxy. Once it is armed, the next write begins five seconds of 404.
type briefOutage struct {
	armed atomic.Bool
	until atomic.Int64
}

func (p *briefOutage) RoundTrip(r *http.Request) (*http.Response, error) {
	writesIssue := r.Method != http.MethodGet && strings.Contains(r.URL.Path, "/issues/")
	if writesIssue && p.armed.Swap(false) {
		p.until.Store(time.Now().Add(5 * time.Second).UnixNano())
	}
	if time.Now().UnixNano() >= p.until.Load() {
		return http.DefaultTransport.RoundTrip(r)
	}
	recorder := httptest.NewRecorder()
	http.NotFound(recorder, r)
	response := recorder.Result()
	response.Request = r
	return response, nil
}

func TestSoakGiteaWritesOutlastABrief404(t *testing.T) {
	r := warnOnGitea(t, giteatest.StartGitea(t), "", bothCycles...)
	r.proxy.armed.Store(true)
	r.answer()
	r.awaitCleared(0)
	r.awaitCleared(1)
	require.False(t, r.proxy.armed.Swap(true), "no removal got a 404")

	r.expectOnlyUnansweredClosed()

	require.False(t, r.proxy.armed.Load(), "no closing got a 404")
	require.Zero(t, r.countRows(func(row *trigger.Effect) bool { return row.State == trigger.StateFailed }))
}
