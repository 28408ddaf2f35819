package follow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/githubapi"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/pkg/server/github"
	"github.com/triggerd/triggerd/pkg/server/github/internal/feedback"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// Open pull requests change without notice: no webhook reports a moved base, and no list a finished check. So each
// full poll compares their stamps, which costs one point. Checks take three conditional requests for each pull request,
// so those take turns, and the recently active get more of them.

const (
	// checksGap is the time in which the checks of one pull request may be read.
	checksGap = 15 * time.Second
	// activeMax is how many active pull requests a poll checks besides. They are active for activeFor after a
	// change, or for runningFor while a check is pending.
	activeMax  = 3
	activeFor  = time.Minute
	runningFor = time.Hour
	// checksWait is the longest wait for a turn, unless many wait. It is a quietShare of the time without a change.
	checksWait = 5 * time.Minute
	quietShare = 20
	// idleWait and idleShare replace them once finished checks have not changed for checksWait. A denied request is never free.
	idleWait  = 10 * time.Minute
	idleShare = 4
	// rereadEvery is how often an unchanged pull request is applied again, for cards that were linked since.
	rereadEvery = 6 * time.Hour
	// mergeWait is how long GitHub gets to find out whether a pull request can be merged.
	mergeWait = 15 * time.Second
)

// watchedPulls is what a replica has last read of linked pull requests.
type watchedPulls struct {
	pulls map[string]*watched // by tracker.LinkKey
	// sweptAt is when they were last compared, and waitedAt when that last had to wait for GitHub.
	sweptAt, waitedAt time.Time
	stampRequests     int
	// merging is set if GitHub was trying a merge in the latest comparison.
	merging bool
}

type watched struct {
	repository, number int64
	stamp              githubapi.PullStamp
	checks             uint64 // their digest
	running            bool   // a check is pending
	// options are those of the hook that decide what is stored.
	options string
	// failure is why the latest reading was incomplete. It is repeated in the turn of the checks.
	failure                                error
	listedAt, changedAt, readAt, checkedAt time.Time
}

func (w *watched) active(now time.Time) bool {
	unchanged := now.Sub(w.changedAt)
	return unchanged < activeFor || (w.running && unchanged < runningFor)
}

// due returns how overdue the checks are; less than 1 if they are not.
func (w *watched) due(now time.Time) float64 {
	wait := min(checksWait, max(now.Sub(w.changedAt), checksGap)/quietShare)
	if now.Sub(w.changedAt) >= checksWait && !w.running && w.failure == nil {
		wait = min(idleWait, now.Sub(w.changedAt)/idleShare)
	}
	return float64(now.Sub(w.checkedAt)) / float64(wait)
}

// compared returns a stamp for the comparison with the watched one. While GitHub checks a moved base, the
// mergeability is as it was.
func (w *watched) compared(stamp githubapi.PullStamp) githubapi.PullStamp {
	if stamp.Mergeable == "UNKNOWN" && stamp.HeadRefOid == w.stamp.HeadRefOid {
		stamp.Mergeable = w.stamp.Mergeable
	}
	return stamp
}

func digest(checks []githubapi.CommitCheck) uint64 {
	sum := fnv.New64a()
	for i := range checks {
		fmt.Fprintln(sum, checks[i].Name, checks[i].State, checks[i].Waits, checks[i].FinishedAt.Unix())
	}
	return sum.Sum64()
}

func (t *turn) watch(r *repository, number int64) *watched {
	key := tracker.LinkKey(github.PullURL(r.HTMLURL, number))
	if t.pulls == nil {
		t.pulls = make(map[string]*watched)
	}
	w := cmp.Or(t.pulls[key], &watched{number: number})
	if options := fmt.Sprintf("%q %q", t.Hook.ReviewBots, t.Hook.IgnoreChecks); w.options != options {
		w.options = options
		w.readAt = time.Time{}
	}
	w.repository = r.ID
	w.listedAt = t.Began
	t.pulls[key] = w
	return w
}

// readPull reads a pull request and applies it. It returns only errors that end the turn.
func (t *turn) readPull(ctx context.Context, w *watched) error {
	r := t.repository(w.repository)
	reader := feedback.Reader{Cards: *t.shared(), Hook: t.Hook, Follow: t.HookFollow, Trust: t.Trust}
	var read *feedback.Result
	c, err := t.client(ctx, r.FullName)
	if err == nil {
		read, err = reader.Read(ctx, c, r.FullName, w.number, t.since(r.ID, w.number, t.place(r.ID).Since).Add(-overlap))
	}
	if err != nil && !errors.As(err, new(*trigger.LaunchError)) {
		return &poll.StoreError{Err: err}
	}
	now := t.Store.Now()
	if err == nil {
		if w.readAt.IsZero() {
			w.changedAt = read.Stamp.UpdatedAt
		} else if w.stamp != w.compared(read.Stamp) || w.checks != digest(read.Checks) {
			w.changedAt = now
		}
		t.awaitMerge(&read.Stamp)
		w.stamp = read.Stamp
		w.checks = digest(read.Checks)
		w.running = slices.ContainsFunc(read.Checks, githubapi.CommitCheck.Running)
		err = read.Unread
	}
	if err != nil && !skippable(ctx, err) {
		w.readAt = time.Time{}
		return err
	}
	w.failure = err
	w.readAt = now
	w.checkedAt = now
	return nil
}

// awaitMerge has the next poll come soon if GitHub has only begun to try a merge. Otherwise the base of a busy
// repository would have moved again at each catch-up.
func (t *turn) awaitMerge(stamp *githubapi.PullStamp) {
	if stamp.State != "OPEN" || stamp.Mergeable != "UNKNOWN" {
		return
	}
	t.merging = true
	if t.Began.Sub(t.waitedAt) >= t.Timing.Every {
		t.waitedAt = t.Began
		t.Again = mergeWait
	}
}

// readChanged reads the linked pull requests among some changed issues, unless that was done since their change.
func (t *turn) readChanged(ctx context.Context, r *repository, found []*github.Found) error {
	for _, f := range found {
		if f.Issue.PullRequest == nil || !t.Hook.LinkPullRequests || r.PullsDenied {
			continue
		}
		cards, err := engine.Links{Store: t.Store}.Cards(ctx, t.Hook.TenantID, github.PullURL(r.HTMLURL, f.Issue.Number))
		if err != nil {
			return &poll.StoreError{Err: err}
		}
		if len(cards) == 0 {
			continue
		}
		w := t.watch(r, f.Issue.Number)
		closed := f.Issue.State == stateClosed
		changed := w.stamp.UpdatedAt.Before(f.Issue.UpdatedAt) || closed == (w.stamp.State == "OPEN")
		switch {
		case !changed && w.failure == nil, w.failure != nil && !w.readAt.Before(t.Began):
		case t.hurried():
			w.failure = errHurried
		default:
			if err := t.readPull(ctx, w); err != nil {
				return err
			}
		}
		if closed && w.failure != nil { // compareOpenPulls retries only open ones
			_ = t.skip(ctx, "reviews", w.failure, f)
		}
	}
	return nil
}

// compareOpenPulls reads those of the next open, linked pull requests that have changed.
func (t *turn) compareOpenPulls(ctx context.Context) error {
	open, next, err := t.openPulls(ctx)
	if err != nil {
		return &poll.StoreError{Err: err}
	}
	active := slices.ContainsFunc(open, func(w *watched) bool { return w.active(t.Began) })
	settled := t.quiet && !t.merging && !active
	if settled && len(open) <= githubapi.PullsMax {
		next = slices.DeleteFunc(next, func(w *watched) bool { return !w.readAt.IsZero() })
	}
	t.merging = false
	changed, err := t.changedPulls(ctx, next)
	if err != nil {
		return err
	}
	for i, w := range changed {
		if i > 0 && t.nextIsDue() {
			break
		}
		if err := t.readPull(ctx, w); err != nil {
			return err
		}
		if err := t.Pause(ctx); err != nil {
			return err
		}
	}
	return t.compareDueChecks(ctx, open)
}

// nextIsDue reports whether further pull requests would delay the next fast poll, and so its labels and comments.
func (t *turn) nextIsDue() bool {
	return t.Fast && t.Store.Now().Sub(t.Began) >= t.Interval()*3/4
}

// compareDueChecks compares the checks of the active pull requests, and of those that have waited longest.
func (t *turn) compareDueChecks(ctx context.Context, open []*watched) error {
	now := t.Store.Now()
	extra := activeMax
	turns := max(1, int(min(t.Began.Sub(t.sweptAt), checksWait)/checksGap))
	t.sweptAt = t.Began
	open = slices.DeleteFunc(open, func(w *watched) bool { return w.readAt.IsZero() })
	slices.SortStableFunc(open, func(a, b *watched) int { return cmp.Compare(b.due(now), a.due(now)) })
	for i, w := range open {
		due := i < turns && w.due(now) >= 1
		urgent := w.active(now) && w.checkedAt.Before(t.Began) && !t.nextIsDue()
		if !due && urgent && extra > 0 {
			extra--
			due = true
		}
		if due && t.Store.Now().Sub(t.Began) < t.Timing.Limit/2 {
			if err := t.compareChecks(ctx, w); err != nil {
				return err
			}
		}
		if w.failure != nil {
			t.Note(fmt.Sprint("the reviews and checks of ", t.repository(w.repository).FullName, "#", w.number), w.failure)
		}
	}
	return nil
}

// openPulls returns the open, linked pull requests of the hook's repositories, and those whose stamps are compared
// next. It forgets ended ones.
func (t *turn) openPulls(ctx context.Context) (open, next []*watched, _ error) {
	urls, err := engine.Links{Store: t.Store, Hook: t.Hook}.OpenPulls(ctx)
	if err != nil {
		return nil, nil, err
	}
	repos := make(map[string]*repository)
	for i := range t.repos {
		repos[strings.ToLower(t.repos[i].FullName)] = &t.repos[i]
	}
	after := t.PullsAfter
	t.PullsAfter = ""
	last := ""
	for _, url := range urls {
		name, number := provider.ParsePull(url)
		r := repos[name]
		if r == nil || r.PullsDenied || t.failed[r.ID] {
			continue
		}
		w := t.watch(r, number)
		open = append(open, w)
		switch {
		case url <= after:
		case len(next) < githubapi.PullsMax:
			next = append(next, w)
			last = url
		default:
			t.PullsAfter = last
		}
	}
	maps.DeleteFunc(t.pulls, func(_ string, w *watched) bool { return t.Began.Sub(w.listedAt) > 2*overlap })
	return open, next, nil
}

// changedPulls returns the pull requests that were not read yet, or have another stamp.
func (t *turn) changedPulls(ctx context.Context, open []*watched) (changed []*watched, _ error) {
	byOwner := make(map[string][]*watched)
	for _, w := range open {
		switch {
		case w.readAt.IsZero():
			changed = append(changed, w)
		case w.failure != nil:
		case t.Hook.AppID == 0:
			byOwner[""] = append(byOwner[""], w)
		default: // an App has a token for each
			owner := ownerOf(t.repository(w.repository).FullName)
			byOwner[owner] = append(byOwner[owner], w)
		}
	}
	t.stampRequests = min(1, len(byOwner)) // each installation has its own limit
	for owner, some := range byOwner {
		ids := make([]string, len(some))
		for i, w := range some {
			ids[i] = w.stamp.ID
		}
		var stamps []*githubapi.PullStamp
		c, err := t.client(ctx, owner)
		if err == nil {
			stamps, err = c.PullStamps(ctx, ids)
		}
		if err != nil && !skippable(ctx, err) {
			return nil, err
		}
		if err != nil {
			t.Note("open pull requests", err)
			continue
		}
		for i, w := range some {
			if stamps[i] == nil || w.compared(*stamps[i]) != w.stamp {
				changed = append(changed, w)
			} else {
				t.awaitMerge(stamps[i])
			}
		}
	}
	return changed, nil
}

// compareChecks reads a pull request if its checks have changed, or its latest reading is incomplete or old.
func (t *turn) compareChecks(ctx context.Context, w *watched) error {
	w.checkedAt = t.Store.Now()
	if w.failure == nil && w.checkedAt.Sub(w.readAt) < rereadEvery {
		repo := t.repository(w.repository).FullName
		var checks []githubapi.CommitCheck
		c, err := t.client(ctx, repo)
		if err == nil {
			checks, err = c.CommitChecks(ctx, repo, w.stamp.HeadRefOid, t.Hook.AppID)
		}
		if githubapi.Denied(err) || err == nil && digest(checks) == w.checks {
			return nil
		}
	}
	return t.readPull(ctx, w)
}
