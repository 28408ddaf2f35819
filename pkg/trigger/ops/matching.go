package ops

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/service/planned"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// matchingMax is how many cards Matching lists.
const matchingMax = 50

// Matching has the cards that meet a subscription's conditions.
type Matching struct {
	At       time.Time      `json:"at" doc:"the time for which the cards, as they are now, were checked"`
	Total    int            `json:"total" doc:"how many cards the trigger would fire for"`
	DueNow   int            `json:"due_now,omitempty" doc:"for timers: how many of these cards are due now"`
	Busy     int            `json:"busy,omitempty" doc:"how many more are skipped, because an earlier launch of the trigger is held or in progress"`
	Errors   int            `json:"errors,omitempty" doc:"for how many more cards the conditions can't be evaluated"`
	Cards    []MatchingCard `json:"cards" doc:"the first 50"`
	Forecast []string       `json:"forecast,omitempty" doc:"for a run for all cards: what it would do, in a few lines"`
}

// MatchingCard is a card that meets a subscription's conditions.
type MatchingCard struct {
	ID        string            `json:"id"`
	Name      string            `json:"name"`
	Title     string            `json:"title"`
	DueAt     time.Time         `json:"due_at" doc:"when the trigger would fire for it, unless something happens"`
	Outsider  trigger.Outsiders `json:"outsider,omitempty" enum:"hold,ignore" doc:"set if the launch would be held or ignored, by the trust that the tracker has reported"`
	Error     string            `json:"error,omitempty" doc:"set if the conditions can't be evaluated for the card"`
	Failure   string            `json:"failure,omitempty" doc:"set if the launch would fail, because the bot's URL can't be filled in"`
	Unchanged bool              `json:"unchanged,omitempty" doc:"the action would leave the card as it is. A sweep lists such cards last"`
	Undecided bool              `json:"undecided,omitempty" doc:"the card may not match: the conditions read fields that triggerd has yet to ask the tracker for"`
}

// Matching returns the cards to which RunAll would apply a subscription now, or the same *trigger.RefusedError.
func (x *Explainer) Matching(ctx context.Context, tenantID, subscriptionID string) (*Matching, error) {
	sub, err := x.store.Subscriptions().Get(ctx, tenantID, subscriptionID)
	if err != nil {
		return nil, fmt.Errorf("list the cards of trigger %s: %w", subscriptionID, err)
	}
	m, err := runnableForAll(sub)
	if err != nil {
		return nil, err
	}
	boards, err := readBoards(ctx, x.store, tenantID)
	if err != nil {
		return nil, err
	}
	t, err := newChangeCount(ctx, x.store, m, boards)
	if err != nil {
		return nil, err
	}
	found, err := matchingCards(ctx, x.store, t, &trigger.Sweep{At: x.store.Now()}, "")
	if err != nil {
		return nil, err
	}
	line, err := x.sweepLine(ctx, "now", found, t)
	if err != nil {
		return nil, err
	}
	_, fires, err := x.canFire(ctx, sub, t.planner)
	if err != nil {
		return nil, err
	}
	incomplete, err := x.incompleteLines(ctx, t)
	if err != nil {
		return nil, err
	}
	found.Forecast = slices.Concat([]string{line}, incomplete, boardOnlyLines(t.planner, sub), fires, skippedWait(sub))
	return found, nil
}

// matchingCards returns the cards that a sweep would fire for, and adds them to t. cardID, if set, selects one.
func matchingCards(ctx context.Context, store trigger.Store, t *changeCount, sweep *trigger.Sweep, cardID string) (*Matching, error) {
	out := &Matching{At: sweep.At}
	byUnchanged := make(map[bool][]dueCard)
	err := engine.SelectCards(ctx, store, t.m, sweep, func(s *engine.Selected) {
		switch {
		case cardID != "" && cardID != s.Card.ID:
		case s.Busy(t.m.Subscription()):
			out.Busy++
		default:
			out.count(s)
			card := dueCard{Selected: *s, at: sweep.At}
			if card.unchanged = t.add(ctx, &card); len(byUnchanged[card.unchanged]) < matchingMax {
				byUnchanged[card.unchanged] = append(byUnchanged[card.unchanged], card)
			}
		}
	})
	if err = cmp.Or(err, t.err); err != nil {
		return nil, err
	}
	first := slices.Concat(byUnchanged[false], byUnchanged[true])
	return out, out.list(ctx, store, t.m, first[:min(len(first), matchingMax)])
}

// countMatching counts the cards that a sweep would fire for, and lists none.
func countMatching(ctx context.Context, store trigger.Store, m *match.Matcher, sweep *trigger.Sweep) (found Matching, _ error) {
	err := engine.SelectCards(ctx, store, m, sweep, func(s *engine.Selected) {
		if !s.Busy(m.Subscription()) {
			found.count(s)
		}
	})
	return found, err
}

// timerCards returns the cards that have a timer of the subscription, or would get one if it were saved and
// enabled now, and adds them to t. Those that are due first come first.
func timerCards(ctx context.Context, store trigger.Store, t *changeCount, cardID string) (*Matching, error) {
	now := store.Now()
	saved := *t.m.Subscription()
	saved.Disabled = false
	saved.Edited(now)
	delay, _ := saved.Delay() // the caller has validated it
	hadTimer := engine.HadTimer(&saved, t.boards)
	if !saved.IdleTimed() && !t.m.ReadsFinished() {
		store = withoutTerminals(store, t.boards)
	}
	out := &Matching{At: now}
	var first []dueCard
	// By this time, every card is idle.
	err := engine.SelectCards(ctx, store, t.m, &trigger.Sweep{At: now.Add(delay + time.Hour)}, func(s *engine.Selected) {
		card := dueCard{Selected: *s, at: saved.Timer.Since.Add(delay)}
		card.Event = trigger.TimerEvent(&saved, s.Card)
		i := slices.IndexFunc(s.Rows, func(row trigger.Effect) bool { return saved.Timer.Owns(&row) && row.Unsent() && !row.State.Parked() })
		switch {
		case cardID != "" && cardID != s.Card.ID:
			return
		case i >= 0:
			card.at = s.Rows[i].DueAt
			if s.Rows[i].Timer != saved.Timer.ID { // its time has yet to be computed again
				card.at = s.Rows[i].Event.At.Add(delay)
			}
			card.Event = s.Rows[i].Event
			card.Event.After = s.Card.Snapshot()
		case saved.Schedule.Backfill.Done, hadTimer(s.Card): // its timer has fired
			return
		}
		if idleAt := trigger.IdleAt(s.Card, saved.Idle); idleAt.After(card.at) {
			card.at = idleAt
		}
		out.count(s)
		if s.Err == nil && !card.at.After(now) {
			out.DueNow++
		}
		card.unchanged = t.add(ctx, &card)
		first = append(first, card)
		slices.SortStableFunc(first, func(a, b dueCard) int { return a.at.Compare(b.at) })
		first = first[:min(len(first), matchingMax)]
	})
	if err = cmp.Or(err, t.err); err != nil {
		return nil, err
	}
	return out, out.list(ctx, store, t.m, first)
}

// withoutTerminals returns a store in which no card is finished. Unlike a sweep, `for` includes finished cards.
func withoutTerminals(store trigger.Store, boards map[string]*tracker.Board) trigger.Store {
	open := &planned.Store{Store: store}
	for _, board := range boards {
		open.NewBoards = append(open.NewBoards, tracker.Board{TenantID: board.TenantID, ID: board.ID})
	}
	return open
}

// dueCard is a matching card, and when the subscription would fire for it.
type dueCard struct {
	engine.Selected
	at        time.Time
	unchanged bool
}

func (out *Matching) count(s *engine.Selected) {
	if s.Err != nil {
		out.Errors++
	} else {
		out.Total++
	}
}

// list sets Cards.
func (out *Matching) list(ctx context.Context, store trigger.Store, m *match.Matcher, cards []dueCard) error {
	bot, err := store.Bots().Get(ctx, m.Subscription().TenantID, m.Subscription().BotID)
	if ignoreNotFound(err) != nil {
		return err
	}
	checker := engine.NewChecker(store)
	out.Cards = make([]MatchingCard, len(cards))
	for i := range cards {
		c := &cards[i]
		out.Cards[i] = MatchingCard{ID: c.Card.ID, Name: c.Card.Name(), Title: c.Card.Title, DueAt: c.at, Unchanged: c.unchanged, Undecided: c.Undecided}
		if c.Err != nil {
			out.Cards[i].Error = c.Err.Error()
		} else if err := urlFault(m, bot, &trigger.Effect{Event: c.Event}, c.Card); err != nil {
			out.Cards[i].Failure = err.Error()
		}
		if out.Cards[i].Outsider, err = checker.Outsiders(ctx, m, &c.Event, c.Card); err != nil {
			return err
		}
	}
	return nil
}

// nextSweep returns the sweep for the next time of a subscription's schedule.
func nextSweep(s *trigger.Subscription, now time.Time) *trigger.Sweep {
	if times := s.On.Next(now, 1); len(times) > 0 {
		now = times[0]
	}
	return new(s.ScheduledSweep(now))
}

// withChange returns a copy of the card as an event would leave it, as far as a sweep looks at it.
func withChange(card *tracker.Card, e *tracker.BoardEvent) *tracker.Card {
	next := card.Clone()
	next.ColumnID = e.After.ColumnID
	next.Labels = e.After.Labels
	next.Assignees = e.After.Assignees
	next.UpdatedAt = e.At
	next.TrackActivity(card, e)
	return next
}
