package follow

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/githubsync/internal/feedback"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// mergeWait is how long GitHub gets to find out whether a pull request can be merged.
const mergeWait = 15 * time.Second

// watchedPulls is what a replica has last read of linked pull requests.
type watchedPulls struct {
	pulls inbound.PullMemory
	// pullOptions are the options of the hook that decide what a reading stores.
	pullOptions   string
	stampRequests int
	// merging is set if GitHub was trying a merge in the latest poll, and waitedAt is when a poll last waited for that.
	merging  bool
	waitedAt time.Time
}

// watcher returns the watcher of some repositories. A page of stamps costs one point. Checks take three conditional
// requests for each pull request, and a denied request is never free.
func (t *turn) watcher(repos ...repository) *inbound.Watcher {
	if options := fmt.Sprintf("%q %q", t.Hook.ReviewBots, t.Hook.IgnoreChecks); t.pullOptions != options {
		t.watchedPulls = watchedPulls{pullOptions: options}
	}
	all := []inbound.Activity{inbound.Active, inbound.Recent, inbound.Idle, inbound.Failing}
	pace := inbound.PullPace{
		Budget: t.Timing.Limit / 2, Keep: 2 * window.GitHubOverlap, StampsMax: githubapi.PullsMax, ReadsMax: githubapi.PullsMax, MaxAge: 6 * time.Hour,
		Probes: []inbound.ProbeRate{
			{For: all, Max: 20, Gap: min(15*time.Second, t.Interval()), RestOf: checksRest},
			{For: []inbound.Activity{inbound.Active}, Max: 3},
		},
	}
	if t.Fast { // pull requests must not delay the next poll's labels and comments
		pace.Budget = min(pace.Budget, t.Interval()*3/4)
	}
	f := forge{turn: t, byName: make(map[string]*repository)}
	for i := range repos {
		name, _ := provider.ParsePull(tracker.LinkKey(githubsync.PullURL(repos[i].HTMLURL, 1)))
		f.byName[name] = &repos[i]
	}
	return &inbound.Watcher{
		PullMemory: &t.pulls, Store: t.Store, Hook: t.Hook, Follow: t.HookFollow, Forge: f, Feed: t.feed(),
		Pace: pace, Began: t.Began, Interval: t.Interval(), Pause: t.Pause, Note: t.Note, MayReadBacklog: t.mayReadBacklog,
	}
}

// checksRest grows with the time for which a pull request has not changed.
func checksRest(activity inbound.Activity, unchanged time.Duration) time.Duration {
	if activity == inbound.Idle {
		return min(10*time.Minute, unchanged/4)
	}
	return min(5*time.Minute, max(unchanged, 15*time.Second)/20)
}

// compareOpenPulls reads the open, linked pull requests that have changed. A quiet poll spends no point on settled ones.
func (t *turn) compareOpenPulls(ctx context.Context) error {
	w := t.watcher(t.repos...)
	active := slices.ContainsFunc(w.Open, func(p *inbound.WatchedPull) bool { return p.Activity(t.Began) == inbound.Active })
	if settled := t.quiet && !t.merging && !active; settled && len(w.Open) <= githubapi.PullsMax {
		w.Pace.StampsMax = 0
	}
	t.merging = false
	t.stampRequests = 0
	err := w.Run(ctx)
	t.Again = inbound.Sooner(t.Again, w.Again())
	return poll.Classify(err)
}

// readChanged reads the linked pull requests among some changed issues, unless that was done since their change.
func (t *turn) readChanged(ctx context.Context, r *repository, pulls []changedPull) error {
	for _, pull := range pulls {
		f := pull.Found
		url, err := t.linkedURL(ctx, r, f)
		if err != nil {
			return err
		}
		if url == "" {
			continue
		}
		w := t.watcher(*r)
		p := w.Watch(url, t.Began)
		closed := f.Issue.State == stateClosed
		changed := p.Stamp.UpdatedAt.Before(f.Issue.UpdatedAt) || closed != p.Stamp.Closed
		switch {
		case !changed && p.Failure == nil, p.Failure != nil && !p.ReadAt.Before(t.Began):
		case t.hurried():
			p.Failure = errHurried
		default:
			if err := w.Read(history.WithEarlier(ctx, t.earlierComments(ctx, r, pull)), p); err != nil {
				return poll.Classify(err)
			}
		}
		if closed && p.Failure != nil { // compareOpenPulls retries only open ones
			_ = t.skip(ctx, "reviews", p.Failure, f)
		}
	}
	return nil
}

// forge is GitHub's inbound.Forge.
type forge struct {
	*turn
	byName map[string]*repository // as in the URLs of its pull requests
}

func (f forge) Batch(repo string) string {
	switch r := f.byName[strings.ToLower(repo)]; {
	case r == nil, r.PullsDenied, f.failed[r.ID]:
		return ""
	case f.Hook.AppID != 0: // an App has a token for each owner
		return ownerOf(repo)
	}
	return "all"
}

func (f forge) Stamps(ctx context.Context, pulls []*inbound.WatchedPull) (stamps []provider.PullStamp, _ error) {
	f.stampRequests = 1 // each installation has its own limit
	c, err := f.client(ctx, f.byName[pulls[0].Repo].FullName)
	if err != nil {
		return nil, err
	}
	var ids []string
	for _, p := range pulls {
		ids = append(ids, p.Stamp.ID)
	}
	found, err := c.PullStamps(ctx, ids)
	if err != nil {
		return nil, err
	}
	for _, stamp := range found {
		f.awaitMerge(stamp)
		stamps = append(stamps, feedback.Stamp(stamp))
	}
	return stamps, nil
}

func (f forge) Checks(ctx context.Context, commit provider.Commit) ([]tracker.Check, error) {
	repo := f.byName[commit.Repo].FullName
	c, err := f.client(ctx, repo)
	if err != nil {
		return nil, err
	}
	checks, err := c.CommitChecks(ctx, repo, commit.ID, f.Hook.AppID)
	if githubapi.Denied(err) {
		return nil, nil
	}
	return feedback.Neutral(checks), err
}

func (f forge) Read(ctx context.Context, p *inbound.WatchedPull) (*inbound.PullReading, error) {
	r := f.byName[p.Repo]
	c, err := f.client(ctx, r.FullName)
	if err != nil {
		return nil, err
	}
	reader := feedback.Reader{Cards: *f.shared(), Hook: f.Hook, Follow: f.HookFollow, Trust: f.Trust}
	read, err := reader.Read(ctx, c, r.FullName, p.Number, f.since(r.ID, p.Number, f.place(r.ID).Since).Add(-window.GitHubOverlap))
	if err != nil {
		return nil, err
	}
	f.awaitMerge(&read.Stamp)
	return &inbound.PullReading{Stamp: feedback.Stamp(&read.Stamp), Checks: feedback.Neutral(read.Checks)}, read.Unread
}

// awaitMerge has the next poll come soon if GitHub has only begun to try a merge. Otherwise the base of a busy
// repository would have moved again at each catch-up.
func (t *turn) awaitMerge(stamp *githubapi.PullStamp) {
	if stamp == nil || stamp.State != "OPEN" || stamp.Mergeable != "UNKNOWN" {
		return
	}
	t.merging = true
	if t.Began.Sub(t.waitedAt) >= t.Timing.Every {
		t.waitedAt = t.Began
		t.Again = mergeWait
	}
}
