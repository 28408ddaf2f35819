package follow

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/githubapi"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/pkg/server/github"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// This file forwards released names to package poll. triggerd itself doesn't call them.

const (
	// EveryDefault is how often GitHub is asked what has changed.
	EveryDefault = provider.PollEveryDefault
	// PollDefault is how often GitHub is polled for a hook that gets no webhooks.
	PollDefault = poll.FastDefault
)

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

// Follower polls all hooks with a token, from Start to Stop.
type Follower struct {
	*engine.Loop
	Params

	scheduler *poll.Scheduler
	started   sync.Once
}

// New returns a Follower.
func New(p Params) *Follower {
	f := &Follower{Params: p}
	f.scheduler = poll.New(f.schedule())
	f.Loop = f.scheduler.Loop
	return f
}

func (f *Follower) schedule() poll.Params {
	return poll.Params{
		Store: f.Store, Logger: f.Logger, Name: f.Name, Prefers: f.Prefers, Every: f.Every, Fast: f.Poll, NoAddress: f.NoAddress,
		Trackers: f.Others, Own: map[string]poll.Poller{github.Provider: f.poller().Poll},
	}
}

func (f *Follower) poller() *Poller {
	return &Poller{Store: f.Store, Board: f.Board, Client: f.Client, Apply: f.Apply, Gone: f.Gone, Trust: f.Trust, GitHubNow: f.GitHubNow}
}

// Start starts the loop. Fields that were set after New apply, such as Others.
func (f *Follower) Start(ctx context.Context) error {
	f.started.Do(func() { f.scheduler.Params = f.schedule() })
	return f.Loop.Start(ctx)
}

// Cards counts the cards that this replica has created by importing issues.
func (f *Follower) Cards() int64 { return f.scheduler.Imported() }

// Changes counts the changes that no webhook has delivered, and that this replica has found.
func (f *Follower) Changes() int64 { return f.scheduler.Missed() }

// Columns asks GitHub for the statuses of the hook's project, adds the columns that the board lacks,
// and stores and returns what it found.
func (f *Follower) Columns(ctx context.Context, hook *trigger.Hook) (*trigger.HookFollow, error) {
	return f.poller().Columns(ctx, hook)
}

// releasedMerge returns inbound.Feed.Merge for an issue, if an embedding program has set Poller.Apply.
func (t *turn) releasedMerge(f *github.Found) func(context.Context, *mirror.Change) (tracker.Changed, error) {
	if t.Apply == nil {
		return nil
	}
	return func(ctx context.Context, c *mirror.Change) (tracker.Changed, error) {
		event, err := t.Apply(ctx, t.Hook, "", f.Delivery(c))
		if err != nil {
			return tracker.Changed{}, err
		}
		cards, err := board.ReadCards(ctx, t.Store, t.Hook.TenantID, []string{f.CardID(t.Hook.TenantID)})
		return tracker.Changed{Card: cmp.Or(cards...), Event: event}, err
	}
}
