package ops

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// matchingMax is how many cards Matching lists, and allCardsMax how many on request.
const (
	matchingMax = 50
	allCardsMax = 10_000
)

// Matching has the cards that meet a subscription's conditions.
type Matching struct {
	At        time.Time      `json:"at" doc:"the time for which the cards, as they are now, were checked"`
	Total     int            `json:"total" doc:"how many cards the trigger would fire for"`
	DueNow    int            `json:"due_now,omitempty" doc:"for timers: how many of these cards are due now"`
	Overdue   int            `json:"overdue,omitempty" doc:"for timers: how many of these cards the save makes due. They wait for ten minutes"`
	Busy      int            `json:"busy,omitempty" doc:"how many more are skipped, because an earlier launch of the trigger is held or in progress"`
	Errors    int            `json:"errors,omitempty" doc:"for how many more cards the conditions can't be evaluated"`
	Unchanged int            `json:"unchanged,omitempty" doc:"for a run for all cards: how many of these cards the action would leave as they are"`
	Cards     []MatchingCard `json:"cards" doc:"the first 50, or with all the first 10,000"`
	Forecast  []string       `json:"forecast,omitempty" doc:"for a run for all cards: what it would do, in a few lines"`
}

// Changing returns for how many of the cards a run would do something.
func (out *Matching) Changing() int { return out.Total - out.Unchanged }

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
	return x.matching(ctx, tenantID, subscriptionID, matchingMax)
}

// AllMatching is Matching with a list of up to 10,000 cards.
func (x *Explainer) AllMatching(ctx context.Context, tenantID, subscriptionID string) (*Matching, error) {
	return x.matching(ctx, tenantID, subscriptionID, allCardsMax)
}

func (x *Explainer) matching(ctx context.Context, tenantID, subscriptionID string, listMax int) (*Matching, error) {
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
	t.listMax = listMax
	found, err := matchingCards(ctx, x.store, t, &trigger.Sweep{At: x.store.Now()}, "")
	if err != nil {
		return nil, err
	}
	line, err := x.sweepLine(ctx, "now", found, t)
	if err != nil {
		return nil, err
	}
	_, fires, err := x.canFire(ctx, sub, t)
	if err != nil {
		return nil, err
	}
	incomplete, err := x.incompleteLines(ctx, t)
	if err != nil {
		return nil, err
	}
	found.Forecast = slices.Concat([]string{line}, incomplete, boardOnlyLines(t.planner, sub), fires, skippedWait(sub))
	return found, found.addAwaited(ctx, x.store, m, listMax)
}

// matchingCards returns the cards that a sweep would fire for, and adds them to t. cardID, if set, selects one.
func matchingCards(ctx context.Context, store trigger.Store, t *changeCount, sweep *trigger.Sweep, cardID string) (*Matching, error) {
	out := &Matching{At: sweep.At}
	byUnchanged := make(map[bool][]MatchingCard)
	err := plan.Swept(ctx, store, t.m, sweep, func(s *plan.Firing) {
		switch {
		case cardID != "" && cardID != s.Card.ID:
		case s.Busy(t.m.Subscription()):
			out.Busy++
		default:
			out.count(&s.Selected)
			card := dueCard{Firing: s}
			if card.unchanged = t.add(ctx, &card); len(byUnchanged[card.unchanged]) < t.listMax {
				byUnchanged[card.unchanged] = append(byUnchanged[card.unchanged], t.listed(&card))
			}
			if card.unchanged {
				out.Unchanged++
			}
		}
	})
	if err = cmp.Or(err, t.err); err != nil {
		return nil, err
	}
	first := slices.Concat(byUnchanged[false], byUnchanged[true])
	out.Cards = append([]MatchingCard{}, first[:min(len(first), t.listMax)]...)
	return out, nil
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
	out := &Matching{At: store.Now(), Cards: []MatchingCard{}}
	err := plan.Timers(ctx, store, t.m.Subscription(), cardID, func(timer *plan.Firing) {
		card := dueCard{Firing: timer}
		out.count(&card.Selected)
		if card.Err == nil && !card.DueAt.After(store.Now()) {
			out.DueNow++
		}
		if card.Overdue {
			out.Overdue++
		}
		card.unchanged = t.add(ctx, &card)
		if at := sort.Search(len(out.Cards), func(i int) bool { return out.Cards[i].DueAt.After(card.DueAt) }); at < t.listMax {
			out.Cards = slices.Insert(out.Cards[:min(len(out.Cards), t.listMax-1)], at, t.listed(&card))
		}
	})
	if err = cmp.Or(err, t.err); err != nil {
		return nil, err
	}
	return out, nil
}

// dueCard is a matching card, and when the subscription would fire for it.
type dueCard struct {
	*plan.Firing
	unchanged bool
	// outsiders is set by changeCount.add.
	outsiders trigger.Outsiders
}

func (out *Matching) count(s *engine.Selected) {
	if s.Err != nil {
		out.Errors++
	} else {
		out.Total++
	}
}

// listed returns a counted card as Matching lists it.
func (t *changeCount) listed(c *dueCard) MatchingCard {
	card := MatchingCard{ID: c.Card.ID, Name: c.Card.Name(), Title: c.Card.Title, DueAt: c.DueAt, Outsider: c.outsiders, Unchanged: c.unchanged, Undecided: c.Undecided}
	if c.Err != nil {
		card.Error = c.Err.Error()
	} else if err := urlFault(t.m, t.bot, &trigger.Effect{Event: c.Event}, c.Card); err != nil {
		card.Failure = err.Error()
	}
	return card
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
