package policies

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/listener"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/pipenet"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/server"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// drillRun plays a drill. The stage's lock guards issues, ongoing and injected.
type drillRun struct {
	*stage
	drill   drill
	times   drillTimes
	replica *server.Server
	// toServer reaches the replica in virtual time. It is nil while the server is down.
	toServer atomic.Pointer[http.Transport]
	issues   []*watchedIssue
	ongoing  []incident
	// injected counts the failed requests, the renames and the stops.
	injected map[incidentKind]int
}

// cue is something to do at a time.
type cue struct {
	at time.Duration
	do func()
}

func newDrillRun(t *testing.T, d drill, times drillTimes) *drillRun {
	t.Helper()
	return &drillRun{stage: newStage(t, scene{tracker: d.tracker, feed: d.feed}), drill: d, times: times, injected: map[incidentKind]int{}}
}

// playDrill plays a drill in virtual time.
func playDrill(t *testing.T, d drill) (harms []harm, injected map[incidentKind]int) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		r := newDrillRun(t, d, virtualTimes)
		r.URL = virtualURL
		r.Client.Transport = serverProxy{r}
		r.useStandIn()
		r.prepare()
		harms = r.perform()
		injected = r.injected
		r.stopServer()
		r.courier.sending.Wait()
	})
	return harms, injected
}

// idleTimer matches the idle of a drill's trigger that has no schedule.
var idleTimer = lazyregexp.MustCompile(`(on: \{board: team\}\n    if: .*\n    )idle:`)

// prepare opens and imports the issues, and saves the policy.
func (r *drillRun) prepare() {
	r.importIssues()
	file := r.drill.policyFile(r.times)
	// The incidents are timed for timers that count from now, as those of `for` do. The edit to idle keeps that start.
	r.apply(idleTimer.ReplaceAllString(file, "${1}for:"))
	time.Sleep(2 * time.Second) // the drills' first cues are timed for this
	wait.Until(r.t, "the start of the timers", r.timersHaveStarted)
	r.apply(file)
}

// timersHaveStarted reports whether the existing cards have the rows of each saved timer.
func (r *drillRun) timersHaveStarted() bool {
	subs, err := r.Mem.Subscriptions().List(r.t.Context(), tenant)
	require.NoError(r.t, err)
	isStarting := func(sub trigger.Subscription) bool { return sub.Timer.ID != "" && !sub.Schedule.Backfill.Done }
	if slices.ContainsFunc(subs, isStarting) {
		return false
	}
	head, err := r.Mem.HeadGet(r.t.Context(), tenant)
	if errors.Is(err, tracker.ErrNotFound) { // no issue exists yet
		return true
	}
	require.NoError(r.t, err)
	return head.Cursor >= head.Seq
}

func (r *drillRun) importIssues() {
	r.site.transport = trackerProxy{r, r.site.transport}
	for n, p := range r.drill.plots {
		w := &watchedIssue{plot: p, title: fmt.Sprint("issue ", n)}
		r.issues = append(r.issues, w)
		if len(p.acts) == 0 || p.acts[0].does != opens {
			r.edit(w, opens)
		}
		if p.label != "" {
			r.edit(w, "+"+p.label)
		}
	}
	time.Sleep(r.times.age)
	r.startServer()
	r.createTokens(r.t.Context())
	r.apply(board + archiveColumn)
	r.connect()
	r.began = time.Now()
}

func (r *drillRun) startServer() {
	if r.courier == nil {
		r.replica = r.startReplica(r.t.Context())
		return
	}
	socket, transport := pipenet.Listen(r.t)
	// No connection is reused. With DisableKeepAlives, the server would close the pipe before it has read a rejected body.
	transport.MaxIdleConnsPerHost = -1
	r.replica = r.startReplica(listener.With(r.t.Context(), socket))
	r.toServer.Store(transport)
}

func (r *drillRun) stopServer() {
	r.toServer.Store(nil)
	time.Sleep(time.Millisecond) // a webhook of this instant still connects
	r.replica.Stop()
}

func (r *drillRun) isDown() bool { return r.courier != nil && r.toServer.Load() == nil }

// perform plays the acts and the incidents, lets triggerd recover, and judges each issue.
func (r *drillRun) perform() (harms []harm) {
	for _, c := range r.cues() {
		time.Sleep(time.Until(r.began.Add(c.at)))
		c.do()
	}
	time.Sleep(r.times.recovery / 2)
	r.retryWritesOfQuietIssues()
	r.compare()
	time.Sleep(r.times.recovery)
	for _, e := range r.endings() {
		harms = append(harms, e.judge()...)
	}
	return harms
}

func (r *drillRun) cues() (cues []cue) {
	for _, i := range r.drill.incidents {
		cues = append(cues, cue{i.at, func() { r.begin(i) }}, cue{i.at + i.lasts, func() { r.end(i) }})
	}
	for _, w := range r.issues {
		for _, a := range w.acts {
			cues = append(cues, cue{a.at, func() { r.edit(w, a.does) }})
		}
	}
	slices.SortStableFunc(cues, func(a, b cue) int { return cmp.Compare(a.at, b.at) })
	return cues
}

func (r *drillRun) edit(w *watchedIssue, does string) {
	if does == archivesCard {
		r.archive(w)
		return
	}
	for _, p := range piecesOf(does) {
		r.exclusively(func() { r.request(w, p) })
	}
}

func (r *drillRun) request(w *watchedIssue, p piece) {
	labelIsGone := p.add == "pinned" && r.injected[pinnedRenamed] > 0
	switch {
	case p.verb == opens:
		w.issue = r.site.open(outsider, w.title)
	case labelIsGone, w.state.unchangedBy(p):
		return
	case p.isComment():
		w.issue.change(outsider, p, fmt.Sprintf("Note %d.", len(w.changes)))
	default:
		w.issue.change(mona, p, "")
	}
	r.observe(w, byPerson)
}

func (r *drillRun) archive(w *watchedIssue) {
	card := r.cardsByTitle()[w.title]
	if card != nil && boardFacts(card.Snapshot())[closed] && !r.isDown() {
		r.call(mona, http.MethodPost, "cards/"+card.ID+"/move", object{"column": "archive"})
	}
}

func (r *drillRun) begin(i incident) {
	switch {
	case i.kind == serverDown:
		r.stopServer()
		r.exclusively(func() { r.injected[i.kind]++ })
	case renamedLabels[i.kind] != "":
		r.exclusively(func() { r.rename(i.kind) })
	case i.kind == writesRejected && r.courier == nil:
		r.setCollaborator(http.MethodDelete)
	default:
		r.breakComments(i, "comments")
		r.exclusively(func() { r.ongoing = append(r.ongoing, i) })
	}
}

func (r *drillRun) end(i incident) {
	switch {
	case i.kind == serverDown:
		r.startServer()
	case renamedLabels[i.kind] != "":
		r.compare()
	case i.kind == writesRejected && r.courier == nil:
		r.setCollaborator(http.MethodPut)
	default:
		r.breakComments(i, "")
		r.exclusively(func() { r.ongoing = slices.DeleteFunc(r.ongoing, func(other incident) bool { return other == i }) })
	}
}

// breakComments makes an unreadable issue fail Linear's lists too, which have its comments without naming it.
func (r *drillRun) breakComments(i incident, field string) {
	if first, ok := r.issues[0].issue.(*linearIssue); ok && i.kind == issueUnreadable {
		first.Break(field)
	}
}

// setCollaborator removes the token's account from the repository of a real Gitea, or adds it.
func (r *drillRun) setCollaborator(method string) {
	repo := r.issues[0].issue.(*giteaIssue).Repo
	repo.Do(r.t, mona, method, repo.Path("collaborators/"+giteatest.Robot), object{"permission": "write"}, nil)
	r.exclusively(func() { r.injected[writesRejected]++ })
}

// rename renames a label if an issue has it.
func (r *drillRun) rename(kind incidentKind) {
	label := renamedLabels[kind]
	labeled := slices.DeleteFunc(slices.Clone(r.issues), func(w *watchedIssue) bool { return !w.state[label] })
	if len(labeled) == 0 {
		return
	}
	switch i := labeled[0].issue.(type) {
	case *giteaIssue:
		i.Repo.RenameLabel(r.t, label, newNameOf(label))
	case *gitHubIssue:
		i.Repo.RenameLabel(mona, label, newNameOf(label))
	case *linearIssue:
		i.server.RenameLabel(label, newNameOf(label))
	}
	r.injected[kind]++
	for _, w := range labeled {
		r.observe(w, byRename)
	}
}

// compare makes the hourly comparison due, which saves an hour of idle polls.
func (r *drillRun) compare() {
	ctx := r.t.Context()
	wait.Until(r.t, "a due comparison", func() bool {
		state, err := trigger.HookStateOf(ctx, r.Mem, tenant, trigger.HookComparisonID(r.hook().ID))
		require.NoError(r.t, err)
		if state.Comparison == nil { // the first one is still due
			return true
		}
		state.Comparison.At = state.Comparison.At.Add(-time.Hour)
		state.Revision++
		return r.Mem.HookStates().Save(ctx, state) == nil
	})
}

// retryWritesOfQuietIssues follows the advice of `triggerd status` where no person has acted.
func (r *drillRun) retryWritesOfQuietIssues() {
	for _, e := range r.endings() {
		if len(e.acts) > 0 || e.card == nil {
			continue
		}
		for _, row := range e.failedWrites() {
			r.call(mona, http.MethodPost, "effects/"+url.PathEscape(row.ID)+"/replay", object{})
		}
	}
}
