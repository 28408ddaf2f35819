package ops

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// runsKnown is how long ago a run may have been that a card must show. Older ones may be gone.
const runsKnown = 24 * time.Hour

// addRuns adds the cards' latest runs. Without ids of cards it reads the tenant's newest rows, and
// those that are not over: an index finds each.
func (x *Explainer) addRuns(ctx context.Context, v *BoardView, cardIDs []string, sums bool) error {
	bots, err := x.store.Bots().List(ctx, v.Board.TenantID)
	if err != nil {
		return err
	}
	ofCard := make(map[string][]*trigger.Effect)
	states := []trigger.State{"", trigger.StatePending, trigger.StateClaimed, trigger.StateRunning, trigger.StateHeld, trigger.StateFailed, trigger.StateReconcile}
	if slices.ContainsFunc(v.Triggers, func(t BoardTrigger) bool { return t.Waits() }) {
		states = append(states, trigger.StateWaiting)
	}
	if cardIDs != nil && !sums {
		states = states[:1]
	}
	for _, state := range states {
		if state != "" {
			cardIDs = nil
		}
		q := trigger.EffectQuery{
			TenantID: v.Board.TenantID, EffectFilter: trigger.EffectFilter{State: state}, CardIDs: cardIDs, Newest: true, Limit: viewRows,
		}.Select(trigger.ViewStatus)
		rows, err := x.store.EffectList(ctx, q)
		if err != nil {
			return err
		}
		if state == "" {
			v.since = x.store.Now().Add(-runsKnown)
			if len(rows) == viewRows && rows[viewRows-1].CreatedAt.After(v.since) {
				v.since = rows[viewRows-1].CreatedAt
			}
		}
		for i := range rows {
			row := &rows[i]
			if !row.ListedWithCard() {
				continue
			}
			launchesOrWaits := row.Job().ForBot() || row.State == trigger.StateWaiting
			needsNoRetry := row.State == trigger.StateFailed && !row.NeedsRetry()
			if !launchesOrWaits || row.Event.BoardID != v.Board.ID || needsNoRetry {
				continue
			}
			if state != "" {
				v.Sums.add(row)
			}
			if shown(row) {
				ofCard[row.CardID] = append(ofCard[row.CardID], row)
			}
		}
	}
	if err := x.addActive(ctx, v, ofCard); err != nil {
		return err
	}
	var runs []*trigger.Effect
	for i := range v.Columns {
		for j := range v.Columns[i].Cards {
			c := &v.Columns[i].Cards[j]
			c.setRun(ofCard[c.Card.ID], bots)
			c.RunURL = LatestRunURL(ofCard[c.Card.ID])
			if c.Run != nil {
				runs = append(runs, c.Run)
			}
		}
	}
	if err := readTiles(ctx, x.store, v.Board.TenantID, runs); err != nil {
		return err
	}
	return NameWaits(ctx, x.store, v.Board.TenantID, runs...)
}

// readTiles replaces partial rows with those of trigger.ViewTile. A row that was deleted meanwhile stays as it is.
func readTiles(ctx context.Context, store trigger.Store, tenantID string, partial []*trigger.Effect) error {
	if len(partial) == 0 {
		return nil
	}
	byID := make(map[string]*trigger.Effect, len(partial))
	for _, row := range partial {
		byID[row.ID] = row
	}
	rows, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, IDs: slices.Collect(maps.Keys(byID))}.Select(trigger.ViewTile))
	for i := range rows {
		*byID[rows[i].ID] = rows[i]
	}
	return err
}

func (s *BoardSums) add(row *trigger.Effect) {
	switch {
	case row.Question() != "", row.State == trigger.StateHeld && row.Reason.AsksPerson(),
		row.State == trigger.StateReconcile:
		s.Asks++
	case row.State == trigger.StateRunning:
		s.Running++
	case row.State == trigger.StateFailed:
		s.Failed++
	}
}

// shown reports whether a card tells of the row: not if it ended without a launch.
func shown(row *trigger.Effect) bool {
	return row.State != trigger.StateDone || row.Outcome.Launched()
}

// setRun chooses the row that the card's face shows: the most urgent one, and of these the one shownFirst.
// Notifications and promotions are not runs, and appear only if they need a person.
func (c *CardView) setRun(rows []*trigger.Effect, bots []trigger.Bot) {
	best := 0
	for _, row := range rows {
		if row.CreatedAt.After(c.firedAt) {
			c.firedAt = row.CreatedAt
		}
		rank := urgency(row, rows)
		if row.Job() == trigger.JobPromotion || slices.ContainsFunc(bots, func(b trigger.Bot) bool { return b.ID == row.BotID && b.KindOf() == trigger.BotSlack }) {
			if rank < urgentDecision && row.State != trigger.StateWaiting {
				continue
			}
			rank = min(rank, urgentDecision)
		}
		if c.Run == nil || rank > best || (rank == best && shownFirst(row, c.Run, rank)) {
			c.Run = row
			best = rank
		}
	}
}

// shownFirst orders two rows of the same urgency: the timer that ends first, and otherwise the latest row.
func shownFirst(row, other *trigger.Effect, rank int) bool {
	if rank == urgentLater && !row.NotBefore.Equal(other.NotBefore) {
		return row.NotBefore.Before(other.NotBefore)
	}
	return row.ID > other.ID
}

// LatestRunURL returns the link of the newest row whose run has reported one; "" if there is none.
func LatestRunURL(rows []*trigger.Effect) (url string) {
	newest := ""
	for _, row := range rows {
		if row.LatestRun().URL != "" && row.ID > newest {
			newest = row.ID
			url = row.Run.URL
		}
	}
	return url
}

// How urgent a row is, in ascending order.
const (
	urgentLater = iota // a timer
	urgentNot
	urgentQueued
	urgentRunning
	urgentDecision
	urgentFailure
	urgentQuestion
)

// urgency ranks a row among those of its card. A failure or an outsider's hold gives way to a later run of the same trigger.
func urgency(row *trigger.Effect, rows []*trigger.Effect) int {
	supersedes := func(o *trigger.Effect) bool {
		return o.SubscriptionID == row.SubscriptionID && o.ID > row.ID && !o.AcceptedAt().IsZero()
	}
	switch {
	case row.Question() != "":
		return urgentQuestion
	case row.State == trigger.StateFailed && !slices.ContainsFunc(rows, supersedes):
		return urgentFailure
	case replaceable(row) && slices.ContainsFunc(rows, supersedes):
		return urgentNot
	case row.State == trigger.StateReconcile, row.State == trigger.StateHeld && !slices.Contains(trigger.PauseReasons(), row.Reason):
		return urgentDecision
	case row.State == trigger.StateRunning:
		return urgentRunning
	case row.State == trigger.StateWaiting && row.Reason.AwaitsTime():
		return urgentLater
	case row.State.Live(), row.State == trigger.StateWaiting:
		return urgentQueued
	}
	return urgentNot
}
