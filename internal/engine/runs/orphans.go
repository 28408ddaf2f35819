package runs

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// FetchClaim returns the claim id of the rows that a fetch gets.
func FetchClaim(fetchID string) string { return "fetch-" + fetchID }

// EndOrphans ends what some ended processes of a bot's instance still hold. It goes by the ids of their fetches,
// so it may be repeated or delayed, and never touches the run of a live process (W14, runs).
func (r *Runs) EndOrphans(ctx context.Context, bot *trigger.Bot, instance string, ended []trigger.EndedProcess) error {
	if len(ended) == 0 {
		return nil
	}
	holders, err := r.Outbox.EffectList(ctx, trigger.EffectQuery{TenantID: bot.TenantID, SlotsOf: bot.ID}.Select(trigger.ViewStatus))
	for i := range holders {
		for _, process := range ended {
			if strings.HasPrefix(holders[i].ClaimID, FetchClaim(process.ID+"-")) {
				err = errors.Join(err, r.endOrphan(ctx, bot, instance, process, holders[i].Fence()))
			}
		}
	}
	if err != nil {
		return fmt.Errorf("end the earlier runs of %s: %w", instance, err)
	}
	return nil
}

// endOrphan leaves a row that changes concurrently to the next fetch.
func (r *Runs) endOrphan(ctx context.Context, bot *trigger.Bot, instance string, process trigger.EndedProcess, claim trigger.Fence) error {
	row, err := r.Outbox.EffectGet(ctx, claim.TenantID, claim.EffectID)
	switch {
	case err != nil:
		return err
	case row.ClaimID != claim.ClaimID, row.Worker != instance, row.LatestRun().Exited:
		return nil
	case row.State != trigger.StateClaimed && row.State != trigger.StateRunning:
		return nil
	}
	step, err := r.orRetry(ctx, row, row.OrphanStep(process, r.Clock.Now()), bot)
	if err != nil {
		return err
	}
	next, err := r.deliverStep(ctx, row, step)
	switch {
	case next == nil:
	case next.RunFailed():
		r.endings.AddRow(next)
	case next.LatestRun().Exited: // its card may have been finished meanwhile
		_, err = CloseQuestion(ctx, r, row.TenantID, row.ID, tracker.Actor{})
	}
	return err
}

// stopAbsent ends a run that was asked to stop before its runner's absence was noticed.
func (r *Runs) stopAbsent(ctx context.Context, row *trigger.Effect) error {
	for range retry.Attempts(ctx) {
		row, err := r.Outbox.EffectGet(ctx, row.TenantID, row.ID)
		if err != nil || !row.Stopping() || !row.RunnerAbsent(r.Clock.Now()) {
			return err
		}
		if next, err := r.deliverStep(ctx, row, row.StopStep(row.Run.StopBy, r.Clock.Now())); next != nil || err != nil {
			return err
		}
	}
	return tracker.ErrConflict
}
