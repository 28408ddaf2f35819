package rows

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// cardLimitFor is the period in which the launches for a card are counted.
const cardLimitFor = 24 * time.Hour

// cardLimitPage is how many of a card's newest rows are read first, and cardLimitRows how many at most. All triggers
// share those rows, so 50 of them can each reach a limit of 100.
const (
	cardLimitPage = 25
	cardLimitRows = 5000
)

// CountForCard counts the earlier rows that have launched or still may, so that two replicas don't both
// take the last launch. undecided means that the limit is reached only if unscreened rows launch. The row
// must then wait for them: a hold would let outsiders' events block a trusted person's launch. bot may be nil.
func CountForCard(ctx context.Context, outbox trigger.EffectOutbox, row *trigger.Effect, sub *trigger.Subscription, bot *trigger.Bot) (over, undecided bool, err error) {
	most := sub.PerCard(bot)
	if most == 0 || row.CardID == "" || row.LaunchAnyway || ByPerson(row) {
		return false, false, nil
	}
	// Each revision of a card has one event, so an early one can't have many before it.
	noChange := func(k tracker.Kind) bool { return trigger.SourceOf(k) != trigger.SourceBoard }
	if row.Event.Source == trigger.SourceBoard && row.CardRev <= int64(most) && !slices.ContainsFunc(sub.On.Kinds, noChange) {
		return false, false, nil
	}
	q := trigger.EffectQuery{
		TenantID: row.TenantID, CardIDs: []string{row.CardID}, Newest: true, AfterID: row.ID, Limit: cardLimitPage,
	}.Select(trigger.ViewStatus)
	for launches, unscreened, read := 0, 0, 0; ; {
		found, err := outbox.EffectList(ctx, q)
		recent := false
		for i := range found {
			o := &found[i]
			recent = row.CreatedAt.Sub(o.CreatedAt) < cardLimitFor
			switch {
			case o.SubscriptionID != row.SubscriptionID || o.Job() == trigger.JobThen || !recent || !CountsForCard(o):
			case IsUnscreened(o):
				unscreened++
			default:
				launches++
			}
			q.AfterID = o.ID
		}
		// Rows are created in the order of their ids, so those after an old one are old too.
		if read += len(found); err != nil || launches >= most || !recent || len(found) < q.Limit || read >= cardLimitRows {
			return launches >= most, launches < most && launches+unscreened >= most, err
		}
		q.Limit = min(4*q.Limit, RecentMax, cardLimitRows-read)
	}
}

// IsUnscreened reports whether a presumed outsider caused the row, and screening may still hold or ignore it.
// A launch that has passed is in its bot's lane.
func IsUnscreened(e *trigger.Effect) bool {
	_, passed := trigger.BotOf(e.Lane)
	return !passed && !e.State.Over() && e.Event.Account.Presumed == tracker.Outsider
}

// CountsForCard reports whether the row has launched, or may without a person's decision.
func CountsForCard(e *trigger.Effect) bool {
	switch e.State {
	case trigger.StateFailed:
		return e.RunFailed()
	case trigger.StateHeld:
		return slices.Contains(trigger.PauseReasons(), e.Reason)
	case trigger.StateDiscarded:
		return false
	}
	return e.State != trigger.StateDone || e.Outcome.Launched() || e.Outcome.Applied()
}
