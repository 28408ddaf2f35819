package inbound

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// pullPace is the pace of a provider.PullReader. Its periods are meant for a poll every four seconds, and a shorter
// interval shortens them too. A catch-up, and a poll at the user's own interval, probe everything.
func (t *Turn) pullPace() PullPace {
	const perPoll, perFastPoll, budgetMax = 50, 10, 30 * time.Second
	second := min(time.Second, t.Interval/4)
	reread := max(600*second, time.Nanosecond)
	reads := perFastPoll
	if !t.Fast {
		second = 0
		reads = perPoll
	}
	return PullPace{
		Budget: min(cmp.Or(t.Interval, budgetMax), budgetMax), ListEvery: 12 * second,
		StampsEvery: 60 * second, StampsMax: math.MaxInt, ReadsMax: reads, RereadEvery: reread,
		Probes: []ProbeRate{
			{For: []Activity{Active}, Max: perPoll, Gap: second},
			{For: []Activity{Recent}, Max: perPoll, Gap: 12 * second},
			{For: []Activity{Idle}, Max: perPoll, Gap: 20 * second, Rest: 301 * second},
			{For: []Activity{Failing}, Max: reads, Rest: 12 * second},
		},
	}
}

// readOpenPulls watches the pull requests of a provider.PullReader.
func (h *Handler) readOpenPulls(ctx context.Context, t *Turn) error {
	reader, ok := t.client.(provider.PullReader)
	if !ok {
		return nil
	}
	w := Watcher{
		PullMemory: &t.Memory.PullMemory, Store: h.Store, Hook: t.Hook, Follow: t.Follow, Forge: trackerForge{reader, t, h},
		Feed: h.feed(t.Hook, t.Follow, t.client),
		Pace: t.pullPace(), Began: t.began, Interval: t.Interval, Pause: t.Pause, Note: t.Note,
	}
	err := w.Run(ctx)
	if slices.ContainsFunc(w.Open, func(p *WatchedPull) bool { return p.notBefore.After(t.began) }) {
		t.Again = tracker.MergeDoubtFor
	}
	t.Again = Sooner(t.Again, w.Again())
	return err
}

// trackerForge is the Forge of a provider.PullReader.
type trackerForge struct {
	provider.PullReader
	*Turn
	handler *Handler
}

func (f trackerForge) Batch(repo string) string {
	if !f.Hook.Follows(repo) {
		return ""
	}
	return repo
}

func (f trackerForge) Stamps(ctx context.Context, pulls []*WatchedPull) (stamps []provider.PullStamp, _ error) {
	var numbers []int64
	for _, p := range pulls {
		numbers = append(numbers, p.Number)
	}
	byNumber, err := f.PullStamps(ctx, pulls[0].Repo, numbers)
	if endsPoll(context.WithoutCancel(ctx), err) { // after another error or a timeout, each one is read
		return nil, err
	}
	for _, number := range numbers {
		stamps = append(stamps, byNumber[number])
	}
	return stamps, nil
}

func (f trackerForge) Read(ctx context.Context, p *WatchedPull) (*PullReading, error) {
	a := f.handler.polledApplier(f.Turn, pullReport(p.url))
	if err := f.apply(ctx, a, a.Store.Now()); err != nil {
		return nil, err
	}
	return a.reading(ctx)
}

// reading returns what the applier has read of its pull request.
func (a *applier) reading(ctx context.Context) (*PullReading, error) {
	if a.read == nil {
		return &PullReading{}, nil
	}
	f := a.read.Feedback
	read := &PullReading{Stamp: provider.PullStamp{Head: f.Head, Merge: f.Merge, UpdatedAt: a.read.UpdatedAt}, Checks: f.Checks}
	stored, err := a.links().Feedback(ctx, a.Hook.TenantID, a.read.URL)
	if stored != nil && stored.Feedback.Merge == tracker.MergeDoubtful && f.Merge == tracker.MergeDoubtful {
		read.AgainAt = stored.Feedback.DoubtedAt.Add(tracker.MergeDoubtFor)
	}
	return read, err
}
