package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/model/pausedby"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ErrAdminOnly says that only an admin may end a pause.
var ErrAdminOnly = errors.New("an admin has paused the tenant, and only an admin can resume it")

// Pause stops launches of a bot, of a tenant, or of all tenants, and returns the pause. If
// there is one already, it stays and is returned, unless p is AdminOnly and so replaces it.
// Launches that are under way go on.
func (dl *DeadLetters) Pause(ctx context.Context, p trigger.Pause) (*trigger.Pause, error) {
	if p.BotID != "" && p.TenantID == "" {
		return nil, tracker.Fieldf("tenant", "is required with a bot")
	}
	if p.AdminOnly && (p.TenantID == "" || p.BotID != "") {
		return nil, tracker.Fieldf("admin_only", "applies only to a whole tenant")
	}
	if err := checkBy(p.By, p.Note); err != nil {
		return nil, err
	}
	if err := dl.checkScope(ctx, p.TenantID, p.BotID); err != nil {
		return nil, err
	}
	for range retry.Attempts(ctx) {
		p.At, p.Revision = dl.Clock.Now(), 1
		have, err := dl.Store.Pauses().Get(ctx, "", trigger.KeyOf(&p).ID)
		switch {
		case err == nil && (p.AdminOnly || pausedby.OverridesMember(p.By, have.By)):
			p.At = have.At // launches have waited since then, which must not count towards retry_for
			p.Revision = have.Revision + 1
		case err == nil && (have.AdminOnly || have.By != trigger.PausedByTriggerd):
			return have, nil
		case err == nil:
			p.Revision = have.Revision + 1
		case !errors.Is(err, tracker.ErrNotFound):
			return nil, err
		}
		err = dl.Store.Pauses().Save(ctx, &p)
		if err == nil && p.AdminOnly && p.Revision == 1 {
			// Save it again. An editor's delayed deletion of an earlier, ordinary pause would match revision 1.
			continue
		}
		if !errors.Is(err, tracker.ErrConflict) {
			return &p, err
		}
	}
	return nil, &trigger.RefusedError{Op: "pause", ID: trigger.KeyOf(&p).ID, Why: "too many concurrent pauses and resumes; retry"}
}

func (dl *DeadLetters) checkScope(ctx context.Context, tenantID, botID string) error {
	if tenantID == "" {
		return nil
	}
	if _, err := dl.Store.Tenants().Get(ctx, "", tenantID); err != nil {
		return err
	}
	if botID == "" {
		return nil
	}
	_, err := dl.Store.Bots().Get(ctx, tenantID, botID)
	return err
}

// Resume ends the pause of a bot, of a tenant, or of all tenants, and reports whether
// there was one. Waiting rows launch immediately, unless another pause covers them too.
func (dl *DeadLetters) Resume(ctx context.Context, tenantID, botID string) (bool, error) {
	return dl.ResumeAs(ctx, trigger.RoleAdmin, tenantID, botID)
}

// ResumeAs is Resume for a caller with a role. It returns ErrAdminOnly if that role may not end the pause.
func (dl *DeadLetters) ResumeAs(ctx context.Context, role trigger.Role, tenantID, botID string) (bool, error) {
	if botID != "" && tenantID == "" {
		return false, tracker.Fieldf("tenant", "is required with a bot")
	}
	scope := &trigger.Pause{TenantID: tenantID, BotID: botID}
	was, err := dl.unpause(ctx, role, scope)
	if err != nil {
		return false, err
	}
	if !was {
		// The caller may repeat a Resume whose answer was lost, so go on.
		if err := dl.checkScope(ctx, tenantID, botID); err != nil {
			return false, err
		}
	}
	if botID != "" {
		if err := dl.tryNow(ctx, tenantID, botID); err != nil {
			return was, err
		}
	}
	marks, err := dl.waiting(context.WithoutCancel(ctx), scope)
	if err != nil {
		dl.Logger.Warn().Err(err).Str("tenant", tenantID).Str("bot", botID).Msg("dead letters: resumed lanes could not be marked; the lane sweeper will find them")
		return was, nil
	}
	dl.releaser().Mark(ctx, marks)
	return was, nil
}

// tryNow makes the bot's oldest launch due that waits for its next attempt. A deferred one keeps its
// time (W20, deferrals).
func (dl *DeadLetters) tryNow(ctx context.Context, tenantID, botID string) error {
	for range retry.Attempts(ctx) {
		rows, err := dl.Outbox.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, EffectFilter: trigger.EffectFilter{State: trigger.StatePending, BotID: botID}, Limit: 1})
		if err != nil || len(rows) == 0 || rows[0].Deferred() || !rows[0].NotBefore.After(dl.Clock.Now()) {
			return err
		}
		if n, err := dl.Outbox.EffectUpdateMany(ctx, rows, trigger.DueStep(dl.Clock.Now())); n > 0 || err != nil {
			return err
		}
	}
	return fmt.Errorf("retry the oldest launch of %s: %w", botID, tracker.ErrConflict)
}

// unpause deletes a pause, and reports whether there was one.
func (dl *DeadLetters) unpause(ctx context.Context, role trigger.Role, scope *trigger.Pause) (bool, error) {
	for range retry.Attempts(ctx) {
		have, err := dl.Store.Pauses().Get(ctx, "", trigger.KeyOf(scope).ID)
		if err == nil && have.AdminOnly && role != trigger.RoleAdmin {
			return false, ErrAdminOnly
		}
		if err == nil && role == trigger.RoleMember && !member.MayEnd(have.By) {
			return false, member.ErrEditorsPause
		}
		if err == nil {
			err = dl.Store.Pauses().Delete(ctx, "", trigger.KeyOf(scope).ID, have.Revision)
		}
		if !errors.Is(err, tracker.ErrConflict) || errors.Is(err, tracker.ErrNotFound) {
			return err == nil, ignoreNotFound(err)
		}
	}
	return false, tracker.ErrConflict
}

func ignoreNotFound(err error) error {
	if errors.Is(err, tracker.ErrNotFound) {
		return nil
	}
	return err
}

// waiting returns marks for the lanes of a pause that may have rows. Lanes that are due
// get a mark too: a worker that still saw the pause may be about to remove them, and a
// new mark prevents that.
func (dl *DeadLetters) waiting(ctx context.Context, scope *trigger.Pause) ([]trigger.LaneMark, error) {
	now := dl.Clock.Now()
	if scope.BotID != "" {
		return []trigger.LaneMark{{TenantID: scope.TenantID, Lane: trigger.LaneBot(scope.BotID), Due: now}}, nil
	}
	due, err := dl.Lanes.LanesDue(ctx, now, math.MaxInt32)
	if err != nil {
		return nil, err
	}
	marks, err := dl.Lanes.LanesLate(ctx) // read second, so that no lane is missed in between
	for _, l := range due {
		marks = append(marks, trigger.LaneMark{TenantID: l.TenantID, Lane: l.Lane, Due: l.DueAt})
	}
	return slices.DeleteFunc(marks, func(m trigger.LaneMark) bool { return !scope.Covers(m.TenantID, m.Lane) }), err
}

// releaseBudget is how long a resume releases rows before it leaves the rest to the lane
// sweeper.
const releaseBudget = 10 * time.Second

// SubscriptionResume ends the subscription's pause and launches the held rows. It returns
// how many it released within some seconds; the lane sweeper releases the rest. It does so
// also if the subscription is not paused. The storm guard starts counting again.
func (dl *DeadLetters) SubscriptionResume(ctx context.Context, tenantID, id, by string) (s *trigger.Subscription, released int, err error) {
	c, err := dl.SubscriptionEndPause(ctx, tenantID, id, by, false)
	return c.After, c.Rows, err
}

// SubscriptionEndPause is SubscriptionResume or SubscriptionDiscard, with all counts. The result lacks Before.
func (dl *DeadLetters) SubscriptionEndPause(ctx context.Context, tenantID, id, by string, discard bool) (PolicyChange, error) {
	r := newResumption(tenantID, by, discard)
	c, err := dl.endPause(ctx, r, id)
	if err == nil {
		c.Rows += dl.releaseHeld(ctx, r, c.After.ID)
	}
	return c, err
}

// resumption is one request to resume triggers.
type resumption struct {
	tenantID, by string
	discard      bool
	// ofPolicy leaves a trigger alone unless it was paused with its policy.
	ofPolicy bool
	// releaseUntil is when the releaseBudget of all the triggers ends.
	releaseUntil time.Time
}

func newResumption(tenantID, by string, discard bool) resumption {
	return resumption{tenantID: tenantID, by: by, discard: discard, releaseUntil: time.Now().Add(releaseBudget)}
}

// endPause ends a trigger's pause, and leaves its held rows to releaseHeld.
func (dl *DeadLetters) endPause(ctx context.Context, r resumption, id string) (PolicyChange, error) {
	if r.discard {
		return dl.resumeDiscarding(ctx, r, id)
	}
	s, err := dl.resume(ctx, r, id, func(s *trigger.Subscription, seq int64) bool {
		if s.Paused {
			s.Guard.FromSeq = seq
		}
		if s.Guard.StormTo.IsZero() { // its timers are accepted
			s.Guard.StormFrom = time.Time{}
		}
		return s.Paused
	})
	return PolicyChange{After: s}, err
}

// resume ends a pause with one write, which also decides about the held rows (Effect.Fate).
func (dl *DeadLetters) resume(ctx context.Context, r resumption, id string, set func(s *trigger.Subscription, seq int64) bool) (s *trigger.Subscription, err error) {
	tenantID := r.tenantID
	if err := checkBy(r.by, ""); err != nil {
		return nil, err
	}
	wrap := func(err error) error { return fmt.Errorf("resume trigger %s: %w", id, err) }
	if _, err := dl.Store.Subscriptions().Get(ctx, tenantID, id); err != nil {
		return nil, wrap(err)
	}
	// Read the seq before the write: later events are not discarded. HeadLift, because
	// the head may be behind the log after a restore.
	head, err := dl.Store.HeadLift(ctx, tenantID)
	if err != nil {
		return nil, wrap(err)
	}
	var denied error
	s, err = dl.setPaused(ctx, tenantID, id, "resume", func(s *trigger.Subscription) bool {
		if pausedby.IsMember(r.by) {
			if denied = member.CheckStart(s); denied != nil {
				return false
			}
		}
		if r.ofPolicy && !pausedby.IsPolicy(s.PausedBy) {
			return false
		}
		changed := set(s, head.To)
		s.Paused, s.PausedBy, s.PausedWhy = false, "", ""
		if r.ofPolicy && !s.DroppingSince.IsZero() { // its successor may be running
			s.Paused = true
			s.PausedBy = pausedby.Apply
			s.PausedWhy = pausedby.ApplyWhy
		}
		return changed
	})
	if err := cmp.Or(err, denied); err != nil {
		return nil, err
	}
	return s, nil
}

// releaseHeld releases or discards a resumed trigger's held rows, and returns how many.
func (dl *DeadLetters) releaseHeld(ctx context.Context, r resumption, id string) int {
	tenantID := r.tenantID
	rctx, cancel := context.WithDeadline(ctx, r.releaseUntil)
	defer cancel()
	released, err := dl.releaser().Release(rctx, trigger.SubscriptionKey{TenantID: tenantID, SubscriptionID: id})
	if err != nil && rctx.Err() == nil {
		dl.Logger.Warn().Err(err).Str("tenant", tenantID).Str("subscription", id).Msg("dead letters: held rows could not be released, the lane sweeper will retry")
	}
	if r.discard {
		return released[trigger.StateDiscarded]
	}
	return released[trigger.StatePending]
}
