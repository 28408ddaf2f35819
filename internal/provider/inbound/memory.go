package inbound

import (
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Memory is what a replica remembers between the polls of a hook, to avoid reading what has not changed. Losing it
// costs only requests. Its zero value is empty.
type Memory struct {
	PullMemory
	revision   int64     // of the hook
	blockersAt time.Time // when blockers were last compared
	comparison Progress
	// earlyCursors are those of pollDuringImport; nil unless an import takes several turns.
	earlyCursors []trigger.HookCursor
}

// PullMemory is what a Watcher keeps between turns. Its zero value is empty.
type PullMemory struct {
	// Open has the open, linked pull requests, ordered by URL.
	Open  []*WatchedPull
	pulls map[string]*WatchedPull // by tracker.LinkKey

	// These say when each periodic part last ran, and where the stamps continue.
	listedAt, stampedAt, rereadAt time.Time
	probedAt                      []time.Time // for each ProbeRate
	stampsAfter                   string

	incomplete incomplete
}

// Len returns the number of pull requests.
func (m *Memory) Len() int { return len(m.pulls) }

// PullReading is what probes are compared with. It is empty if the token can't see the pull request.
type PullReading struct {
	Stamp  provider.PullStamp
	Checks []tracker.Check
	// AgainAt, if set, is when a second reading has to confirm this one.
	AgainAt time.Time
}

// WatchedPull is the result of the latest reading of a pull request.
type WatchedPull struct {
	Repo    string // in lower case
	Number  int64
	Stamp   provider.PullStamp
	ReadAt  time.Time
	Failure error

	url     string
	checks  uint64 // their digest
	running bool   // a check is pending
	// stale is set if it has to be read, which happens from notBefore on.
	stale     bool
	notBefore time.Time
	// backlog is set from the first list until its first reading. Nothing says that it has changed.
	backlog bool
	// activeAt is when its head, its checks or its stamp's Details last changed.
	activeAt, listedAt, probedAt time.Time
}

// Watch returns the entry of a pull request. A new one is stale.
func (m *PullMemory) Watch(url string, now time.Time) *WatchedPull {
	if m.pulls == nil {
		m.pulls = make(map[string]*WatchedPull)
	}
	key := tracker.LinkKey(url)
	if m.pulls[key] == nil {
		repo, number := provider.ParsePull(key)
		m.pulls[key] = &WatchedPull{Repo: repo, Number: number, url: key, stale: true}
	}
	m.pulls[key].listedAt = now
	return m.pulls[key]
}

func (p *WatchedPull) isDue(now time.Time) bool { return p.stale && !p.notBefore.After(now) }

// record keeps the results of Forge.Read.
func (p *WatchedPull) record(read *PullReading, failure error, now time.Time) {
	p.Failure = failure
	p.backlog = false
	p.ReadAt = now
	p.probedAt = now
	p.stale = read != nil && !read.AgainAt.IsZero()
	if read == nil {
		return
	}
	switch {
	case p.Stamp.Head == "":
		p.activeAt = duration.Later(p.activeAt, read.Stamp.UpdatedAt)
		for i := range read.Checks {
			p.activeAt = duration.Later(p.activeAt, read.Checks[i].FinishedAt)
		}
		if p.activeAt.After(now) { // the tracker's clock is ahead
			p.activeAt = now
		}
	case p.Stamp.Head != read.Stamp.Head, p.Stamp.Details != read.Stamp.Details, p.checks != digestOf(read.Checks):
		p.activeAt = now
	}
	p.Stamp = read.Stamp
	p.notBefore = read.AgainAt
	p.checks = digestOf(read.Checks)
	p.running = slices.ContainsFunc(read.Checks, tracker.Check.Running)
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

// Activity says how likely the checks of a pull request are to change.
type Activity int

// A pull request is Active for activeFor after a change, or for runningFor if a check is pending. It is then Recent
// until recentFor. It is Failing while its latest reading is incomplete.
const (
	Active Activity = iota
	Recent
	Idle
	Failing

	activeFor  = time.Minute
	runningFor = time.Hour
	recentFor  = 5 * time.Minute
)

// Activity returns the pull request's activity at a time.
func (p *WatchedPull) Activity(now time.Time) Activity {
	switch quiet := now.Sub(p.activeAt); {
	case p.Failure != nil:
		return Failing
	case quiet < activeFor, p.running && quiet < runningFor:
		return Active
	case quiet < recentFor:
		return Recent
	}
	return Idle
}

// overdue returns the time since the latest probe, as a multiple of the rest. It is 0 if the rate does not apply.
func (p *WatchedPull) overdue(rate ProbeRate, now time.Time) float64 {
	hidden := p.Stamp.Head == "" && p.Failure == nil
	if hidden || p.isDue(now) || !slices.Contains(rate.For, p.Activity(now)) {
		return 0
	}
	if rate.RestOf != nil {
		rate.Rest = rate.RestOf(p.Activity(now), now.Sub(p.activeAt))
	}
	return float64(now.Sub(p.probedAt)) / float64(max(rate.Rest, time.Nanosecond))
}
