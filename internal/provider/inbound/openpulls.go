package inbound

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// Open pull requests change without notice: no webhook reports a moved base, and no list of changes a finished
// check. So polls probe their checks and stamps, and read those that differ from the Memory.

const (
	// How many open pull requests one poll reads, with and without webhooks.
	pullsPerPoll     = 50
	pullsPerFastPoll = 10
	// pullsForMax is how long it may take for that if the interval is longer.
	pullsForMax = 30 * time.Second
	// listEvery is how often the store is asked for new links, and a failed reading is repeated.
	listEvery = 12 * time.Second
	// stampsEvery is how often the stamps are compared.
	stampsEvery = time.Minute
	// rereadEvery is how often one pull request is read regardless, for what no probe shows: a resolved
	// conversation, or a reviewer who has got access.
	rereadEvery = 10 * time.Minute
	// periodsInterval is the interval of polls that these periods are meant for. A shorter one shortens them too.
	periodsInterval = 4 * time.Second
)

// period adapts one of the periods to the interval. A catch-up, and a poll at the user's own interval, probe everything.
func (t *Turn) period(usual time.Duration) time.Duration {
	if !t.Fast && usual < rereadEvery {
		return 0
	}
	share := float64(t.Interval) / float64(periodsInterval)
	return time.Duration(float64(usual) * min(1, share))
}

// hasTime reports whether the next poll is not due yet.
func (t *Turn) hasTime(now time.Time) bool {
	return t.Interval == 0 || now.Sub(t.began) < min(t.Interval, pullsForMax)
}

// readOpenPulls reads those of the hook's open, linked pull requests that have changed, until the next poll is due.
func (h *Handler) readOpenPulls(ctx context.Context, t *Turn) error {
	if _, ok := t.client.(provider.PullReader); !ok {
		return nil
	}
	open, err := h.listOpenPulls(ctx, t)
	if err != nil || len(open) == 0 {
		return err
	}
	if err := h.probePulls(ctx, t, open); err != nil {
		return err
	}
	if err := h.readStalePulls(ctx, t, open); err != nil {
		return err
	}
	for _, w := range open {
		if w.failure != nil {
			t.Note(nameOf(&pullReport(w.url).Issue.External), w.failure)
		} else if w.stale && w.notBefore.After(t.began) {
			t.Again = tracker.MergeDoubtFor
		}
	}
	return nil
}

// listOpenPulls returns the pull requests to watch, by URL, and forgets the others.
func (h *Handler) listOpenPulls(ctx context.Context, t *Turn) ([]*watchedPull, error) {
	m := t.Memory
	if t.began.Sub(m.listedAt) >= t.period(listEvery) {
		urls, err := engine.Links{Store: h.Store, Hook: t.Hook}.OpenPulls(ctx)
		if err != nil {
			return nil, err
		}
		pulls := make(map[string]*watchedPull, len(urls))
		for _, url := range urls {
			if t.Hook.Follows(pullReport(url).Issue.Repo) {
				pulls[url] = m.watch(url)
			}
		}
		m.pulls = pulls
		m.listedAt = t.began
	}
	return slices.SortedFunc(maps.Values(m.pulls), func(a, b *watchedPull) int { return cmp.Compare(a.url, b.url) }), nil
}

// probePulls finds the pull requests that have to be read.
func (h *Handler) probePulls(ctx context.Context, t *Turn, open []*watchedPull) error {
	known := slices.DeleteFunc(slices.Clone(open), func(w *watchedPull) bool {
		return w.readAt.IsZero() || w.failure != nil || !w.readAt.Before(t.began)
	})
	prober, ok := t.client.(provider.PullProber)
	if !ok || len(known) == 0 {
		for _, w := range known {
			w.stale = true
		}
		return nil
	}
	m := t.Memory
	oldest := slices.MinFunc(known, func(a, b *watchedPull) int { return a.readAt.Compare(b.readAt) })
	if min(t.began.Sub(m.rereadAt), t.began.Sub(oldest.readAt)) >= t.period(rereadEvery) {
		m.rereadAt = t.began
		oldest.stale = true
	}
	for _, level := range []activity{active, recent, idle} {
		if err := h.probeChecks(ctx, t, prober, level, known); err != nil {
			return err
		}
	}
	if t.began.Sub(m.stampedAt) < t.period(stampsEvery) {
		return nil
	}
	m.stampedAt = t.began
	return probeStamps(ctx, prober, known)
}

// probeChecks compares the checks of the next pull requests with an activity, and reads one at once if they differ.
func (h *Handler) probeChecks(ctx context.Context, t *Turn, prober provider.PullProber, level activity, known []*watchedPull) error {
	rate := probeRates[level]
	due := slices.DeleteFunc(slices.Clone(known), func(w *watchedPull) bool {
		rests := t.began.Sub(w.probedAt) <= t.period(rate.rest)
		return rests || w.stamp.Head == "" || w.activity(t.began) != level
	})
	slices.SortStableFunc(due, func(a, b *watchedPull) int { return a.probedAt.Compare(b.probedAt) })
	gap := max(t.period(rate.gap), time.Millisecond)
	elapsed := min(t.began.Sub(t.Memory.probedAt[level]), max(t.Interval, gap))
	for _, w := range due[:min(len(due), max(0, int(elapsed/gap)), pullsPerPoll)] {
		t.Memory.probedAt[level] = t.began
		w.probedAt = t.began
		part, cancel := provider.Share(ctx)
		checks, err := prober.Checks(part, provider.Commit{Repo: pullReport(w.url).Issue.Repo, ID: w.stamp.Head})
		cancel()
		if endsPoll(ctx, err) {
			return err
		}
		if err != nil || digestOf(checks) != w.checks { // the reading records a lasting error
			if err := h.readWatched(ctx, t, w); err != nil {
				return err
			}
		}
		if !t.hasTime(h.Store.Now()) {
			break
		}
	}
	return nil
}

// probeStamps marks the pull requests whose stamps have changed or can't be read.
func probeStamps(ctx context.Context, prober provider.PullProber, known []*watchedPull) error {
	byRepo := make(map[string]map[int64]*watchedPull)
	for _, w := range known {
		issue := pullReport(w.url).Issue
		if byRepo[issue.Repo] == nil {
			byRepo[issue.Repo] = make(map[int64]*watchedPull)
		}
		byRepo[issue.Repo][issue.Number] = w
	}
	for repo, pulls := range byRepo {
		part, cancel := provider.Share(ctx)
		stamps, err := prober.PullStamps(part, repo, slices.Sorted(maps.Keys(pulls)))
		cancel()
		if endsPoll(ctx, err) {
			return err
		}
		for number, w := range pulls {
			if err != nil || !w.stamp.Equal(stamps[number]) {
				w.stale = true
			}
		}
	}
	return nil
}

// readStalePulls reads the next stale pull requests, and at least one.
func (h *Handler) readStalePulls(ctx context.Context, t *Turn, open []*watchedPull) error {
	due := slices.DeleteFunc(slices.Clone(open), func(w *watchedPull) bool {
		return !w.stale || w.notBefore.After(t.began) || w.url <= t.Follow.PullsAfter
	})
	limit := pullsPerPoll
	if t.Fast {
		limit = pullsPerFastPoll
	}
	for i, w := range due {
		if i > 0 {
			if i == limit || !t.hasTime(h.Store.Now()) {
				return nil
			}
			if err := t.Pause(ctx); err != nil {
				return err
			}
		}
		t.Follow.PullsAfter = w.url // also before an error, so that none holds up the others
		if err := h.readWatched(ctx, t, w); err != nil {
			return err
		}
	}
	t.Follow.PullsAfter = ""
	return nil
}

// readWatched reads and applies a pull request. It returns only errors that end the poll.
func (h *Handler) readWatched(ctx context.Context, t *Turn, w *watchedPull) error {
	w.stale = true
	a := h.polledApplier(t, pullReport(w.url))
	err := t.apply(ctx, a, h.Store.Now())
	if endsPoll(ctx, err) {
		return err
	}
	if err != nil {
		w.failure = err
		w.notBefore = t.began.Add(t.period(listEvery))
		return nil //nolint:nilerr // each poll notes it, until a reading succeeds
	}
	return h.remember(ctx, t, w, a.read, false)
}

// remember records that a pull request was applied. read is nil if the token can't see it.
func (h *Handler) remember(ctx context.Context, t *Turn, w *watchedPull, read *tracker.PullRequest, listed bool) error {
	stored, err := engine.Links{Store: h.Store}.Feedback(ctx, t.Hook.TenantID, w.url)
	if err != nil {
		return err
	}
	w.stale = false
	w.failure = nil
	w.notBefore = time.Time{}
	w.readAt = t.began
	w.probedAt = t.began
	if read == nil {
		w.stamp = provider.PullStamp{}
		return nil
	}
	w.update(read, t.began, listed)
	doubted := stored != nil && stored.Feedback.Merge == tracker.MergeDoubtful
	if doubted && w.stamp.Merge == tracker.MergeDoubtful { // a second reading decides
		w.stale = true
		w.notBefore = stored.Feedback.DoubtedAt.Add(tracker.MergeDoubtFor)
	}
	return nil
}
