package ops

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/store/rowscan"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// rows checks the tenant's effects.
func (l *fsckLook) rows(ctx context.Context, head *trigger.Head, subs []trigger.Subscription) error {
	resumed := make(map[string]time.Time) // when each subscription that is not paused was last changed
	for i := range subs {
		if !subs[i].Paused {
			resumed[subs[i].ID] = subs[i].UpdatedAt
		}
	}
	q := trigger.EffectQuery{TenantID: head.TenantID, Limit: fsckPage}.Select(trigger.ViewSummary)
	for rows, err := range rowscan.Pages(ctx, l, q, nil) {
		if err != nil {
			return err
		}
		var ended []trigger.Effect
		for i := range rows {
			row := &rows[i]
			if row.Job() == trigger.JobUnknown {
				continue
			}
			switch since, unpaused := resumed[row.SubscriptionID]; {
			case row.State == trigger.StateClaimed && row.ClaimID == "":
				l.add(ProblemClaim, head.TenantID, row.ID, row.UpdatedAt, "%s is claimed without a claim id, so its result can't be stored", row.ID)
			case row.State.Live():
				l.live(head.TenantID, row)
			case row.State == trigger.StateRunning && l.stuck(row.NotBefore):
				l.add(ProblemRun, head.TenantID, row.ID, row.NotBefore, "the run of %s has stopped reporting, and no replica marks it as lost", row.ID)
			case row.State == trigger.StateHeld && unpaused && slices.Contains(trigger.PauseReasons(), row.Reason) && l.stuck(row.UpdatedAt) && l.stuck(since):
				l.add(ProblemHeld, head.TenantID, row.ID, since, "%s is held by a pause that has ended", row.ID)
			case row.State == trigger.StateWaiting && !row.AnnounceAt.IsZero() && l.stuck(row.AnnounceAt):
				l.add(ProblemHeld, head.TenantID, row.ID, row.AnnounceAt, "%s is waiting, and no replica checks whether it may start", row.ID)
			case row.Unannounced() && !row.AnnounceAt.IsZero() && l.stuck(row.AnnounceAt):
				l.add(ProblemNotTold, head.TenantID, row.ID, row.AnnounceAt, "no event reports the result of %s", row.ID)
			case row.State == trigger.StateDone && len(row.Consume) > 0 && row.Generation == 0 && !usesLabel(row):
				ended = append(ended, *row)
			}
		}
		if err := l.spent(ctx, head.TenantID, ended); err != nil {
			return err
		}
	}
	return nil
}

// usesLabel reports whether a done row may have consumed its label.
func usesLabel(row *trigger.Effect) bool {
	o := row.Outcome
	if o == trigger.OutcomeCardLeft { // on_leave also cancels a launch that has consumed it
		return row.ConsumeMarked
	}
	return o.Launched() || o.Applied() || o == trigger.OutcomeBotGone || o == trigger.OutcomeAlreadyPromoted || o == trigger.OutcomeSuperseded
}

// live checks that workers find a pending or claimed row, and look at it.
func (l *fsckLook) live(tenantID string, row *trigger.Effect) {
	if !l.stuck(row.NotBefore) || slices.ContainsFunc(l.pauses, func(p trigger.Pause) bool { return p.Covers(tenantID, row.Lane) }) {
		return
	}
	switch due, marked := l.lanes[[2]string{tenantID, row.Lane}]; {
	case l.lanes != nil && !marked:
		l.add(ProblemLaneNotMarked, tenantID, row.Lane, row.NotBefore, "%s is due, but no worker looks for the effects of %s", row.ID, row.Lane)
	case row.State == trigger.StateClaimed:
		l.add(ProblemLease, tenantID, row.ID, row.NotBefore, "the replica %s did not finish this effect in time, and no other replica takes it over", row.Worker)
	case marked && l.stuck(due): // whoever looks at a lane changes this time
		l.add(ProblemLaneNotServed, tenantID, row.Lane, due, "%s is due, but no worker claims the effects of %s", row.ID, row.Lane)
	}
}

// spent checks rows that ended without a launch: they must not have used a one-shot label.
func (l *fsckLook) spent(ctx context.Context, tenantID string, rows []trigger.Effect) error {
	if len(rows) == 0 {
		return nil
	}
	var ids []string
	for _, row := range rows {
		ids = append(ids, row.CardID)
	}
	slices.Sort(ids)
	cards, err := l.CardsGet(bytelimit.Bare(ctx), tenantID, slices.Compact(ids))
	if err != nil {
		return err
	}
	for _, card := range cards {
		for _, set := range card.Labelings {
			i := slices.IndexFunc(rows, func(row trigger.Effect) bool { return row.ID == set.UsedBy })
			if i >= 0 && !set.TakenOff {
				l.add(ProblemSpent, tenantID, rows[i].ID, rows[i].DoneAt, "the label %s was consumed from card %s, but nothing was launched: %s", set.Label, card.ID, rows[i].Outcome)
			}
		}
	}
	return nil
}

// schedules checks that replicas look at the schedules that are due.
func (l *fsckLook) schedules(tenantID string, subs []trigger.Subscription) {
	for i := range subs {
		s := &subs[i]
		if due := s.Schedule.DueAt; !due.IsZero() && l.stuck(due) && trigger.CheckFeatures("", s.Requires) == nil {
			l.add(ProblemSchedule, tenantID, s.ID, due, "the schedule of %s is due, and no replica fires it", s.Name())
		}
	}
}

// secrets checks that the secrets of bots and hooks are encrypted.
func (l *fsckLook) secrets(ctx context.Context, head *trigger.Head, _ []trigger.Subscription) error {
	if l.isSealed == nil {
		return nil
	}
	secrets, err := trigger.ListSealedSecrets(ctx, l.Store, head.TenantID)
	for _, s := range secrets {
		if slices.ContainsFunc(s.Values, func(v trigger.Sealed) bool { return !l.isSealed(v) }) {
			l.add(ProblemSecret, head.TenantID, s.ID, s.UpdatedAt, "a secret of the %s is stored in plain text", s.What)
		}
	}
	return err
}

// tokens checks that of each API token only the hash is stored.
func (l *fsckLook) tokens(ctx context.Context) error {
	for after := ""; ; {
		page, err := l.Tokens().Page(ctx, "", after, fsckPage)
		if err != nil {
			return err
		}
		for i := range page {
			t := &page[i]
			if sum, err := hex.DecodeString(t.Hash); err != nil || len(sum) != sha256.Size {
				l.add(ProblemSecret, t.TenantID, t.ID, t.CreatedAt, "the API token %s is stored in plain text", t.Name)
			}
			after = t.ID
		}
		if len(page) < fsckPage {
			return nil
		}
	}
}
