package inbound

import (
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Memory is what a replica remembers between the polls of a hook, to avoid reading what has not changed. Losing it
// costs only requests. Its zero value is empty.
type Memory struct {
	revision int64                   // of the hook
	pulls    map[string]*watchedPull // the open, linked ones, by tracker.LinkKey

	// These say when each periodic part of a poll last ran.
	listedAt, stampedAt, rereadAt, blockersAt time.Time
	probedAt                                  [len(probeRates)]time.Time

	comparison Progress
}

// Len returns the number of pull requests.
func (m *Memory) Len() int { return len(m.pulls) }

// watchedPull is the result of the latest reading of a pull request.
type watchedPull struct {
	url     string
	stamp   provider.PullStamp
	checks  uint64 // their digest
	running bool   // a check is pending
	failure error

	// stale is set if it has to be read, which happens from notBefore on.
	stale     bool
	notBefore time.Time
	// activeAt is when its head or its checks last changed.
	activeAt, readAt, probedAt time.Time
}

// watch returns the entry of a pull request. A new one is stale.
func (m *Memory) watch(url string) *watchedPull {
	key := tracker.LinkKey(url)
	if m.pulls[key] == nil {
		m.pulls[key] = &watchedPull{url: key, stale: true}
	}
	return m.pulls[key]
}

// update records a reading that was applied. listed says that the tracker has just listed it as changed.
func (w *watchedPull) update(pr *tracker.PullRequest, now time.Time, listed bool) {
	f := pr.Feedback
	switch first := w.stamp.Head == ""; {
	case first && !listed:
		w.activeAt = pr.UpdatedAt
		for i := range f.Checks {
			w.activeAt = duration.Later(w.activeAt, f.Checks[i].FinishedAt)
		}
		if w.activeAt.After(now) { // the tracker's clock is ahead
			w.activeAt = now
		}
	case w.stamp.Head != f.Head, w.checks != digestOf(f.Checks):
		w.activeAt = now
	}
	w.stamp = provider.PullStamp{Head: f.Head, Merge: f.Merge, UpdatedAt: pr.UpdatedAt}
	w.checks = digestOf(f.Checks)
	w.running = slices.ContainsFunc(f.Checks, tracker.Check.Running)
}

// digestOf does not depend on the order of the checks.
func digestOf(checks []tracker.Check) (digest uint64) {
	for i := range checks {
		sum := fnv.New64a()
		state := checks[i].State
		if state == provider.CheckTolerated {
			state = tracker.CheckFailed
		}
		fmt.Fprintln(sum, checks[i].Name, state, checks[i].Waits, checks[i].FinishedAt.Unix())
		digest += sum.Sum64()
	}
	return digest
}

// activity says how likely the checks of a pull request are to change.
type activity int

const (
	active activity = iota
	recent
	idle
)

// A pull request is active for activeFor after a change, or for runningFor if a check is pending. It is then recent
// until recentFor.
const (
	activeFor  = time.Minute
	runningFor = time.Hour
	recentFor  = 5 * time.Minute
)

// probeRates limits the requests for checks. gap is the time between two of them for all of a hook's pull requests
// with an activity, so their number does not multiply the cost. rest is the least time for a single one.
var probeRates = [...]struct{ gap, rest time.Duration }{
	active: {gap: time.Second},
	recent: {gap: 12 * time.Second},
	idle:   {gap: 20 * time.Second, rest: 5 * time.Minute},
}

func (w *watchedPull) activity(now time.Time) activity {
	switch quiet := now.Sub(w.activeAt); {
	case quiet < activeFor, w.running && quiet < runningFor:
		return active
	case quiet < recentFor:
		return recent
	}
	return idle
}
