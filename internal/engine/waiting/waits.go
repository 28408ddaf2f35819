// Package waiting makes rows due when their time has come: it ends waits, releases held rows after a pause,
// appends the events of schedules, and repairs the marks of lanes.
package waiting

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/base/duty"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/engine/meter"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/retired"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/internal/store/restored"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// notDue is the fate of a timer that continues to wait.
var notDue = trigger.Fate{State: trigger.StateWaiting, Reason: trigger.ReasonNotDue}

// A row waits for time (`for`) or for its card's blockers in the state waiting (W17, waits). Only the
// announcer releases it: when the row's AnnounceAt has come, it reads the row, then the cards, and
// writes the row unless that has changed meanwhile. Each write that makes a row wait sets
// AnnounceAt. Code that finds a reason to check again writes the row after that reason is stored. So
// either the announcer sees the reason, or its write fails and it checks again.

// tailWait is how long a due row is postponed until the tail has seen all events of its card.
const tailWait = time.Second

// Waits decides about waiting rows. All fields but Meter and Senders are required.
type Waits struct {
	Store         trigger.Store
	Relay         *board.Relay
	Releaser      *Releaser
	Matchers      *rows.Matchers
	WakeAnnouncer func()
	Meter         *meter.Meter
	Senders       *Senders

	memberPages duty.Budget
	restore     restored.Watch
}

// Decide releases, ends or postpones waiting rows of one tenant that the announcer has read.
// If their cards are large, it takes the rows in parts, and repeats all reads for each part.
func (w *Waits) Decide(ctx context.Context, due []trigger.Effect) error {
	var errs []error
	for len(due) > 0 {
		view, err := w.read(ctx, due)
		if err != nil {
			return errors.Join(append(errs, err)...)
		}
		errs = append(errs, w.decide(ctx, view.due, view))
		due = view.rest
	}
	return errors.Join(errs...)
}

func (w *Waits) decide(ctx context.Context, due []trigger.Effect, view *waitView) error {
	var errs []error
	type decision struct {
		trigger.WaitResult
		awaited Awaited // zero unless it has to be stored
	}
	var groups rows.Groups[decision]
	timers := w.Meter.Timers(view.now)
	defer timers.End(ctx)
	for i := range due {
		v, err := w.check(ctx, &due[i], view)
		if err == nil {
			v, err = timers.Admit(ctx, &due[i], view.subs[due[i].SubscriptionID], v)
		}
		if err != nil {
			errs = append(errs, err)
		} else {
			groups.Add(decision{view.withFiring(&due[i], v), view.newlyAwaited[due[i].ID]}, &due[i])
		}
	}
	marks := rows.LaneMarks{}
	var changed []trigger.Effect // rows that may have left their lines
	for v, alike := range groups.All() {
		step := v.Step(view.now)
		if v.awaited != (Awaited{}) {
			step = step.WithPostponement(v.awaited.Postponement(unclaimed))
		}
		n, err := rows.UpdateAsRead(ctx, w.Store, alike, step)
		timers.Stored(v.WaitResult, n)
		errs = append(errs, err)
		if v.State != trigger.StatePending && v.Reason != trigger.ReasonOrder {
			changed = append(changed, alike...)
		}
		for i := range alike {
			blocked := v.Reason == trigger.ReasonBlocked || alike[i].Reason == trigger.ReasonBlocked // the tracker names its blockers
			if !blocked && (v.State == trigger.StateWaiting || v.State.Over()) {
				continue
			}
			row := step.Apply(alike[i])
			if v.State == trigger.StatePending {
				marks.Due(row.TenantID, row.Lane, view.now)
			}
			_, err := rows.WakeProgress(ctx, w.Store, w.Store, w.Store, &row)
			errs = append(errs, err)
		}
	}
	w.Releaser.Mark(ctx, marks.List())
	w.WakeNext(ctx, changed)
	return errors.Join(errs...)
}

// WakeNext releases the next rows in the lines that some rows of one tenant have joined or left.
func (w *Waits) WakeNext(ctx context.Context, changed []trigger.Effect) {
	w.Releaser.wakeNext(ctx, changed)
}

// waitView is what Decide has read for some rows of a tenant.
type waitView struct {
	// due has the rows that the view is for, and rest those whose cards it had no room for.
	due, rest []trigger.Effect

	now      time.Time
	subs     map[string]*trigger.Subscription
	cards    map[string]*tracker.Card
	blockers *board.Blockers
	// head is read after the cards. So each of their events is pending on them, or within its Seq.
	head *trigger.Head
	// lines has the first rows of the rows' lines, by order key.
	lines map[string][]trigger.Effect
	// boards has those of the cards. It is read for timers and sweeps.
	boards map[string]*tracker.Board
	// rows is read for idle and retimed timers. It has all rows of their cards, and is read after head.
	rows map[string][]trigger.Effect
	// restore is the pause of a restore, or nil. It is read before the outbox.
	restore *trigger.Pause
	// latePolls and outbox are read before the cards.
	latePolls []latePoll
	outbox    outboxView
	// newlyAwaited has the changes for which rows wait, by the row's id, unless the row has stored them.
	newlyAwaited map[string]Awaited
	// hooks is read for the timers and sweeps of issues.
	hooks []trigger.Hook
}

func (w *Waits) read(ctx context.Context, due []trigger.Effect) (*waitView, error) {
	tenantID := due[0].TenantID
	view := &waitView{due: due, now: w.Store.Now(), subs: make(map[string]*trigger.Subscription), cards: make(map[string]*tracker.Card)}
	var inLine []trigger.Effect
	var cardIDs []string
	for i := range due {
		if due[i].AwaitsTurn() {
			inLine = append(inLine, due[i])
		} else if !slices.Contains(cardIDs, due[i].CardID) {
			cardIDs = append(cardIDs, due[i].CardID)
		}
	}
	lines, woke, err := rows.AdvanceLines(ctx, w.Store, w.Store, w.Store, inLine)
	if woke {
		w.Releaser.Wake()
	}
	if view.lines = lines; err != nil || len(inLine) == len(due) {
		return view, err
	}
	if view.latePolls, err = w.readLatePolls(ctx, due, view.now); err != nil {
		return nil, err
	}
	if view.restore, err = w.readRestore(ctx, due); err != nil {
		return nil, err
	}
	view.outbox = w.readOutbox(ctx, due, view.now)
	view.newlyAwaited = make(map[string]Awaited)
	cards, err := view.readCards(ctx, w.Store, tenantID, cardIDs)
	if err != nil {
		return nil, err
	}
	if view.blockers, err = board.ReadBlockers(ctx, w.Store, 1, cards...); err != nil {
		return nil, err
	}
	if view.head, err = w.Store.HeadGet(ctx, tenantID); err != nil {
		return nil, err
	}
	timed := slices.ContainsFunc(view.due, func(row trigger.Effect) bool { return row.Timer != "" || row.Event.Swept() })
	if timed {
		if view.boards, err = declared.ReadBoards(ctx, w.Store.Boards(), tenantID, rows.BoardIDsOfCards(cards)...); err != nil {
			return nil, err
		}
	}
	if timed && slices.ContainsFunc(cards, func(card *tracker.Card) bool { return card.External != nil }) {
		if view.hooks, err = w.Store.Hooks().List(ctx, tenantID); err != nil {
			return nil, err
		}
	}
	return view, w.readIdle(ctx, view.due, view)
}

// readCards reads as many of the cards as fit in a page, and moves the rows of the others from due to rest.
func (v *waitView) readCards(ctx context.Context, store tracker.CardReader, tenantID string, ids []string) ([]*tracker.Card, error) {
	cards, n, err := bytelimit.FirstCards(ctx, store, tenantID, ids)
	if err != nil {
		return nil, err
	}
	cards = slices.DeleteFunc(cards, func(card *tracker.Card) bool { return card.Deleted })
	for _, id := range ids[:n] {
		v.cards[id] = nil
	}
	for _, card := range cards {
		v.cards[card.ID] = card
	}
	if n == len(ids) {
		return cards, nil
	}
	var due []trigger.Effect
	for _, row := range v.due {
		if _, read := v.cards[row.CardID]; read || row.AwaitsTurn() {
			due = append(due, row)
		} else {
			v.rest = append(v.rest, row)
		}
	}
	v.due = due
	return cards, nil
}

// check returns what becomes of a waiting row.
func (w *Waits) check(ctx context.Context, row *trigger.Effect, view *waitView) (trigger.WaitResult, error) {
	if row.Job() == trigger.JobEvent {
		return checkTurn(row, nil, view.lines[row.OrderKey], view.now), nil
	}
	sub, known := view.subs[row.SubscriptionID]
	if !known {
		var err error
		if sub, err = rows.Subscription(ctx, w.Store.Subscriptions(), row); err != nil {
			return trigger.WaitResult{}, err
		}
		view.subs[row.SubscriptionID] = sub
	}
	fate := row.WaitFate(sub)
	card := view.cards[row.CardID]
	switch {
	case fate.State.Over():
		return trigger.WaitResult{Fate: fate}, nil
	case row.AwaitsTurn():
		return checkTurn(row, sub, view.lines[row.OrderKey], view.now), nil
	case sub == nil: // the row is owed
		return trigger.WaitResult{Fate: fate}, nil
	case card == nil || rows.CardRecreated(row, card):
		return ended(trigger.OutcomeCardGone), nil
	case awaitsRetiming(row, sub):
		return w.retime(row, sub, card, view), nil
	case PredatesReturn(row, sub, view.boards[card.BoardID]):
		return trigger.WaitResult{Fate: notDue, CheckAt: dueAfterSwitch(sub, view.boards[card.BoardID]), Postponed: true}, nil
	case row.DueAt.After(view.now):
		return trigger.WaitResult{Fate: notDue, CheckAt: row.DueAt, Postponed: true}, nil
	case view.restore != nil && restored.Holds(row):
		return view.heldByRestore(), nil
	case row.Timer != "":
		if result, waits, err := w.checkChanges(ctx, row, card, view); waits {
			return result, err
		}
		// After an error the row is released: the worker evaluates the conditions again, and reports it.
		if holds, _, err := w.Matchers.Of(sub).WithBoards(view.boards).StillHolds(row, card); !holds && err == nil && !w.awaitsPlanning(sub, card, view) {
			return ended(trigger.OutcomeNoLongerMatches), nil
		}
	}
	if mayBeReplaced(row) && replaced(row, view.rows[row.CardID]) {
		return ended(trigger.OutcomeNoLongerMatches), nil
	}
	if at := trigger.IdleAt(card, row.Idle); at.After(view.now) {
		return trigger.WaitResult{Fate: notDue, CheckAt: at, Postponed: true}, nil
	}
	if row.Timer != "" && retired.Is(card) { // the timer is kept, because the repository may return
		pause := retry.Growing(view.now.Sub(row.DueAt), time.Minute, time.Hour)
		return trigger.WaitResult{Fate: notDue, CheckAt: view.now.Add(pause.Truncate(time.Minute))}, nil
	}
	if result, decided := w.checkConnection(row, sub, card, view); decided {
		return result, nil
	}
	if result, decided := w.checkClosing(ctx, row, sub, card, view); decided {
		return result, nil
	}
	if at, waits := view.awaitsPoll(row, card); waits {
		return trigger.WaitResult{Fate: notDue, CheckAt: at}, nil
	}
	if row.AwaitsBlockers(sub) && len(view.blockers.Open(card)) > 0 {
		fate = trigger.Fate{State: trigger.StateWaiting, Reason: trigger.ReasonBlocked}
	} else if row.AwaitsBlockers(sub) && view.blockers.NotPlanned(card) {
		fate = trigger.Fate{State: trigger.StateHeld, Reason: trigger.ReasonNotPlanned}
	}
	v := trigger.WaitResult{Fate: fate}
	untried := row.ArgsDigest == "" && len(row.Errors) == 0 && !row.ConsumeMarked // otherwise a worker replaces its body
	if sub.BotID != row.BotID && untried && row.Unsent() && row.Generation == 0 {
		fresh := rows.New(sub, &row.Event, w.Store)
		v.Kind = fresh.Kind
		v.Lane = fresh.Lane
		v.BotID = fresh.BotID
	} else if lane := rows.PacedLane(row, card, view.hooks); lane != "" {
		v.Kind = row.Kind
		v.Lane = lane
	}
	return v, nil
}

// withFiring records in a result that a timer's time is up. Changes from then on win over the timer's action, however
// long the row still waits (A2, in order; A3, people win).
func (v *waitView) withFiring(row *trigger.Effect, result trigger.WaitResult) trigger.WaitResult {
	card := v.cards[row.CardID]
	due := row.Timer != "" && !result.Postponed && !result.State.Over()
	if !due || card == nil || row.AwaitsTurn() {
		return result
	}
	if _, waits := v.awaitsPoll(row, card); waits { // the poll's changes may precede the timer's end
		return result
	}
	if row.FiredAt.IsZero() || trigger.IdleAt(card, row.Idle).After(row.FiredAt) {
		result.FiredAt = v.now
	}
	return result
}

func ended(outcome trigger.Outcome) trigger.WaitResult {
	return trigger.WaitResult{Fate: trigger.Fate{State: trigger.StateDone, Outcome: outcome}}
}

// checkTurn says what becomes of a row that awaits its turn. line has been advanced.
func checkTurn(row *trigger.Effect, sub *trigger.Subscription, line []trigger.Effect, now time.Time) trigger.WaitResult {
	if !row.Ordered(sub) {
		return trigger.WaitResult{Fate: trigger.Fate{State: trigger.StatePending}}
	}
	return trigger.WaitResult{Fate: trigger.Fate{State: trigger.StateWaiting, Reason: trigger.ReasonOrder}, CheckAt: rows.NextLineCheck(row, line, now)}
}

// tailHasSeen reports whether the tail has handled all events of the card. If one of them was a break,
// the tail has then ended the row.
func tailHasSeen(ctx context.Context, log trigger.EventLog, card *tracker.Card, head *trigger.Head) (bool, error) {
	if len(card.Pending) > 0 || head.Cursor >= head.Seq {
		return len(card.Pending) == 0, nil
	}
	latest, err := log.EventListByCard(ctx, card.TenantID, card.ID, math.MaxInt64, 1)
	return err == nil && (len(latest) == 0 || latest[0].Seq <= head.Cursor), err
}

// CheckSwitch ends a due timer whose board is retired, and lets one wait again that predates the board's return.
func CheckSwitch(row *trigger.Effect, sub *trigger.Subscription, on *tracker.Board) *rows.Obstacle {
	switch {
	case on.IsRetired():
		return rows.EndAs(trigger.OutcomeNoLongerMatches)
	case PredatesReturn(row, sub, on):
		return rows.Suspend(trigger.ReasonNotDue)
	}
	return nil
}
