// Package follow keeps the cards of a hook as GitHub has them, if the hook has a token. It
//
//   - imports the issues when the hook is connected,
//   - finds changes that GitHub did not deliver, and
//   - makes the statuses of the hook's project the columns of the board.
//
// All replicas do this, and each may die at any point. A lease, in the hook's state, keeps two from
// working on one hook. Nothing depends on it: all writes are conditional, and can be repeated.
//
// This package is public only for compatibility; see docs/embedding.md.
package follow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/pkg/server/github"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// EveryDefault is how often GitHub is asked what has changed.
const EveryDefault = github.EveryDefault

// atOnce is how many hooks a replica follows concurrently. Others wait for a turn.
const atOnce = 4

// timing has the times that follow from how often GitHub is asked.
type timing struct {
	every time.Duration
	look  time.Duration // for hooks that are due
	// settle is how long GitHub has to deliver a change, before it counts as missed.
	settle time.Duration
	// turnMax is how long a hook may take while others wait. Its last requests end after limit, and its
	// lease after lease.
	turnMax, limit, lease time.Duration
	// stepIn is how long a hook waits for the preferred replica.
	stepIn time.Duration
	// retry is when GitHub is asked again after it, or the database, has failed.
	retry time.Duration
}

func timingFor(every time.Duration) timing {
	short := min(every, EveryDefault)
	lease := max(short*3/5, 3*time.Second)
	return timing{
		every: every, look: min(short/4, 5*time.Second), settle: short / 5, turnMax: lease / 9, limit: lease * 2 / 3, lease: lease, stepIn: short / 10, retry: short / 5,
	}
}

// Params are the parameters of New.
type Params struct {
	Store trigger.Store
	Board *engine.Board
	// Client returns the client for a hook and an owner of repositories. It leaves a part of what
	// GitHub allows to others.
	Client func(ctx context.Context, hook *trigger.Hook, owner string) (*githubapi.Client, error)
	// Apply changes a card as a webhook does, and returns the last event. The error is
	// webhook.ErrGone if the issue was deleted.
	Apply func(ctx context.Context, hook *trigger.Hook, deliveryID string, d *github.IssueDelivery) (*tracker.BoardEvent, error)
	// Gone reports whether a card belonged to an issue that was deleted or transferred.
	Gone func(ctx context.Context, tenantID, cardID string) (bool, error)
	// Trust, if set, looks up the access of the authors of comments.
	Trust  trigger.TrustChecker
	Logger zerolog.Logger
	// Name of the replica.
	Name string
	// Prefers reports whether this replica is the preferred one for a task.
	Prefers func(task string) bool
	// Every is EveryDefault if 0.
	Every time.Duration
	// Poll replaces Every for hooks that get no webhooks. If it is 0, Every applies to them, too.
	Poll time.Duration
	// NoAddress, if set, reports whether the server has no known address for a hook's webhooks.
	NoAddress func(hook *trigger.Hook) bool
	// Others, if set, polls the hooks of other trackers, which take turns with GitHub's.
	Others func(context.Context, *inbound.Turn) error
	// GitHubNow, if set, returns the time on the clock of a hook's GitHub.
	GitHubNow func(hook *trigger.Hook) time.Time
}

// Follower follows GitHub for all hooks with a token, from Start to Stop.
type Follower struct {
	*engine.Loop

	Params
	timing

	keptMax    int // of a tenant's hooks together
	skippedMax int // of a hook

	mu       sync.Mutex
	listedAt time.Time
	hooks    map[trigger.HookRef]*followed // by ref, without the revision

	cards, changes atomic.Int64
}

// New returns a Follower.
func New(p Params) *Follower {
	f := &Follower{Params: p, timing: timingFor(cmp.Or(p.Every, EveryDefault)), keptMax: keptMax, skippedMax: skippedMax, hooks: make(map[trigger.HookRef]*followed)}
	var rounds []func(context.Context) error
	for range atOnce {
		rounds = append(rounds, f.round)
	}
	f.Loop = loop.New(loop.Config{Logger: p.Logger, Interval: f.look, Failed: "github: could not list the hooks to sync; will retry"}, rounds...)
	return f
}

// Cards counts the cards that this replica has made by importing issues.
func (f *Follower) Cards() int64 { return f.cards.Load() }

// Changes counts those that GitHub did not deliver, and that this replica has found.
func (f *Follower) Changes() int64 { return f.changes.Load() }

// followed is what this replica remembers of a hook. All of it can be read again.
type followed struct {
	trigger.HookRef
	since time.Time // when this replica first saw it
	at    time.Time // of the next turn
	busy  bool      // a turn is under way
	kept  int       // the length of the lists, as far as others know

	// Only the turn uses what follows.
	asked bool // by this replica
	lists
}

// round gives a turn to each hook that is due.
func (f *Follower) round(ctx context.Context) error {
	for ctx.Err() == nil {
		h, err := f.next(ctx)
		if h == nil || err != nil {
			return err
		}
		f.turn(ctx, h)
	}
	return nil
}

// next returns a hook that is due, and nil if there is none. Tenants with fewer turns under way come
// first.
func (f *Follower) next(ctx context.Context) (*followed, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := f.Store.Now()
	if now.Sub(f.listedAt) >= f.Interval/2 {
		refs, err := f.list(ctx)
		if err != nil {
			return nil, err
		}
		f.listedAt = now
		hooks := make(map[trigger.HookRef]*followed, len(refs))
		for _, ref := range refs {
			key := trigger.HookRef{TenantID: ref.TenantID, ID: ref.ID}
			h := f.hooks[key]
			if h == nil {
				h = &followed{since: now}
			}
			if h.HookRef != ref {
				h.HookRef, h.at = ref, now
			}
			hooks[key] = h
		}
		f.hooks = hooks
	}
	turns, all := make(map[string]int), 0 // under way, by tenant
	for _, h := range f.hooks {
		if h.busy {
			turns[h.TenantID]++
			all++
		}
	}
	var first *followed
	for _, h := range f.hooks {
		switch {
		case h.busy || h.at.After(now):
		case turns[h.TenantID] > 0 && all >= atOnce-1: // the last place is for others
		case first == nil || cmp.Or(cmp.Compare(turns[h.TenantID], turns[first.TenantID]), h.at.Compare(first.at)) < 0:
			first = h
		}
	}
	if first != nil {
		first.busy = true
	}
	return first, nil
}

// list returns the hooks that can be polled.
func (f *Follower) list(ctx context.Context) ([]trigger.HookRef, error) {
	if all, ok := f.Store.(trigger.ConnectedHooks); ok && f.Others != nil {
		return all.HooksConnected(ctx)
	}
	return f.Store.HooksWithToken(ctx)
}

// current reports whether the hook was not edited or deleted since it was read.
func (f *Follower) current(hook *trigger.Hook) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	h := f.hooks[trigger.HookRef{TenantID: hook.TenantID, ID: hook.ID}]
	return h != nil && h.Revision <= hook.Revision
}

// keptMax is how many repositories and items of projects a replica keeps in memory for the hooks of a
// tenant. A GitHub Enterprise Server can be anybody's.
const keptMax = 100_000

// room returns an error if the lists of the tenant's hooks are too long together.
func (t *turn) room() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := 0
	for key, h := range t.hooks {
		if key.TenantID != t.hook.TenantID {
			continue
		}
		if key.ID == t.hook.ID {
			h.kept = t.length()
		}
		all += h.kept
	}
	if all > t.keptMax {
		return fmt.Errorf("the tenant's hooks follow more than %d repositories and project items, which is the limit: remove some", t.keptMax)
	}
	return nil
}

// turn follows GitHub for one hook, for a while.
func (f *Follower) turn(ctx context.Context, h *followed) {
	f.mu.Lock()
	ref := h.HookRef
	f.mu.Unlock()
	next := f.Store.Now().Add(f.retry) // also after a panic
	defer func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		h.busy, h.kept = false, h.length()
		if h.HookRef == ref {
			h.at = next
		}
	}()
	t, at, err := f.begin(ctx, ref, h)
	switch {
	case err != nil && ctx.Err() == nil:
		f.Logger.Warn().Err(err).Str("tenant", ref.TenantID).Str("hook", ref.ID).Msg("github: a hook's sync state could not be read or stored; will retry")
	case t != nil:
		h.asked = true
		next = t.end(ctx, t.work(ctx))
	case err == nil:
		next = at
	}
}

// turn is the work on a hook, from one lease to its end.
type turn struct {
	*Follower
	hook  *trigger.Hook
	state *trigger.HookState
	*trigger.HookFollow
	*lists
	began time.Time
	// polling says that the hook gets no webhooks. Then settle is shorter than the Follower's.
	polling  bool
	settle   time.Duration
	problems []string
	// tenantHooks are the tenant's hooks, once they are needed.
	tenantHooks []trigger.Hook
	failed      map[int64]bool // repositories that GitHub does not show
	silent      int            // how many of them it gave no answer about
	failures    int            // requests about issues that have failed
	whySkipped  string         // the latest of those failures
}

// begin takes the lease of a hook. It returns nil, and when to look again, if the hook is not due or
// another replica has the lease.
func (f *Follower) begin(ctx context.Context, ref trigger.HookRef, h *followed) (*turn, time.Time, error) {
	now := f.Store.Now()
	hook, err := f.Store.Hooks().Get(ctx, ref.TenantID, ref.ID)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil, now.Add(f.every), nil
	}
	if err != nil {
		return nil, now, err
	}
	state, err := f.state(ctx, hook)
	if err != nil {
		return nil, now, err
	}
	due := state.Follow.NextAt
	if state.Follow.Revision != hook.Revision {
		due = hook.UpdatedAt
	}
	if f.Prefers != nil && !f.Prefers("github "+hook.ID) {
		due = due.Add(f.stepIn)
	} else if started := h.since.Add(f.settle); !h.asked && started.Before(due) {
		due = started // webhooks may have been lost until this replica started
	}
	if state.Follow.By != f.Name && state.Follow.Until.After(due) {
		due = state.Follow.Until
	}
	if due.After(now) {
		return nil, due, nil
	}
	t := &turn{Follower: f, hook: hook, state: state, HookFollow: state.Follow, lists: &h.lists, began: now, failed: make(map[int64]bool)}
	if t.polling, err = f.polls(ctx, hook, state.Follow, h.since); err != nil {
		return nil, now, err
	}
	t.noteComments()
	t.settle = f.settle
	if t.polling {
		t.settle = pollSettle
	}
	if t.Revision != hook.Revision { // the edit may have solved it, and this turn may take a while
		t.Problem = ""
	}
	// If this replica dies, another one goes on when the lease is over.
	t.NextAt, t.Revision = now, hook.Revision
	err = t.save(ctx)
	if errors.Is(err, tracker.ErrConflict) {
		return nil, now.Add(f.stepIn), nil
	}
	return t, now, err
}

// state returns how far the hook is followed. A new one begins now: the catch-up tells only of later
// changes.
func (f *Follower) state(ctx context.Context, hook *trigger.Hook) (*trigger.HookState, error) {
	state, err := trigger.HookStateOf(ctx, f.Store, hook.TenantID, trigger.HookFollowID(hook.ID))
	if err == nil && state.Follow == nil {
		now := second(f.Store.Now())
		state.Follow = &trigger.HookFollow{SeenAt: now, ItemsSeenAt: now, ListedAt: now}
	}
	return state, err
}

// save stores how far the turn is, and prolongs the lease. It returns tracker.ErrConflict if another
// replica has taken over. After any error the turn has to end.
func (t *turn) save(ctx context.Context) error {
	now := t.Store.Now()
	t.By, t.Until = t.Name, now.Add(t.lease)
	return t.write(ctx, now)
}

// write is not cut short at a stop, so that the turn can give the lease back.
func (t *turn) write(ctx context.Context, now time.Time) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), trigger.StoreTimeoutDefault)
	defer cancel()
	t.state.Revision, t.state.At = t.state.Revision+1, now
	return t.Store.HookStates().Save(ctx, t.state)
}

// errLater ends a turn that has taken long enough. There is more to do.
var errLater = errors.New("there is more to do")

// pause stores how far the turn is. It returns errLater if others are to have a turn, or if the hook
// was edited.
func (t *turn) pause(ctx context.Context) error {
	if err := t.save(ctx); err != nil {
		return &storeError{err}
	}
	if t.Store.Now().Sub(t.began) >= t.turnMax || !t.current(t.hook) {
		return errLater
	}
	return ctx.Err()
}

// storeError is an error of the database.
type storeError struct{ error }

func (e *storeError) Unwrap() error { return e.error }

func (t *turn) work(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, t.limit)
	defer cancel()
	if !t.hook.IsGitHub() {
		return t.pollOther(ctx)
	}
	for _, step := range []func(context.Context) error{t.readProject, t.listRepositories, t.importIssues, t.compareIssues, t.compareItems, t.compareSkipped, t.compareBlockers} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	if len(t.problems) > 0 && len(t.failed) >= len(t.repos) {
		return nil // nothing has shown that the token works
	}
	if err := inbound.ReplayFailed(ctx, t.Store, t.hook); err != nil {
		return &storeError{err}
	}
	return nil
}

// pollOther lends the turn to another tracker.
func (t *turn) pollOther(ctx context.Context) error {
	other := &inbound.Turn{Hook: t.hook, Follow: t.HookFollow, Every: t.every, Pause: t.pause, Note: t.note}
	err := t.Others(ctx, other)
	t.cards.Add(other.Imported)
	t.changes.Add(other.Changes)
	if err == nil || errors.Is(err, errLater) || errors.Is(err, inbound.ErrNoBoard) || errors.As(err, new(*trigger.LaunchError)) {
		return err
	}
	return &storeError{err}
}

// end stores the result of a turn, gives the lease back, and returns when the next turn is due.
func (t *turn) end(ctx context.Context, err error) time.Time {
	stopped, now := ctx.Err() != nil, t.Store.Now()
	log := t.Logger.With().Str("tenant", t.hook.TenantID).Str("hook", t.hook.ID).Logger()
	if failed := (*storeError)(nil); errors.As(err, &failed) && !stopped {
		if errors.Is(err, tracker.ErrConflict) {
			return now // another replica goes on, or Columns has stored something
		}
		log.Warn().Err(err).Msg("github: a hook's sync state could not be read or stored; will retry")
		return now.Add(t.retry)
	}
	if t.Poll != 0 && !t.MissedAt.Before(t.began) {
		t.polling = true // this turn has found that webhooks are lost
	}
	problem, wait := t.outcome(err)
	switch {
	case stopped || errors.Is(err, errLater):
		t.NextAt = now
	default:
		if t.NextAt = now.Add(wait); problem != "" && problem != t.Problem {
			log.Warn().Str("why", problem).Msg("github: a hook can't sync with its tracker")
		}
		t.Problem = problem
		if t.polling {
			time.AfterFunc(wait, t.Wake) // the loop's own period would delay each poll
		}
	}
	t.By, t.Until = "", time.Time{}
	if err := t.write(ctx, now); err != nil {
		return now.Add(t.retry)
	}
	return t.NextAt
}

// client returns the client for a repository, OWNER/NAME, or for an owner.
func (t *turn) client(ctx context.Context, of string) (*githubapi.Client, error) {
	c, err := t.Client(ctx, t.hook, ownerOf(of))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", ownerOf(of), err)
	}
	return c, nil
}
