package waiting

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// An offered action may archive its card, and the application then drops the card's results. So the launch waits until
// the results of other triggers have arrived (W39, the feed). A result is first an action's row, then an event, and then
// a launch of the feed. The order of the reads matters: the cursor, the rows, the card, and then the log. A result that
// moves on between two reads is then found by the later read.

const (
	// resultsWindow is for how long after a launch was due new results still delay the launch.
	resultsWindow = time.Minute
	// resultsWaitMin and resultsWaitMax bound the time between two checks of a launch.
	resultsWaitMin = 100 * time.Millisecond
	resultsWaitMax = 30 * time.Second
	// lateFeed is the age from which a launch of the feed wakes the launches that wait for it. Before that age, they
	// check at least once a second, so that a punctual feed costs no read.
	lateFeed = 4 * time.Second
	// unmatchedPage is how many of a card's events are read at once.
	unmatchedPage = 20
)

// Results finds the results that the launch of an offered action has to wait for.
type Results struct {
	Store trigger.Store
	// Subscriptions may be a claim's cache.
	Subscriptions trigger.Table[trigger.Subscription]
	Launch        *trigger.Effect
	Now           time.Time
}

// Check returns nil if the launch's card has no result on its way to the application.
func (r Results) Check(ctx context.Context) (*rows.Obstacle, error) {
	head, err := r.Store.HeadGet(ctx, r.Launch.TenantID)
	if err != nil {
		return nil, err
	}
	ofCard, err := unfinishedRows(ctx, r.Store, r.Launch)
	if err != nil {
		return nil, err
	}
	if launch, err := r.undelivered(ctx, ofCard); err != nil {
		return nil, err
	} else if launch != nil {
		return r.awaitFeed(launch), nil
	}
	if action := r.dueAction(ctx, ofCard); action != nil {
		return r.await(actionDueAt(action), rows.TurnWaitMax), nil
	}
	event, err := r.unmatchedEvent(ctx, head.Cursor)
	if event == nil {
		return nil, err
	}
	return r.await(event.At, rows.TurnWaitMax), nil
}

// Foresee is Check for a preview. It reports only a feed that is paused or late, because other waits last a moment.
func (r Results) Foresee(ctx context.Context) (*rows.Obstacle, error) {
	ofCard, err := unfinishedRows(ctx, r.Store, r.Launch)
	if err != nil {
		return nil, err
	}
	stalled := slices.ContainsFunc(ofCard, func(row trigger.Effect) bool {
		return row.Feed && (!row.State.Live() || r.Now.Sub(row.CreatedAt) >= lateFeed)
	})
	if !stalled {
		stalled, err = r.feedIsPaused(ctx)
	}
	if !stalled {
		return nil, err
	}
	return rows.Postpone(waitcause.CardResults, resultsWaitMax), nil
}

func (r Results) feedIsPaused(ctx context.Context) (bool, error) {
	subs, err := r.Store.Subscriptions().List(ctx, r.Launch.TenantID)
	if err != nil {
		return false, err
	}
	at := slices.IndexFunc(subs, func(s trigger.Subscription) bool { return s.Feed && !s.Disabled })
	if at < 0 {
		return false, nil
	}
	feed := &subs[at]
	pauses, err := trigger.ReadPauses(ctx, r.Store.Pauses(), r.Now)
	coversFeed := func(p trigger.Pause) bool { return p.Covers(feed.TenantID, trigger.LaneBot(feed.BotID)) }
	return feed.Paused || slices.ContainsFunc(pauses, coversFeed), err
}

// await postpones the launch for a share of the time for which a result has been on its way.
func (r Results) await(since time.Time, most time.Duration) *rows.Obstacle {
	return rows.Postpone(waitcause.CardResults, min(max(r.Now.Sub(since)/4, resultsWaitMin), most))
}

func (r Results) awaitFeed(launch *trigger.Effect) *rows.Obstacle {
	if launch.State == trigger.StateClaimed { // it may end during this check, and can't wake a claimed row
		return r.await(launch.ClaimedAt, rows.TurnWaitMax)
	}
	return r.await(launch.CreatedAt, resultsWaitMax)
}

// unfinishedRows returns those of a row's card, including the feed's.
func unfinishedRows(ctx context.Context, outbox trigger.EffectOutbox, of *trigger.Effect) (found []trigger.Effect, _ error) {
	q := trigger.EffectQuery{TenantID: of.TenantID, CardIDs: []string{of.CardID}, States: rows.Unfinished, WithFeed: true}.Select(trigger.ViewTile)
	for row, err := range rows.Each(ctx, outbox, q) {
		if err != nil {
			return nil, err
		}
		if !row.State.Over() {
			found = append(found, *row)
		}
	}
	return found, nil
}

// inWindow reports whether what has arisen at a time delays the launch.
func (r Results) inWindow(arisen time.Time) bool {
	due := duration.Later(r.Launch.CreatedAt, r.Launch.DueAt)
	if decisions := r.Launch.History; len(decisions) > 0 { // such as an approval
		due = duration.Later(due, decisions[len(decisions)-1].At)
	}
	return arisen.Sub(due) <= resultsWindow
}

// counts reports whether an event, or the feed's launch for it, delays the launch. An action's event is as old as the
// action, however long that has been queued.
func (r Results) counts(ctx context.Context, e *tracker.BoardEvent) (bool, error) {
	if inWindow := r.inWindow(e.At); inWindow || e.Action == nil {
		return inWindow, nil
	}
	action, err := r.Store.EffectGet(ctx, r.Launch.TenantID, e.Action.Effect)
	if errors.Is(err, tracker.ErrNotFound) {
		return false, nil
	}
	return err == nil && r.inWindow(actionDueAt(action)), err
}

func actionDueAt(action *trigger.Effect) time.Time {
	if action.Job() == trigger.JobThen { // its event is that of its launch
		return action.CreatedAt
	}
	return duration.Later(action.Event.At, action.DueAt)
}

// undelivered returns the oldest launch of the feed that counts, or nil.
func (r Results) undelivered(ctx context.Context, ofCard []trigger.Effect) (*trigger.Effect, error) {
	for i := range ofCard {
		row := &ofCard[i]
		if !row.Feed {
			continue
		}
		if counts, err := r.counts(ctx, &row.Event.BoardEvent); err != nil {
			return nil, err
		} else if counts {
			return row, nil
		}
	}
	return nil, nil
}

// dueAction returns an action that counts, or nil. It leaves out the actions that may be waiting for the launch itself:
// those that are outranked for a one-shot label, and those that are queued behind such an action.
func (r Results) dueAction(ctx context.Context, ofCard []trigger.Effect) *trigger.Effect {
	var due, outranked []*trigger.Effect
	for i := range ofCard {
		switch row := &ofCard[i]; {
		case !row.Job().IsAction() || !r.isDue(row):
		case r.isOutranked(ctx, row, ofCard):
			outranked = append(outranked, row)
		case r.inWindow(actionDueAt(row)):
			due = append(due, row)
		}
	}
	for _, action := range due {
		if !slices.ContainsFunc(outranked, func(ahead *trigger.Effect) bool { return isQueuedBehind(action, ahead) }) {
			return action
		}
	}
	return nil
}

func (r Results) isDue(action *trigger.Effect) bool {
	switch {
	case action.State != trigger.StateWaiting:
		return action.State.Live()
	case action.AwaitsTurn(): // only briefly, because its line may be waiting for this launch
		return r.inWindow(r.Now)
	}
	isTimer := action.Reason.AwaitsTime() || action.Reason == trigger.Reason(waitcause.CardChanges)
	return isTimer && !action.DueAt.After(r.Now)
}

func (r Results) isOutranked(ctx context.Context, action *trigger.Effect, ofCard []trigger.Effect) bool {
	if action.ConsumeMarked || len(action.Consume) == 0 {
		return false
	}
	ofEvent := slices.DeleteFunc(slices.Clone(ofCard), func(row trigger.Effect) bool { return row.EventSeq != action.EventSeq })
	if !rows.Outranked(ctx, r.Subscriptions, action, ofEvent) {
		return false
	}
	// An action wants only the labels that the card had at its event. After an error, the launch waits and checks again.
	whole, err := r.Store.EffectGet(ctx, action.TenantID, action.ID)
	if err != nil || whole.Event.After == nil {
		return false
	}
	return slices.ContainsFunc(action.Consume, tracker.InFold(whole.Event.After.Labels))
}

// isQueuedBehind reports whether an action has been postponed for an earlier action, which may be ahead (A2, in order).
func isQueuedBehind(action, ahead *trigger.Effect) bool {
	follows := action.EventSeq > ahead.EventSeq || (action.EventSeq == ahead.EventSeq && rows.RanksBefore(ahead, action))
	return follows && postponedFor(action, waitcause.EarlierWork)
}

func postponedFor(row *trigger.Effect, cause waitcause.Code) bool {
	p := row.Postponed
	return row.State == trigger.StatePending && p != nil && p.Cause == string(cause) && p.ClaimID == row.ClaimID
}

// unmatchedEvent returns an event of the card that counts and lies beyond the cursor, or nil.
func (r Results) unmatchedEvent(ctx context.Context, cursor int64) (*tracker.BoardEvent, error) {
	bare := bytelimit.Bare(ctx)
	card, err := tracker.CardGet(bare, r.Store, r.Launch.TenantID, r.Launch.CardID)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	unlogged := slices.Clone(card.Pending) // a card keeps an event for a moment after the event was logged
	for before := int64(math.MaxInt64); before > cursor; {
		page, err := r.Store.EventListByCard(bare, card.TenantID, card.ID, before, unmatchedPage)
		if err != nil {
			return nil, err
		}
		var unmatched []tracker.BoardEvent
		for i := range page {
			e := &page[i]
			before = e.Seq
			unlogged = slices.DeleteFunc(unlogged, func(pending tracker.BoardEvent) bool { return pending.EID == e.EID })
			if e.Seq > cursor {
				unmatched = append(unmatched, e.BoardEvent)
			}
		}
		if event, err := r.firstThatCounts(ctx, unmatched); event != nil || err != nil {
			return event, err
		}
		if len(page) < unmatchedPage {
			break
		}
	}
	return r.firstThatCounts(ctx, unlogged)
}

func (r Results) firstThatCounts(ctx context.Context, events []tracker.BoardEvent) (*tracker.BoardEvent, error) {
	for i := range events {
		if counts, err := r.counts(ctx, &events[i]); err != nil {
			return nil, err
		} else if counts {
			return &events[i], nil
		}
	}
	return nil, nil
}

// FreedByFeed returns the launches that have waited for a launch of the feed, which has ended, and wait for no other.
// It returns none if the feed was punctual.
func FreedByFeed(ctx context.Context, store trigger.Store, ended *trigger.Effect, now time.Time) (freed []*trigger.Effect, _ error) {
	if now.Sub(ended.CreatedAt) < lateFeed {
		return nil, nil
	}
	ofCard, err := unfinishedRows(ctx, store, ended)
	if err != nil {
		return nil, err
	}
	for i := range ofCard {
		row := &ofCard[i]
		if !postponedFor(row, waitcause.CardResults) {
			continue
		}
		other, err := Results{Store: store, Launch: row, Now: now}.undelivered(ctx, ofCard)
		if err != nil {
			return nil, err
		}
		if other == nil {
			freed = append(freed, row)
		}
	}
	return freed, nil
}
