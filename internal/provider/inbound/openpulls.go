package inbound

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Open pull requests change without notice: no webhook reports a moved base, and no list of changes a finished
// check. So polls probe their stamps and checks, and read those that differ from the PullMemory.

// Forge reads pull requests for a Watcher.
type Forge interface {
	// Batch names the group of repositories whose stamps one call can read. It is empty if a repository isn't watched.
	Batch(repo string) string
	// Stamps returns a stamp for each pull request of a batch. The zero stamp causes a reading.
	Stamps(ctx context.Context, pulls []*WatchedPull) ([]provider.PullStamp, error)
	// Checks is as in provider.PullProber.
	Checks(ctx context.Context, commit provider.Commit) ([]tracker.Check, error)
	// Read reads a pull request and applies it. If only a part has failed, it may return both results.
	Read(ctx context.Context, pull *WatchedPull) (*PullReading, error)
}

// PullPace says how many requests a forge can afford.
type PullPace struct {
	// Budget is for how long after its start a poll continues with further pull requests.
	Budget time.Duration
	// ListEvery is how often the store is asked for new links, and Keep how long an unlisted pull request is remembered.
	ListEvery, Keep time.Duration
	// StampsEvery is how often stamps are compared. StampsMax and ReadsMax are limits for one poll.
	StampsEvery         time.Duration
	StampsMax, ReadsMax int
	// Some changes show in no probe. If set, RereadEvery is how often the oldest reading is repeated for those,
	// and MaxAge is the age from which any reading is repeated instead of a probe.
	RereadEvery, MaxAge time.Duration
	Probes              []ProbeRate
}

// ProbeRate limits the requests for the checks of some pull requests, so that their number does not multiply the cost.
type ProbeRate struct {
	For []Activity
	// Gap is the time between two probes of any of them, and Max the limit for one poll.
	Gap time.Duration
	Max int
	// Rest is the least time between two probes of a single one. RestOf, if set, replaces it.
	Rest   time.Duration
	RestOf func(_ Activity, unchanged time.Duration) time.Duration
}

// Watcher is one turn's part in watching a hook's open, linked pull requests.
type Watcher struct {
	*PullMemory
	Store  trigger.Store
	Hook   *trigger.Hook
	Follow *trigger.HookFollow
	Forge  Forge
	Pace   PullPace
	// Feed completes the cards of pull requests, if its Reader is a provider.OwnPullReader.
	Feed Feed
	// Began is when the turn began. Interval, Pause and Note are as in Turn.
	Began    time.Time
	Interval time.Duration
	Pause    func(context.Context) error
	Note     func(what string, err error)
	// MayReadBacklog, if set, reports whether the rate limit has room for a read that nobody awaits. If not, it
	// schedules a later turn.
	MayReadBacklog func() bool
}

// Run reads the pull requests that have changed, and notes those that can't be read.
func (w *Watcher) Run(ctx context.Context) error {
	for _, step := range []func(context.Context) error{w.list, w.probeStamps, w.probeChecks, w.readStale, w.completeCards} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	for _, p := range w.Open {
		if p.Failure != nil {
			w.Note("the reviews and checks of "+nameOf(&pullReport(p.url).Issue.External), p.Failure)
		}
	}
	return nil
}

func (w *Watcher) hasTime() bool { return w.Store.Now().Sub(w.Began) < w.Pace.Budget }

func (w *Watcher) mayReadBacklog() bool { return w.MayReadBacklog == nil || w.MayReadBacklog() }

func (w *Watcher) where(wanted func(*WatchedPull) bool) []*WatchedPull {
	return slices.DeleteFunc(slices.Clone(w.Open), func(p *WatchedPull) bool { return !wanted(p) })
}

// list updates Open, and forgets the pull requests that have ended.
func (w *Watcher) list(ctx context.Context) error {
	if w.Pace.ListEvery > 0 && w.Began.Sub(w.listedAt) < w.Pace.ListEvery {
		return nil
	}
	urls, err := links.Links{Store: w.Store, Hook: w.Hook}.OpenPulls(ctx)
	if err != nil {
		return err
	}
	first := w.listedAt.IsZero()
	w.listedAt = w.Began
	w.Open = nil
	for _, url := range urls {
		if repo, _ := provider.ParsePull(url); w.Forge.Batch(repo) != "" {
			p := w.Watch(url, w.Began)
			if first {
				p.backlog = p.ReadAt.IsZero()
			}
			w.Open = append(w.Open, p)
		}
	}
	maps.DeleteFunc(w.pulls, func(_ string, p *WatchedPull) bool { return w.Began.Sub(p.listedAt) > w.Pace.Keep })
	return nil
}

// probeStamps marks the next pull requests as stale if their stamps have changed, and the oldest reading if that is due.
func (w *Watcher) probeStamps(ctx context.Context) error {
	known := w.where(func(p *WatchedPull) bool { return !p.stale && p.Failure == nil && p.ReadAt.Before(w.Began) })
	if len(known) == 0 {
		return nil
	}
	oldest := slices.MinFunc(known, func(a, b *WatchedPull) int { return a.ReadAt.Compare(b.ReadAt) })
	if every := w.Pace.RereadEvery; every > 0 && min(w.Began.Sub(w.rereadAt), w.Began.Sub(oldest.ReadAt)) >= every {
		w.rereadAt = w.Began
		oldest.stale = true
	}
	if w.Began.Sub(w.stampedAt) < w.Pace.StampsEvery {
		return nil
	}
	w.stampedAt = w.Began
	if len(known) > w.Pace.StampsMax {
		known = known[indexAfter(known, w.stampsAfter):]
	}
	batches := make(map[string][]*WatchedPull)
	for _, p := range known[:min(len(known), w.Pace.StampsMax)] {
		name := w.Forge.Batch(p.Repo)
		batches[name] = append(batches[name], p)
		w.stampsAfter = p.url
	}
	for _, pulls := range batches {
		part, cancel := provider.Share(ctx)
		stamps, err := w.Forge.Stamps(part, pulls)
		cancel()
		if endsPoll(ctx, err) {
			return err
		}
		if err != nil {
			w.Note("open pull requests", err)
		}
		for i, stamp := range stamps {
			pulls[i].stale = pulls[i].stale || stamp.ChangedFrom(pulls[i].Stamp)
		}
	}
	return nil
}

// indexAfter returns where a rotation continues after a URL.
func indexAfter(pulls []*WatchedPull, url string) int {
	return max(0, slices.IndexFunc(pulls, func(p *WatchedPull) bool { return p.url > url }))
}

// probeChecks probes the most overdue pull requests of each rate.
func (w *Watcher) probeChecks(ctx context.Context) error {
	if w.probedAt == nil {
		w.probedAt = make([]time.Time, len(w.Pace.Probes))
	}
	for i, rate := range w.Pace.Probes {
		due := w.where(func(p *WatchedPull) bool { return p.overdue(rate, w.Began) >= 1 })
		slices.SortStableFunc(due, func(a, b *WatchedPull) int { return cmp.Compare(b.overdue(rate, w.Began), a.overdue(rate, w.Began)) })
		limit := rate.Max
		if rate.Gap > 0 {
			elapsed := min(w.Began.Sub(w.probedAt[i]), max(w.Interval, rate.Gap))
			limit = min(limit, max(0, int(elapsed/rate.Gap)))
		}
		for _, p := range due[:min(len(due), limit)] {
			w.probedAt[i] = w.Began
			if err := w.probe(ctx, p); err != nil {
				return err
			}
			if !w.hasTime() {
				break
			}
		}
	}
	return nil
}

// probe reads a pull request if its checks have changed, or if its latest reading is incomplete or old.
func (w *Watcher) probe(ctx context.Context, p *WatchedPull) error {
	p.probedAt = w.Began
	expired := w.Pace.MaxAge > 0 && w.Began.Sub(p.ReadAt) >= w.Pace.MaxAge
	if p.Failure != nil || expired {
		return w.Read(ctx, p)
	}
	part, cancel := provider.Share(ctx)
	defer cancel()
	checks, err := w.Forge.Checks(part, provider.Commit{Repo: p.Repo, ID: p.Stamp.Head})
	unchanged := err == nil && digestOf(checks) == p.checks
	if unchanged || endsPoll(ctx, err) {
		return err
	}
	return w.Read(ctx, p) // which records a lasting error
}

// readStale reads the next stale pull requests, and at least one.
func (w *Watcher) readStale(ctx context.Context) error {
	due := w.where(func(p *WatchedPull) bool { return p.isDue(w.Began) })
	reads := 0
	for _, p := range due[indexAfter(due, w.Follow.PullsAfter):] {
		if p.backlog && !w.mayReadBacklog() {
			continue
		}
		if reads > 0 {
			if reads == w.Pace.ReadsMax || !w.hasTime() {
				return nil
			}
			if err := w.Pause(ctx); err != nil {
				return err
			}
		}
		reads++
		w.Follow.PullsAfter = p.url // also before an error, so that none holds up the others
		if err := w.Read(ctx, p); err != nil {
			return err
		}
	}
	w.Follow.PullsAfter = ""
	return nil
}

// Read reads and applies a pull request. It returns only errors that end the poll, and keeps others as its Failure.
func (w *Watcher) Read(ctx context.Context, p *WatchedPull) error {
	p.stale = true
	read, err := w.Forge.Read(ctx, p)
	if endsPoll(ctx, err) {
		return err
	}
	p.record(read, err, w.Began)
	return nil
}
