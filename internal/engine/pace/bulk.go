package pace

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Bulk work is paced by rows, and not by requests: a row that had to wait between two requests would repeat the first.
// A row that is admitted sends its requests like any other, and each of them postpones the next bulk row.
//
// The state is a quota of its own. WriteAt is the earliest time for the next row, CreateAt is when the requests so far
// are paid for, and NotBefore follows a rate limit. ProbeAt is the earliest time for the next action that closes or locks
// an issue, and Pause how much longer that action waits at most.

const (
	// rowGap is the least time between two bulk rows. It is Slack's limit.
	rowGap = time.Second
	// bulkCredit is how far bulk work may be ahead of its pace, so that a small sweep ends soon.
	bulkCredit = 4 * time.Minute
	// lookCredit is the part of that credit that an action needs to read its issue without delaying its write.
	lookCredit = 10 * time.Second
	// scarceFactor slows bulk work down while others need most of the allowance.
	scarceFactor = 4
	// headStart is how much earlier than bulk work the other requests resume after a rate limit of unknown length.
	headStart = 20 * time.Second
)

type bulkKey struct{}

// WithBulk marks the requests that are sent with a context as bulk work.
func WithBulk(ctx context.Context) context.Context { return context.WithValue(ctx, bulkKey{}, true) }

// WithoutBulk exempts a conditional request, which the tracker does not count, from the pace of bulk work.
func WithoutBulk(ctx context.Context) context.Context { return context.WithValue(ctx, bulkKey{}, nil) }

func isBulk(ctx context.Context) bool { return ctx.Value(bulkKey{}) != nil }

func bulkQuotaID(owner string) string { return owner + "/bulk" }

func bulkQuota(store Store, tenantID, owner string) *shared {
	return &shared{store: store, tenantID: tenantID, id: bulkQuotaID(owner)}
}

// AdmitWrites returns how many bulk rows of a connection may begin now, up to most. If none may, it returns when to
// ask again.
func AdmitWrites(ctx context.Context, store Store, hook *trigger.Hook, most int) (n int, again time.Time, err error) {
	s := bulkQuota(store, hook.TenantID, hook.ID)
	if Metered(hook) {
		return admitOne(ctx, s)
	}
	if err := s.read(ctx); err != nil || s.quota.NotBefore.After(store.Now()) {
		return 0, s.quota.NotBefore, err
	}
	return most, time.Time{}, nil
}

// AdmitActions is AdmitWrites for a trigger's actions. One that reads its issue, to close or lock it, begins only when
// its write can follow at once: a delayed write would read the issue again. While other writes use all credit, such
// actions still begin, at a fraction of their pace.
func AdmitActions(ctx context.Context, store Store, hook *trigger.Hook, sub *trigger.Subscription, most int) (n int, again time.Time, err error) {
	unasked := sub.Do != nil && (sub.Timed() || sub.Sweeps())
	if !unasked || !Metered(hook) || !endsIssue(hook, sub.Do) {
		return most, time.Time{}, nil
	}
	pause, quickest := actionCost(hook, sub.Do)
	admitted := false
	err = bulkQuota(store, hook.TenantID, hook.ID).change(ctx, func(q *trigger.HookQuota, now time.Time) bool {
		writable := duration.Later(q.WriteAt.Add(-rowGap), q.CreateAt.Add(lookCredit-bulkCredit))
		again = q.ProbeAt.Add(min(max(writable.Sub(q.ProbeAt), 0), q.Pause))
		admitted = !again.After(now)
		q.ProbeAt = now.Add(quickest)
		q.Pause = scarceFactor * pause
		return admitted
	})
	if err != nil || !admitted {
		return 0, again, err
	}
	return 1, time.Time{}, nil
}

// AdmitMessage is AdmitWrites for a Slack bot.
func AdmitMessage(ctx context.Context, store Store, bot *trigger.Bot) (n int, again time.Time, err error) {
	return admitOne(ctx, bulkQuota(store, bot.TenantID, trigger.LaneBot(bot.ID)))
}

func admitOne(ctx context.Context, s *shared) (n int, again time.Time, err error) {
	admitted := false
	err = s.change(ctx, func(q *trigger.HookQuota, now time.Time) bool {
		again = duration.Later(duration.Later(q.WriteAt, q.NotBefore), q.CreateAt.Add(-bulkCredit))
		admitted = !again.After(now)
		q.WriteAt = now.Add(rowGap)
		return admitted
	})
	if err != nil || !admitted {
		return 0, again, err
	}
	return 1, time.Time{}, nil
}

// charge postpones the next bulk row for a request.
func (p *Pacer) charge(ctx context.Context, use Use) error {
	cost := p.allowance.cost[use]
	if cost == 0 {
		return nil
	}
	fewCreationsLeft := p.quota.CreateAt.Sub(p.store.Now()) > createBurst/2*createGap
	if p.scarce.Load() || fewCreationsLeft {
		cost *= scarceFactor
	}
	return bulkQuota(p.store, p.tenantID, p.hookID).change(ctx, func(q *trigger.HookQuota, now time.Time) bool {
		q.CreateAt = duration.Later(q.CreateAt, now).Add(cost)
		if use != Read {
			q.WriteAt = duration.Later(q.WriteAt, now).Add(writeGap)
		}
		return true
	})
}

// holdBulk admits no bulk row before a time, and then none on credit.
func (p *Pacer) holdBulk(ctx context.Context, until time.Time) error {
	return bulkQuota(p.store, p.tenantID, p.hookID).change(ctx, func(q *trigger.HookQuota, _ time.Time) bool {
		q.NotBefore = duration.Later(q.NotBefore, until)
		q.CreateAt = duration.Later(q.CreateAt, until.Add(bulkCredit))
		return true
	})
}
