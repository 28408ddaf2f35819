package engine

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// A row waits for time (`for`) or for its card's blockers in the state waiting (W17, waits). Only the
// announcer releases it: when the row's AnnounceAt has come, it reads the row, then the cards, and
// writes the row unless that has changed meanwhile. Each write that makes a row wait sets
// AnnounceAt. Code that finds a reason to check again writes the row after that reason is stored. So
// either the announcer sees the reason, or its write fails and it looks again.

// tailWait is how long a due row is postponed until the tail has seen all events of its card.
const tailWait = time.Second

// waits decides about waiting rows.
type waits struct {
	store    trigger.Store
	relay    *Relay
	releaser *Releaser
	matchers *Matchers
	// wake wakes the announcer of this process.
	wake func()
}

// startWait makes a new row wait if its subscription says so. A pause and an approval apply afterwards.
func startWait(row *trigger.Effect, s *trigger.Subscription) {
	switch e := &row.Event; {
	case row.State.Over() || row.LaunchAnyway:
		return
	case s.For != "":
		delay, _ := s.Delay() // it was validated when it was saved
		row.Timer = s.Timer.ID
		row.DueAt = slices.MaxFunc([]time.Time{e.At, s.Timer.Since}, time.Time.Compare).Add(delay)
		row.Reason = trigger.ReasonNotDue
		row.NotBefore = row.DueAt
		if e.Kind == tracker.KindImported {
			e.Bulk = string(e.Kind) // an import is no storm
		}
	case row.AwaitsBlockers(s) && e.After != nil && len(e.After.BlockedBy) > 0:
		row.Reason = trigger.ReasonBlocked
	default:
		return
	}
	row.State = trigger.StateWaiting
	row.AnnounceAt = row.NotBefore
}

// verdict is what becomes of a waiting row. lookAt is when to look again at one that still waits.
type verdict struct {
	trigger.Fate
	lookAt time.Time
	// target is set if an edit of the subscription has given the row another one.
	target rowTarget
}

// rowTarget is what carries out a row: a bot, or the subscription's action.
type rowTarget struct {
	kind        trigger.EffectKind
	lane, botID string
}

func (v verdict) step(now time.Time) trigger.Step {
	set := map[string]any{"state": v.State, "reason": v.Reason, "outcome": v.Outcome, "announce_at": v.lookAt, "updated_at": now}
	if v.target.lane != "" {
		set["kind"] = v.target.kind
		set["lane"] = v.target.lane
		set["bot_id"] = v.target.botID
	}
	switch {
	case v.State.Over():
		set["done_at"] = now
	case v.Reason.AsksPerson():
		set["announce_at"] = now
		fallthrough
	case v.State != trigger.StateWaiting:
		set["due_at"] = now
		set["not_before"] = now
	}
	return trigger.Step{From: []trigger.State{trigger.StateWaiting}, Set: set}
}

// decide handles the waiting rows among those of a tenant that the announcer has read, and returns
// the others.
func (w *waits) decide(ctx context.Context, all []trigger.Effect) (others []trigger.Effect, err error) {
	var rows []trigger.Effect
	for i := range all {
		if all[i].State == trigger.StateWaiting {
			rows = append(rows, all[i])
		} else {
			others = append(others, all[i])
		}
	}
	switch {
	case len(rows) == 0:
		return others, nil
	case w == nil:
		return others, errors.New("waiting rows need an announcer that engine.New has created")
	}
	view, err := w.read(ctx, rows)
	if err != nil {
		return others, err
	}
	alike := make(map[verdict][]trigger.Effect)
	var verdicts []verdict // in the order of the rows
	for i := range rows {
		v, failed := w.verdict(ctx, &rows[i], view)
		if err = errors.Join(err, failed); failed == nil {
			if alike[v] == nil {
				verdicts = append(verdicts, v)
			}
			alike[v] = append(alike[v], rows[i])
		}
	}
	marks := LaneMarks{}
	var changed []trigger.Effect // rows that may have left their lines
	for _, v := range verdicts {
		rows := alike[v]
		step := v.step(view.now)
		_, failed := updateAsRead(ctx, w.store, rows, step)
		err = errors.Join(err, failed)
		if v.State != trigger.StatePending && v.Reason != trigger.ReasonOrder {
			changed = append(changed, rows...)
		}
		if v.State == trigger.StateWaiting || v.State.Over() {
			continue
		}
		for i := range rows {
			row := step.Apply(rows[i])
			if v.State == trigger.StatePending {
				marks.at(row.TenantID, row.Lane, view.now)
			}
			_, failed := WakeProgress(ctx, w.store, w.store, w.store, &row)
			err = errors.Join(err, failed)
		}
	}
	w.releaser.Mark(ctx, marks.List())
	w.releaser.wakeNext(ctx, changed)
	return others, err
}

// waitView is what decide has read for some rows of a tenant.
type waitView struct {
	now      time.Time
	subs     map[string]*trigger.Subscription
	cards    map[string]*tracker.Card
	blockers *board.Blockers
	// head is read after the cards. So each of their events is pending on them, or within its Seq.
	head *trigger.Head
	// lines has the first rows of the rows' lines, by order key.
	lines map[string][]trigger.Effect
}

func (w *waits) read(ctx context.Context, rows []trigger.Effect) (*waitView, error) {
	tenantID := rows[0].TenantID
	view := &waitView{now: w.store.Now(), subs: make(map[string]*trigger.Subscription), cards: make(map[string]*tracker.Card)}
	var inLine []trigger.Effect
	for i := range rows {
		if rows[i].AwaitsTurn() {
			inLine = append(inLine, rows[i])
		} else {
			view.cards[rows[i].CardID] = nil
		}
	}
	lines, woke, err := advanceLines(ctx, w.store, w.store, w.store, inLine)
	if woke {
		w.releaser.Wake()
	}
	if view.lines = lines; err != nil || len(inLine) == len(rows) {
		return view, err
	}
	cards, err := board.ReadCards(ctx, w.store, tenantID, slices.Collect(maps.Keys(view.cards)))
	if err != nil {
		return nil, err
	}
	for _, card := range cards {
		view.cards[card.ID] = card
	}
	if view.blockers, err = board.ReadBlockers(ctx, w.store, w.store.Boards(), 1, cards...); err != nil {
		return nil, err
	}
	view.head, err = w.store.HeadGet(ctx, tenantID)
	return view, err
}

func (w *waits) verdict(ctx context.Context, row *trigger.Effect, view *waitView) (verdict, error) {
	if row.Job() == trigger.JobEvent {
		return turnVerdict(row, nil, view.lines[row.OrderKey], view.now), nil
	}
	sub, known := view.subs[row.SubscriptionID]
	if !known {
		var err error
		if sub, err = subscriptionOf(ctx, w.store.Subscriptions(), row); err != nil {
			return verdict{}, err
		}
		view.subs[row.SubscriptionID] = sub
	}
	fate := row.WaitFate(sub)
	card := view.cards[row.CardID]
	notDue := trigger.Fate{State: trigger.StateWaiting, Reason: trigger.ReasonNotDue}
	switch {
	case fate.State.Over():
		return verdict{Fate: fate}, nil
	case row.AwaitsTurn():
		return turnVerdict(row, sub, view.lines[row.OrderKey], view.now), nil
	case card == nil || isAnother(row, card):
		return ended(trigger.OutcomeCardGone), nil
	case row.DueAt.After(view.now):
		return verdict{Fate: notDue, lookAt: row.DueAt}, nil
	case row.Timer != "":
		if seen, err := w.tailHasSeen(ctx, card, view.head); !seen {
			return verdict{Fate: notDue, lookAt: view.now.Add(tailWait)}, err
		}
		// After an error the row is released: the worker evaluates the conditions again, and reports it.
		if holds, _, err := w.matchers.Of(sub).StillHolds(row, card); !holds && err == nil {
			return ended(trigger.OutcomeNoLongerMatches), nil
		}
	}
	if row.AwaitsBlockers(sub) && len(view.blockers.Open(card)) > 0 {
		fate = trigger.Fate{State: trigger.StateWaiting, Reason: trigger.ReasonBlocked}
	}
	v := verdict{Fate: fate}
	if sub != nil && sub.BotID != row.BotID && row.Unsent() && row.Generation == 0 {
		fresh := NewRow(sub, &row.Event, w.store)
		v.target = rowTarget{fresh.Kind, fresh.Lane, fresh.BotID}
	}
	return v, nil
}

func ended(outcome trigger.Outcome) verdict {
	return verdict{Fate: trigger.Fate{State: trigger.StateDone, Outcome: outcome}}
}

// tailHasSeen reports whether the tail has handled all events of the card. If one of them was a break,
// the tail has then ended the row.
func (w *waits) tailHasSeen(ctx context.Context, card *tracker.Card, head *trigger.Head) (bool, error) {
	if len(card.Pending) > 0 || head.Cursor >= head.Seq {
		return len(card.Pending) == 0, nil
	}
	latest, err := w.store.EventListByCard(ctx, card.TenantID, card.ID, math.MaxInt64, 1)
	return err == nil && (len(latest) == 0 || latest[0].Seq <= head.Cursor), err
}
