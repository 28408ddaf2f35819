package poll

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	problemMaxBytes = 500
	// notesMax is how many problems Note keeps. A turn can have one for each issue.
	notesMax = 10
	// blockersEvery is the least interval of the polls that read blockers from a provider.Tracker.
	blockersEvery = 4 * time.Second
)

// ErrLater ends a turn that has taken long enough. The next one is due at once.
var ErrLater = errors.New("there is more to do")

// StoreError is an error of the store. It is logged, and is no problem of the hook.
type StoreError struct{ Err error }

func (e *StoreError) Error() string { return e.Err.Error() }

func (e *StoreError) Unwrap() error { return e.Err }

// Turn is the polling of one hook under one lease.
type Turn struct {
	Hook *trigger.Hook
	// Follow is stored by Pause, and after the turn.
	Follow *trigger.HookFollow
	Timing Timing
	Began  time.Time
	// Fast is set if the hook gets no webhooks, and so is polled at Params.Fast.
	Fast bool
	// FastMin is the least interval of such polls. A Poller raises it to stay within a rate limit.
	FastMin time.Duration
	// Again, if set, is the longest wait for the next catch-up.
	Again time.Duration
	// Rest is the least wait for the next turn, even if work is left. A Poller sets it while a rate limit is low.
	Rest time.Duration
	// Problems are shown in the hook's status after the turn.
	Problems []string
	// Outage is set if they concern the whole hook, although the turn has continued.
	Outage bool

	scheduler *Scheduler
	entry     *entry

	saving sync.Mutex // guards the revision of state
	state  *trigger.HookState
	// extendedFrom is the end of the lease before an extension whose result is unknown; otherwise zero.
	extendedFrom time.Time
}

// State returns the state that has a hook's HookFollow. A new one begins now: only later changes count as
// missed.
func State(ctx context.Context, store trigger.Store, hook *trigger.Hook) (*trigger.HookState, error) {
	state, err := trigger.HookStateOf(ctx, store, hook.TenantID, trigger.HookFollowID(hook.ID))
	if err == nil && state.Follow == nil {
		now := store.Now().Truncate(time.Second)
		state.Follow = &trigger.HookFollow{SeenAt: now, ItemsSeenAt: now, ListedAt: now}
	}
	return state, err
}

// begin takes the lease of a hook. It returns nil, and when to check again, if the hook is not due or
// another replica has the lease.
func (s *Scheduler) begin(ctx context.Context, ref trigger.HookRef, e *entry) (*Turn, time.Time, error) {
	now := s.Store.Now()
	hook, err := s.Store.Hooks().Get(ctx, ref.TenantID, ref.ID)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil, now.Add(s.Timing.Every), nil
	}
	if err != nil {
		return nil, now, err
	}
	if hook.IsSocket() && s.Socket != nil {
		s.Socket(ctx, hook)
		return nil, now.Add(s.Timing.Retry), nil
	}
	state, err := State(ctx, s.Store, hook)
	if err != nil {
		return nil, now, err
	}
	follow := state.Follow
	if due := s.dueAt(hook, state, e); due.After(now) {
		return nil, due, nil
	}
	t := &Turn{Hook: hook, Follow: follow, Timing: s.Timing, Began: now, scheduler: s, entry: e, state: state}
	if t.Fast, err = s.isFast(ctx, hook, follow, e.since); err != nil {
		return nil, now, err
	}
	if !hook.ReadsComments() {
		follow.CommentsSince = time.Time{}
	} else if follow.CommentsSince.IsZero() { // earlier comments fire nothing
		follow.CommentsSince = hook.UpdatedAt.Truncate(time.Second)
	}
	if !hook.LinkPullRequests {
		follow.PullsSince = time.Time{}
	} else if follow.PullsSince.IsZero() {
		follow.PullsSince = newsSince(hook, follow, e)
	}
	if follow.ActivitySince.IsZero() {
		follow.ActivitySince = newsSince(hook, follow, e)
	}
	if follow.Revision != hook.Revision { // the edit may have solved it, and this turn may take a while
		follow.Problem = ""
		follow.Notes = nil
	}
	if follow.By == "" { // otherwise the previous turn has not ended, and is still due
		follow.NextAt = now // if this replica dies, another one continues when the lease expires
	}
	follow.Revision = hook.Revision
	err = t.renew(ctx)
	if errors.Is(err, tracker.ErrConflict) {
		return nil, now.Add(s.Timing.StepIn), nil
	}
	return t, now, err
}

// newsSince returns since when something that a hook has not read so far is news: since the hook was saved, or, if
// a version that can't read it has polled the hook, since this replica started.
func newsSince(hook *trigger.Hook, follow *trigger.HookFollow, e *entry) time.Time {
	if follow.Revision == hook.Revision {
		return e.since.Truncate(time.Second)
	}
	return hook.UpdatedAt.Truncate(time.Second)
}

// dueAt returns when this replica may take the lease of a hook.
func (s *Scheduler) dueAt(hook *trigger.Hook, state *trigger.HookState, e *entry) time.Time {
	follow := state.Follow
	due := follow.NextAt
	if follow.Revision != hook.Revision {
		due = hook.UpdatedAt
	}
	if s.Prefers != nil && !s.Prefers("github "+hook.ID) { // the task has this name in all versions, for any provider
		due = due.Add(s.Timing.StepIn)
	} else if started := e.since.Add(s.Timing.Settle); !e.polled && started.Before(due) {
		due = started // webhooks may have been lost until this replica started
	}
	if end := leaseEnd(state); follow.By != s.Name && end.After(due) {
		due = end
	}
	return due
}

// isFast reports whether a hook is polled at Params.Fast. Only webhooks since the latest missed change count
// against that. Without a public address, webhooks from before this replica started don't count either.
func (s *Scheduler) isFast(ctx context.Context, hook *trigger.Hook, follow *trigger.HookFollow, started time.Time) (bool, error) {
	if s.Fast == 0 {
		return false, nil
	}
	deliveries, err := trigger.HookStateOf(ctx, s.Store, hook.TenantID, trigger.HookDeliveriesID(hook.ID))
	if err != nil {
		return false, err
	}
	since := follow.MissedAt
	if s.NoAddress != nil && s.NoAddress(hook) && started.After(since) {
		since = started
	}
	return provider.NoWebhooks(hook, deliveries, since), nil
}

// poll calls the Poller of the hook's provider.
func (t *Turn) poll(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, t.Timing.Limit)
	var keeper sync.WaitGroup
	defer keeper.Wait()
	defer cancel()
	keeper.Go(task.Guard(&t.scheduler.Logger, func() { t.keepLease(ctx) }))
	t.sharePace(ctx)
	t.refreshAccess(ctx)
	if own := t.scheduler.Own[providers.NameOf(&t.Hook.HookSpec)]; own != nil {
		return own(ctx, t)
	}
	return t.pollTracker(ctx)
}

// pollTracker is the Poller of each provider.Tracker.
func (t *Turn) pollTracker(ctx context.Context) error {
	if t.Hook.SyncsBlockers() {
		t.FastMin = blockersEvery
	}
	turn := &inbound.Turn{
		Hook: t.Hook, Follow: t.Follow, Every: t.Timing.Every, Fast: t.Fast, Interval: t.Interval(),
		Memory: MemoryOf[inbound.Memory](t), Pause: t.Pause, Note: t.Note,
	}
	err := t.scheduler.Trackers(ctx, turn)
	t.Again = turn.Again
	t.Outage = t.Outage || turn.Outage
	t.scheduler.imported.Add(turn.Imported)
	t.scheduler.missed.Add(turn.Changes)
	return Classify(err)
}

// Classify returns an error of package inbound, as a StoreError if the store has caused it.
func Classify(err error) error {
	if err == nil || errors.Is(err, ErrLater) || errors.Is(err, inbound.ErrNoBoard) || errors.As(err, new(*trigger.LaunchError)) {
		return err
	}
	return &StoreError{err}
}

// Interval returns the time between the hook's polls.
func (t *Turn) Interval() time.Duration {
	if !t.Fast {
		return t.Timing.Every
	}
	return max(t.FastMin, provider.PollInterval(providers.Of(&t.Hook.HookSpec), t.Hook, t.scheduler.Fast, t.scheduler.Unmetered))
}

// Pause stores Follow, and renews the lease. The turn has to end after any error, which is ErrLater if
// other hooks are to have a turn, or if this one was edited.
func (t *Turn) Pause(ctx context.Context) error {
	if err := t.renew(ctx); err != nil {
		return &StoreError{err}
	}
	if t.scheduler.Store.Now().Sub(t.Began) >= t.Timing.TurnMax || !t.scheduler.current(t.Hook) {
		return ErrLater
	}
	return ctx.Err()
}

// renew stores Follow with a new lease. It returns tracker.ErrConflict if another replica has taken over.
func (t *Turn) renew(ctx context.Context) error {
	now := t.scheduler.Store.Now()
	t.Follow.By = t.scheduler.Name
	t.Follow.Until = now.Add(t.Timing.Lease)
	return t.save(ctx, now)
}

// save stores Follow. A stop does not cancel it, so that the turn can release its lease.
func (t *Turn) save(ctx context.Context, now time.Time) error {
	t.saving.Lock()
	defer t.saving.Unlock()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), trigger.StoreTimeoutDefault)
	defer cancel()
	if !t.extendedFrom.IsZero() {
		if _, err := t.reload(ctx); err != nil {
			return err
		}
		t.extendedFrom = time.Time{}
	}
	t.state.Revision++
	t.state.At = now
	return t.scheduler.Store.HookStates().Save(ctx, t.state)
}

// CountImported counts a card that the import has created.
func (t *Turn) CountImported() { t.scheduler.imported.Add(1) }

// CountMissed counts a change that no webhook has delivered.
func (t *Turn) CountMissed() {
	t.scheduler.missed.Add(1)
	t.Follow.Missed++
	t.Follow.MissedAt = t.scheduler.Store.Now()
}

// end stores the result of a turn, releases the lease, and returns when the next turn is due.
func (t *Turn) end(ctx context.Context, err error) time.Time {
	s, follow := t.scheduler, t.Follow
	stopped, now := ctx.Err() != nil, s.Store.Now()
	if errors.As(err, new(*StoreError)) && !stopped {
		if errors.Is(err, tracker.ErrConflict) {
			return now // another replica continues, or a webhook has stored new statuses
		}
		s.logStoreError(t.Hook.TenantID, t.Hook.ID, err)
		return now.Add(s.storeRetry(t.entry))
	}
	if s.Fast != 0 && !follow.MissedAt.Before(t.Began) {
		t.Fast = true // this turn has found that webhooks are lost
	}
	follow.NextAt = now.Add(t.Rest)
	if !stopped && !errors.Is(err, ErrLater) {
		partial := len(t.Problems)
		if err == nil {
			t.entry.forgetRepositories(t.Problems)
		}
		if err == nil && !t.Outage {
			follow.Notes = t.notes()
		}
		wait := t.explain(err)
		if t.Rest > max(wait, time.Minute) {
			t.Problems = append(t.Problems, t.Hook.Title()+"'s rate limit is low, so polling is slower until it resets")
		}
		outageFirst := slices.Concat(t.Problems[partial:], t.Problems[:partial]) // long notes must not displace it
		problem := tracker.Clip(strings.Join(outageFirst, "; "), problemMaxBytes)
		if problem != "" && problem != follow.Problem {
			s.Logger.Warn().Str("tenant", t.Hook.TenantID).Str("hook", t.Hook.ID).Str("why", problem).Msg("hook: can't sync with the tracker")
		}
		follow.Problem = problem
		follow.OnlyNotes = !t.Outage && partial > 0 && len(t.Problems) == partial
		follow.NextAt = now.Add(max(wait, t.Rest))
	}
	follow.By = ""
	follow.Until = time.Time{}
	if err := t.save(ctx, now); err != nil {
		return now.Add(s.storeRetry(t.entry))
	}
	return follow.NextAt
}

// explain adds the error that has ended the turn to Problems, and returns the wait until the next turn.
func (t *Turn) explain(err error) time.Duration {
	fast := max(t.scheduler.Fast, t.FastMin)
	switch failure, ok := errors.AsType[*trigger.LaunchError](err); {
	case err == nil:
		if t.Fast { // counted from the start, so that pull requests delay no label; a slow tracker still gets a break
			return max(t.Interval()-t.scheduler.Store.Now().Sub(t.Began), t.Interval()/8)
		}
		if t.Again > 0 {
			return min(t.Again, t.Timing.Every)
		}
	case ok && failure.Busy:
		if failure.RetryAfter >= provider.LimitedPause {
			t.Problems = append(t.Problems, t.Hook.Title()+"'s rate limit is reached: the sync continues automatically")
		}
		return max(failure.RetryAfter, time.Second)
	case ok && failure.Permanent:
		t.Note("", err)
	case ok, errors.Is(err, context.DeadlineExceeded):
		t.Problems = append(t.Problems, t.Hook.Title()+" returned an unexpected response, and the request will be retried: "+Message(err))
		wait := t.Timing.Retry
		if t.Fast {
			wait = fast
		}
		if ok {
			return max(wait, failure.RetryAfter)
		}
		return wait
	default:
		t.Problems = append(t.Problems, Message(err))
	}
	return t.Timing.Every
}

// advisor is the cause of an error whose message says what to do better than its status would.
type advisor interface{ Advises() }

// Note adds a problem that concerns only a part of what the hook follows, such as a repository. If what is empty,
// the problem concerns all.
func (t *Turn) Note(what string, err error) {
	if what == "" {
		t.Outage = true
	} else if len(t.Problems) >= notesMax {
		return
	}
	text := Message(err)
	if failure, ok := errors.AsType[*trigger.LaunchError](err); ok && !errors.As(err, new(advisor)) {
		switch failure.Status {
		case http.StatusUnauthorized:
			text = t.Hook.Title() + " no longer accepts the token: give the connection a new one"
		case http.StatusForbidden:
			text = "the token may not read this: grant it read access to issues, pull requests and projects"
		case http.StatusNotFound:
			text = t.Hook.Title() + " does not show this to the token: check the name, and what the token has access to"
		case http.StatusMovedPermanently:
			text = "this was renamed: change it in the connection"
		}
		if failure.Said != "" {
			text += " (" + t.Hook.Title() + " says: " + failure.Said + ")"
		}
	}
	if what != "" {
		text = what + ": " + text
	}
	if errors.As(err, new(*inbound.RepositoryError)) {
		t.entry.noteRepository(what, text)
	}
	t.Problems = append(t.Problems, text)
}

// Message returns the text of an error for people: that of a request, without its context.
func Message(err error) string {
	if failure, ok := errors.AsType[*trigger.LaunchError](err); ok {
		return failure.Message
	}
	return err.Error()
}
