package access

import (
	"context"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/engine/pace"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Background work slows down below a lowShare of the hourly limit, and leaves a reservedShare to writes.
const (
	lowShare      = 5
	reservedShare = 100
)

// The backlog never takes the last backlogFloor of an hourly limit, which is more than the lowShare. It also leaves a
// pollsShare to polls and people, which shrinks as the hour passes.
const (
	backlogFloor = 0.25
	pollsShare   = 0.6
)

// limits is what GitHub allows a token, and what this replica's background work has used of it.
type limits struct {
	clock  trigger.Clock
	shared *pace.Pacer

	mu sync.Mutex
	// backoffUntil is when background work has made up for its requests under a low limit.
	backoffUntil time.Time
	// scarceUntil is when the hour ends of which only the reserve is left.
	scarceUntil time.Time
	// backlogAt is when the limits of both REST and GraphQL have something left over.
	backlogAt time.Time
}

func (l *limits) backlogWait() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.backlogAt.Sub(l.clock.Now())
}

// postponeBacklog makes the backlog wait until polls and people can do with what is left of a limit.
func (l *limits) postponeBacklog(said githubapi.Limits) {
	spare := max(0, float64(said.Left)/float64(said.Hourly)-backlogFloor)
	lasts := time.Duration(spare / pollsShare * float64(time.Hour))
	l.mu.Lock()
	defer l.mu.Unlock()
	l.backlogAt = duration.Later(l.backlogAt, l.clock.Now().Add(said.Reset-lasts))
}

// backgroundWaits returns how long background work should pause, and how long it must.
func (l *limits) backgroundWaits() (should, must time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.clock.Now()
	return l.backoffUntil.Sub(now), l.scarceUntil.Sub(now)
}

// pacer implements githubapi.Pacer.
type pacer struct {
	*limits
	background bool
	gitHub     *provider.Clock // of the signIn
}

var uses = [...]pace.Use{githubapi.Read: pace.Read, githubapi.Change: pace.Change, githubapi.Create: pace.Create}

// Wait implements githubapi.Pacer.
func (p *pacer) Wait(ctx context.Context, use githubapi.Use) error {
	if _, wait := p.backgroundWaits(); p.background && wait > 0 {
		return pace.Busy(wait, "the rest of this hour's requests is reserved for writes to GitHub")
	}
	return p.shared.Wait(ctx, uses[use])
}

// Answered implements githubapi.Pacer.
func (p *pacer) Answered(ctx context.Context, said githubapi.Limits) {
	p.gitHub.NoteDate(said.Now)
	if said.Hourly > 0 {
		p.postponeBacklog(said)
	}
	low := said.Hourly > 0 && said.Left < said.Hourly/lowShare
	if low {
		p.slowDown(said.Left-said.Hourly/reservedShare, said.Reset)
	}
	if said.Wait > 0 {
		p.shared.Limited(ctx, said.Wait, said.Guessed)
	} else {
		p.shared.Accepted(ctx, low)
	}
}

// slowDown charges a background request, at a rate that would use half of the spare ones until the reset. The
// account's other connections and tools need the rest.
func (p *pacer) slowDown(spare int, reset time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.clock.Now()
	switch {
	case spare <= 0:
		p.scarceUntil = duration.Later(p.scarceUntil, now.Add(min(reset, pace.PauseMax)))
	case p.background:
		owed := max(0, p.backoffUntil.Sub(now))
		gap := 2 * reset / time.Duration(spare)
		p.backoffUntil = now.Add(max(owed, min(owed+gap, reset)))
	}
}
