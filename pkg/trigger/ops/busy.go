package ops

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TroubleBusy means that a bot has rejected a launch as busy for over an hour. Such a launch uses no retry_for, so
// it would otherwise wait unnoticed (W35, good launches keep flowing).
const TroubleBusy TroubleKind = "always_busy"

// busyPatience is how long a bot may reject a launch as busy before that is a trouble.
const busyPatience = time.Hour

// isBusy reports whether the latest response to a row said that its bot is busy. A replica of version 0.10.0 doesn't
// clear the streak, so a later error ends it too.
func isBusy(row *trigger.Effect) bool {
	return !row.Busy.Since.IsZero() && !wording.LastError(row.Errors).At.After(row.Busy.Since)
}

func isAlwaysBusy(row *trigger.Effect, now time.Time) bool {
	return row.Job().ForBot() && isBusy(row) && now.Sub(row.Busy.Since) >= busyPatience
}

// alwaysBusy returns one trouble for each bot that always rejects some of the rows as busy, and the other rows. No
// pause may cover the rows, because that pause is the trouble of a bot that rejects everything.
func (h *health) alwaysBusy(ctx context.Context, rows []trigger.Effect) (out []Trouble, others []trigger.Effect, _ error) {
	ofBot := make(map[string]int)
	for i := range rows {
		row := &rows[i]
		if !isAlwaysBusy(row, h.now) {
			continue
		}
		since := row.Busy.Since
		n, seen := ofBot[row.BotID]
		if !seen {
			n = len(out)
			ofBot[row.BotID] = n
			out = append(out, Trouble{
				Kind: TroubleBusy, Severity: SeverityWarning, Tenant: row.TenantID, Bot: tracker.NameOf(row.BotID), AtLeast: len(rows) >= causeRows,
				Cause: "the bot keeps responding that it is busy", Next: "Fix the receiver, or discard what it will never accept.",
			})
			if err := h.noteBreaker(ctx, &out[n], row.BotID); err != nil {
				return nil, nil, err
			}
		}
		t := &out[n]
		t.Count++
		if t.Since == nil || since.Before(*t.Since) {
			t.Since = &since
			t.Effect = row.ID
			t.Card = row.Event.Card
		}
	}
	return out, slices.DeleteFunc(rows, func(row trigger.Effect) bool { return isAlwaysBusy(&row, h.now) }), nil
}

// noteBreaker records for the alerts whether the trouble's bot is only between two pauses of its circuit breaker.
func (h *health) noteBreaker(ctx context.Context, t *Trouble, botID string) error {
	if h.evidence == nil {
		return nil
	}
	pause, err := h.Pauses().Get(ctx, "", trigger.KeyOf(&trigger.Pause{TenantID: t.Tenant, BotID: botID}).ID)
	if err != nil {
		return ignoreNotFound(err)
	}
	h.evidence.openBreakers[t.owner()] = isOpenBreaker(pause, h.now)
	return nil
}
