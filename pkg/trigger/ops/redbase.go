package ops

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// redBases returns one trouble for each repository whose launches wait for its base branch. Launches without a
// repository are grouped by their bot.
func (h *health) redBases(ctx context.Context, tenantID string) (out []Trouble, err error) {
	rows, err := h.behindRedBase(ctx, tenantID)
	for i := range rows {
		row := &rows[i]
		t := Trouble{
			Kind: TroubleRedBase, Tenant: tenantID, Effect: row.ID, Card: row.Event.Card, Since: &row.Run.Deferral.RedSince,
			Cause: "it failed its check, and the work is being checked again",
		}
		if strings.Contains(row.Repository, "/") {
			t.Repository = row.Repository
		} else {
			t.Bot = tracker.NameOf(row.BotID)
		}
		n := slices.IndexFunc(out, func(o Trouble) bool { return o.Repository == t.Repository && o.Bot == t.Bot })
		if n < 0 {
			n = len(out)
			out = append(out, t)
		}
		group := &out[n]
		group.Count++
		if t.Since.Before(*group.Since) {
			group.Since = t.Since
		}
		if row.AwaitsBase() && row.NotBefore.After(h.now) {
			group.Effect = t.Effect
			group.Card = t.Card
			group.Cause = row.Run.Text
			group.Next = "Fix the base branch. The launches then continue by themselves. " +
				"If it passes elsewhere, run `triggerd bots run --dry-run`, correct the runner's settings, and restart the runner."
		}
	}
	return out, err
}

// behindRedBase returns the launches that have met a red base, by the time of their latest deferral. It includes those
// that have resumed and have no result yet, so that the problem lasts while they check again (W30, alerts).
func (h *health) behindRedBase(ctx context.Context, tenantID string) ([]trigger.Effect, error) {
	bots, err := h.Bots().List(ctx, tenantID)
	if err != nil || !slices.ContainsFunc(bots, func(b trigger.Bot) bool { return b.KnowsRuns() }) {
		return nil, err
	}
	byID := make(map[string]trigger.Effect)
	add := func(rows []trigger.Effect) {
		for i := range rows {
			if slices.ContainsFunc(bots, func(b trigger.Bot) bool { return b.ID == rows[i].BotID && b.KnowsRuns() }) {
				h.mayChangeAnyTime()
			}
			if d := rows[i].LatestRun().Deferral; d != nil && !d.RedSince.IsZero() {
				byID[rows[i].ID] = rows[i]
			}
		}
	}
	pending, err := h.pendingOrKept(ctx, tenantID)
	if err != nil {
		return nil, err
	}
	add(pending)
	for _, state := range []trigger.State{trigger.StateClaimed, trigger.StateRunning} {
		rows, err := newestIn(ctx, h, tenantID, state, causeRows, trigger.ViewSummary)
		if err != nil {
			return nil, err
		}
		add(rows)
	}
	return slices.SortedFunc(maps.Values(byID), func(a, b trigger.Effect) int {
		return cmp.Or(a.Run.Deferral.Since.Compare(b.Run.Deferral.Since), cmp.Compare(a.ID, b.ID))
	}), nil
}
