package waiting

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// After an outage of triggerd or of a tracker, an issue may have a reply that its card lacks. So a due idle
// timer waits for a poll that is due, running or failing.

// latePoll is a connection whose poll is due, running or failing.
type latePoll struct {
	hook   *trigger.Hook
	follow *trigger.HookFollow
}

// readAt returns when a poll last read all changes of an issue. Only GitHub has no cursors.
func (p latePoll) readAt(issue *tracker.External) time.Time {
	if p.leftOut(issue) {
		return time.Time{}
	}
	for _, c := range p.follow.Cursors {
		if strings.EqualFold(c.Repository, issue.Repo) {
			return c.ReadAt
		}
	}
	return p.follow.AskedAt
}

// leftOut reports whether the polls have continued without an issue or its repository. GitHub's polls record only
// the id of a repository that GitHub no longer lists.
func (p latePoll) leftOut(issue *tracker.External) bool {
	f := p.follow
	var id int64
	for _, named := range f.Named {
		if strings.EqualFold(named.Name, issue.Repo) {
			id = named.ID
		}
	}
	isOwn := func(repository int64, name string) bool {
		return repository == id || strings.EqualFold(name, issue.Repo)
	}
	unread := func(x tracker.External) bool { return x.ID == issue.ID }
	skipped := func(x trigger.HookIssue) bool {
		return isOwn(x.Repository, x.RepositoryName) && x.Number == issue.Number
	}
	behind := func(x trigger.HookPlace) bool {
		return isOwn(x.Repository, x.RepositoryName) && x.Since.Before(f.SeenAt)
	}
	return slices.ContainsFunc(f.Unread, unread) || slices.ContainsFunc(f.Skipped, skipped) || slices.ContainsFunc(f.Places, behind)
}

// readNothingSince reports whether the polls since a time have failed for all repositories.
func (p latePoll) readNothingSince(at time.Time) bool {
	read := func(c trigger.HookCursor) bool { return !c.ReadAt.Before(at) }
	return len(p.follow.Cursors) > 0 && !slices.ContainsFunc(p.follow.Cursors, read)
}

// readLatePolls returns the late polls of the boards on which idle timers of issues are due. Call it before
// reading the cards, so that they have what a finished poll has found.
func (w *Waits) readLatePolls(ctx context.Context, due []trigger.Effect, now time.Time) ([]latePoll, error) {
	var boardIDs []string
	for i := range due {
		if card := due[i].Event.After; due[i].Idle != "" && card != nil && card.External != nil {
			boardIDs = append(boardIDs, card.BoardID)
		}
	}
	if len(boardIDs) == 0 {
		return nil, nil
	}
	return w.latePollsOf(ctx, due[0].TenantID, boardIDs, now)
}

// sweepAwaitsPoll reports whether a sweep with idle has to wait for a poll of its board, and until when.
func (w *Waits) sweepAwaitsPoll(ctx context.Context, sub *trigger.Subscription) (until time.Time, waits bool, _ error) {
	if sub.Idle == "" {
		return until, false, nil
	}
	now := w.Store.Now()
	at := sub.Schedule.Sweep.At
	late, err := w.latePollsOf(ctx, sub.TenantID, []string{sub.On.BoardID}, now)
	waits = slices.ContainsFunc(late, func(p latePoll) bool { return p.follow.AskedAt.Before(at) || p.readNothingSince(at) })
	return now.Add(retry.Growing(now.Sub(at), 0, window.PollWait)), waits, err
}

// latePollsOf returns the late polls of some boards. The id "" stands for all.
func (w *Waits) latePollsOf(ctx context.Context, tenantID string, boardIDs []string, now time.Time) (late []latePoll, _ error) {
	hooks, err := w.Store.Hooks().List(ctx, tenantID)
	if err != nil {
		return nil, err
	}
	for i := range hooks {
		hook := &hooks[i]
		feeds := slices.Contains(boardIDs, hook.BoardID) || slices.Contains(boardIDs, "")
		if !hook.HasToken() || !feeds {
			continue
		}
		state, err := trigger.HookStateOf(ctx, w.Store, hook.TenantID, trigger.HookFollowID(hook.ID))
		if err != nil {
			return nil, err
		}
		if f := state.Follow; f != nil && (f.Problem != "" || !f.NextAt.After(now)) {
			late = append(late, latePoll{hook, f})
		}
	}
	return late, nil
}

// awaitsPoll reports whether a due idle timer has to wait for a poll of its card's issue, and until when.
func (v *waitView) awaitsPoll(row *trigger.Effect, card *tracker.Card) (until time.Time, waits bool) {
	if row.Idle == "" || card.External == nil {
		return until, false
	}
	idleAt := duration.Later(row.DueAt, trigger.IdleAt(card, row.Idle))
	for _, p := range v.latePolls {
		if p.hook.BoardID == card.BoardID && p.hook.Serves(card.External) && p.readAt(card.External).Before(idleAt) {
			pause := retry.Growing(v.now.Sub(idleAt), time.Second, window.PollWait)
			return duration.Later(v.now, p.follow.NextAt).Add(pause), true
		}
	}
	return until, false
}
