package ops

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/failures"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// failingFor is how long after a failed attempt the other rows of its lane count as waiting for the circuit breaker.
const failingFor = 10 * time.Minute

// Late returns the tenant's effects that should have been launched by now, by bot and error.
func Late(ctx context.Context, store trigger.Store, tenantID string) ([]Trouble, error) {
	now := store.Now()
	pauses, err := readShownPauses(ctx, store.Pauses(), now)
	if err != nil {
		return nil, fmt.Errorf("read pauses: %w", err)
	}
	return (&health{Store: store, now: now, running: true, pauses: pauses}).late(ctx, tenantID)
}

// late is Late with what is known already.
func (h *health) late(ctx context.Context, tenantID string) (out []Trouble, err error) {
	rows, err := h.pendingOrKept(ctx, tenantID)
	if err != nil {
		return nil, err
	}
	more := len(rows) >= causeRows
	claimed, err := newestIn(ctx, h, tenantID, trigger.StateClaimed, causeRows, trigger.ViewSummary)
	if err != nil {
		return nil, err
	}
	rows = withRetries(rows, claimed)
	h.evidence.addPending(rows)
	isBulk := func(row trigger.Effect) bool { return row.Bulk }
	if slices.ContainsFunc(rows, isBulk) || slices.ContainsFunc(claimed, isBulk) {
		h.withBulk = append(h.withBulk, tenantID)
	}
	if len(rows) >= notableBacklog {
		h.withQueue = append(h.withQueue, tenantID)
	}
	paused := trigger.CoveredBy(h.pauses)
	rows = slices.DeleteFunc(rows, func(row trigger.Effect) bool { return paused(tenantID, row.Lane) }) // the pause is a Trouble
	for i := range rows {
		h.noteWaiting(&rows[i])
	}
	busy, rows, err := h.alwaysBusy(ctx, rows)
	if err != nil {
		return nil, err
	}
	waits, err := h.limits(ctx, tenantID, rows)
	if err != nil {
		return nil, err
	}
	if out, err = h.refusingTrackers(ctx, tenantID, rows); err != nil {
		return nil, err
	}
	failing := make(map[string]string) // the latest error, by lane
	for _, row := range slices.Backward(rows) {
		if last := wording.LastError(row.Errors); h.now.Sub(last.At) < failingFor {
			failing[row.Lane] = last.Message
		}
	}
	groups := make(map[Trouble]int)
	recent := make(map[Trouble]int) // rows that are not late themselves, but count if their group has a late one
	ofLine := make(map[string]int)  // the trouble of a line's first row, by order key
	for i := range rows {
		row := &rows[i]
		if waits[i].Code == wording.WaitDeferred && row.AwaitsBase() { // see redBases
			continue
		}
		if onlyPaced(row, waits[i]) {
			continue
		}
		t := lateTrouble(tenantID, row, waits[i], failing[row.Lane])
		if t.Kind == TroubleWaiting && isLateWrite(row, h.now) {
			t.Severity = SeverityWarning
			t.Since = &row.CreatedAt
			t.Cause = cmp.Or(t.Cause, "the tracker's rate limit postpones them")
		}
		if !h.running && t.Kind == TroubleWaiting {
			continue
		}
		group := t
		group.Since = nil
		group.Status = 0
		group.Cause = alike(t.Cause)
		if t.Severity == SeverityInfo {
			group.Cause = string(waits[i].Code)
		}
		if waits[i].Code == wording.WaitDeferred {
			group.Cause += alike(row.Run.Text)
		}
		urgent := waitcause.Of(waits[i].Code).Severity == waitcause.Urgent
		if h.now.Sub(*t.Since) <= healthPatience && !urgent {
			if !t.Since.After(h.now) {
				recent[group]++
			}
			continue
		}
		n, seen := groups[group]
		if !seen {
			n = len(out)
			groups[group] = n
			h.evidence.addWait(row, waits[i].Code)
			t.AtLeast = more
			t.Effect = row.ID
			t.Card = row.Event.Card
			out = append(out, t)
		}
		if out[n].Count++; t.Since.Before(*out[n].Since) {
			out[n].Since = t.Since
		}
		if row.OrderKey != "" {
			ofLine[row.OrderKey] = n
		}
	}
	for group, n := range groups {
		out[n].Count += recent[group]
	}
	return h.addOrdered(ctx, tenantID, append(out, busy...), ofLine)
}

// onlyPaced reports whether a pending row is bulk work that waits for nothing else. That is Progress, and no trouble.
func onlyPaced(row *trigger.Effect, wait wording.Wait) bool {
	return row.Bulk && row.FailingSince.IsZero() && (wait.Code == "" || wait.Code == wording.WaitBulk)
}

// writePatience is how long a rate limit may postpone an ordinary write before that is a trouble.
const writePatience = 2 * time.Minute

// isLateWrite reports whether a write-back is late although workers attend to it, because they keep postponing it.
func isLateWrite(row *trigger.Effect, now time.Time) bool {
	postponed := row.NotBefore.After(row.UpdatedAt) && row.UpdatedAt.Sub(row.ClaimedAt) < writePatience
	attended := now.Sub(row.NotBefore) <= healthPatience
	return row.Job() == trigger.JobWriteBack && postponed && attended && now.Sub(row.CreatedAt) > writePatience
}

// withRetries adds to the pending rows those that are being retried at this moment. The row of a bot that hangs is
// pending only briefly, so a check would often miss the outage (W30, alerts).
func withRetries(rows, claimed []trigger.Effect) []trigger.Effect {
	for i := range claimed {
		isSame := func(row trigger.Effect) bool { return row.ID == claimed[i].ID }
		if failures.IsDelayed(&claimed[i]) && !slices.ContainsFunc(rows, isSame) {
			rows = append(rows, claimed[i])
		}
	}
	return rows
}

// addOrdered counts the rows that wait for their turn. They belong to the trouble of their line's first row
// if that is late, and otherwise to one of their bot or action.
func (h *health) addOrdered(ctx context.Context, tenantID string, out []Trouble, ofLine map[string]int) ([]Trouble, error) {
	rows, err := newestAwaitingTurn(ctx, h.Store, tenantID, causeRows, trigger.ViewSummary)
	if err != nil {
		return nil, err
	}
	if len(rows) >= notableBacklog {
		h.withQueue = append(h.withQueue, tenantID)
	}
	paused := trigger.CoveredBy(h.pauses)
	groups := make(map[Trouble]int)
	for i := range rows {
		row := &rows[i]
		n, found := ofLine[row.OrderKey]
		if !found {
			since := cmp.Or(row.DueAt, row.CreatedAt)
			expected := !h.running || row.Bulk || paused(tenantID, row.Lane)
			if expected || h.now.Sub(since) <= healthPatience {
				continue
			}
			t := Trouble{
				Kind: TroubleWaiting, Severity: SeverityInfo, Tenant: tenantID, Bot: tracker.NameOf(row.BotID), Action: row.Job().IsAction(),
				Cause: "their trigger has an order, and an earlier launch must be sent first",
			}
			if t.Action {
				t.Subscription = tracker.NameOf(row.SubscriptionID)
			}
			if row.Job() == trigger.JobEvent {
				t.Cause = "an earlier action has yet to create their card"
			}
			if n, found = groups[t]; !found {
				n = len(out)
				groups[t] = n
				t.Effect = row.ID
				t.Card = row.Event.Card
				out = append(out, t)
			}
			if out[n].Since == nil || since.Before(*out[n].Since) {
				out[n].Since = &since
			}
		}
		out[n].Count++
		out[n].AtLeast = out[n].AtLeast || len(rows) == causeRows
	}
	return out, nil
}

// pending returns the tenant's pending rows, newest first. Of a long backlog it returns both ends: only the
// oldest rows show how late it is, and they may all belong to one paused bot.
func (h *health) pending(ctx context.Context, tenantID string) ([]trigger.Effect, error) {
	rows, err := newestIn(ctx, h, tenantID, trigger.StatePending, causeRows, trigger.ViewSummary)
	if err != nil || len(rows) < causeRows {
		return rows, err
	}
	oldest, err := h.EffectList(ctx, trigger.EffectQuery{
		TenantID: tenantID, EffectFilter: trigger.EffectFilter{State: trigger.StatePending}, Limit: causeRows,
	}.Select(trigger.ViewSummary))
	for _, row := range slices.Backward(oldest) {
		if row.ID < rows[len(rows)-1].ID {
			rows = append(rows, row)
		}
	}
	return rows, err
}

// limits returns the limit or fetch that each row waits for, as explain does. It records the bots that have
// no other due rows.
func (h *health) limits(ctx context.Context, tenantID string, rows []trigger.Effect) ([]wording.Wait, error) {
	waits := make([]wording.Wait, len(rows))
	reader := waitReader{store: h.Store, hasPauses: true} // no pause covers these rows
	ready := make(map[string]bool)                        // by bot
	for i := range rows {
		row := &rows[i]
		botID, ok := trigger.BotOf(row.Lane)
		if !ok {
			continue
		}
		var err error
		if waits[i], err = reader.pending(ctx, row); err != nil {
			return nil, err
		}
		if !row.NotBefore.After(h.now) {
			ready[botID] = ready[botID] || waits[i].Code == ""
		}
	}
	for botID, isReady := range ready {
		if !isReady {
			h.fleet.Limited = append(h.fleet.Limited, trigger.Pause{TenantID: tenantID, BotID: botID})
		}
	}
	return waits, nil
}

// lateTrouble says why a pending row has not ended, and since when. laneError is a recent error of its lane.
func lateTrouble(tenantID string, row *trigger.Effect, wait wording.Wait, laneError string) Trouble {
	t := Trouble{
		Kind: TroubleWaiting, Severity: SeverityCritical, Tenant: tenantID, Since: &row.NotBefore,
		Bot: tracker.NameOf(row.BotID), Projection: tracker.NameOf(row.ProjectionID), Action: row.Job().IsAction(),
	}
	if !row.Job().ForBot() {
		t.Hook = tracker.NameOf(row.HookID)
	}
	if t.Action {
		t.Subscription = tracker.NameOf(row.SubscriptionID)
	}
	switch {
	case !row.FailingSince.IsZero():
		last := wording.LastError(row.Errors)
		t.Kind = TroubleRetrying
		t.Severity = SeverityWarning
		t.Since = &row.FailingSince
		t.Cause = last.Message
		t.Status = last.Status
	case wait.Code != "":
		t.Severity = SeverityInfo
		t.Cause = wait.String()
		switch wait.Code {
		case wording.WaitRepository:
			t.Repository = row.Repository
		case wording.WaitDeferred:
			t.Since = &row.Run.Deferral.Since
		}
	case laneError != "":
		t.Severity = SeverityWarning
		t.Cause = "earlier attempts failed: " + laneError
	}
	return t
}
