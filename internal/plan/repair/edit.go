package repair

import (
	"context"
	"errors"
	"reflect"
	"slices"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/rowscan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

const (
	pageSize = 200
	// countMax bounds the rows that a forecast reads.
	countMax = 10_000
)

// uncountedFor replaces an error, which must not keep a person from stopping a trigger.
func uncountedFor(members bool) string {
	if members {
		return "the unfinished runs could not be counted"
	}
	return "the unfinished launches could not be counted: see `triggerd launches ls`"
}

// unsent has the states of the launches that may still be sent without a rerun.
var unsent = []trigger.State{
	trigger.StatePending, trigger.StateClaimed, trigger.StateHeld, trigger.StateFailed, trigger.StateReconcile, trigger.StateWaiting,
}

// impact counts what an edit does to a trigger's rows.
type impact struct {
	read                  int
	ends, timers, holds   int
	follows, followsLater int
	stays, failedStays    int
}

// Foresee says what an edit does to the trigger's unfinished launches, in one clause for each kind. next is nil for
// a deletion. Call it before the edit is saved.
func Foresee(ctx context.Context, store trigger.Store, was, next *trigger.Subscription) []string {
	if !stops(was, next) && !retargets(was, next) {
		return nil
	}
	var n impact
	r := readerOf(store)
	bots, err := botsByID(ctx, store, was.TenantID)
	uncounted := uncountedFor(was.ByMember)
	if err != nil {
		return []string{uncounted}
	}
	err = eachPage(ctx, store, was, filters(unsent, stops(was, next)), func(page []trigger.Effect) (bool, error) {
		before, err := r.fates(ctx, was, page)
		if err != nil {
			return false, err
		}
		after, err := r.fates(ctx, next, page)
		for i := range after {
			row := &page[i]
			abandoned := next == nil && was.ByMember && row.State.Parked()
			if !before[i].State.Over() && row.MadeGoodBy == "" && !abandoned {
				n.add(row, before[i], after[i], next, bots[row.BotID])
			}
		}
		n.read += len(page)
		return n.read < countMax, err
	})
	if err != nil {
		return []string{uncounted}
	}
	if next != nil {
		return n.clauses(was, next)
	}
	discarded, _, err := foreseeDiscard(AbandonedWithTrigger(ctx, store, was), workOf(was), was.ByMember)
	if err != nil {
		return []string{uncounted}
	}
	return append(n.clauses(was, nil), discarded...)
}

// stops reports whether an edit deletes or disables a trigger.
func stops(was, next *trigger.Subscription) bool {
	return next == nil || (next.Disabled && !was.Disabled)
}

// retargets reports whether an edit changes a trigger's bot or conditions.
func retargets(was, next *trigger.Subscription) bool {
	return was.BotID != next.BotID || !trigger.SameConditions(&was.SubscriptionSpec, &next.SubscriptionSpec)
}

// readerOf returns a Decider for its method fates.
func readerOf(store trigger.Store) Decider {
	return Decider{Board: &engine.Board{Cards: store, Log: store, Clock: store}, Outbox: store, Store: store}
}

// Withdraw ends and holds the launches that Foresee has counted, and holds those that now need an approval. Call it
// after the edit is saved, and before Redirect. Timers are left to the scheduler. See engine.Releaser.Withdraw.
func Withdraw(ctx context.Context, store trigger.Store, log zerolog.Logger, was, next *trigger.Subscription) {
	releaser := engine.NewReleaser(store, log)
	key := trigger.SubscriptionKey{TenantID: was.TenantID, SubscriptionID: was.ID}
	notPending := filters([]trigger.State{trigger.StateWaiting}, false)
	for _, reason := range trigger.PauseReasons() {
		notPending = append(notPending, trigger.EffectFilter{State: trigger.StateHeld, Reason: reason})
	}
	// A row that the trigger already excluded is left to a worker, because its card may match again by then.
	byEdit := func(ctx context.Context, current *trigger.Subscription, page []trigger.Effect) ([]trigger.Fate, error) {
		before, beforeErr := readerOf(store).fates(ctx, was, page)
		after, afterErr := readerOf(store).fates(ctx, current, page)
		if err := errors.Join(beforeErr, afterErr); err != nil {
			return nil, err
		}
		for i := range after {
			if before[i].State.Over() || before[i] == after[i] {
				after[i] = trigger.Fate{}
			}
		}
		return after, nil
	}
	switch {
	case stops(was, next):
		releaser.Withdraw(ctx, key, nil, notPending...)
	case retargets(was, next):
		releaser.Withdraw(ctx, key, byEdit, notPending...)
	case next.Approve && !was.Approve:
		releaser.Withdraw(ctx, key, nil)
	}
}

func (n *impact) add(row *trigger.Effect, before, after trigger.Fate, next *trigger.Subscription, bot *trigger.Bot) {
	heldForPerson := row.State == trigger.StateHeld && !slices.Contains(trigger.PauseReasons(), row.Reason)
	queued := !heldForPerson && !row.State.Parked()
	otherBot := next != nil && row.Job().ForBot() && row.BotID != next.BotID
	_, follows := row.Destination(next, bot)
	switch {
	case after.State.Over() && row.Reason.AwaitsTime():
		n.timers++
	case after.State.Over() && queued:
		n.ends++
	case after.State == trigger.StateHeld && after != before && queued:
		n.holds++
	case next == nil && !queued:
		n.failedStays++
	case !otherBot:
	case row.RunFailed(), follows && !queued:
		n.followsLater++
	case follows && row.State != trigger.StateClaimed:
		n.follows++
	default:
		n.stays++
	}
}

func (n *impact) clauses(was, next *trigger.Subscription) (lines []string) {
	add := func(count int, verb, noun, rest string) {
		if count == 0 {
			return
		}
		if n.read >= countMax {
			verb += " at least"
		}
		lines = append(lines, "this change "+verb+" "+wording.Plural(count, noun)+rest)
	}
	work := workOf(was)
	add(n.ends, "ends", "queued "+work, "")
	add(n.timers, "ends", "timer", "")
	if was.ByMember {
		add(n.holds, "stops", "queued "+work, ", which you can then run or discard")
		add(n.failedStays, "keeps", "failed or waiting "+work, "")
		add(n.follows, "applies to", "request", " still to be sent")
		add(n.followsLater, "applies to", "failed or waiting request", " if you run it")
		add(n.stays, "does not apply to", "request", " that may have arrived already")
		return lines
	}
	add(n.holds, "holds", "queued "+work, " for you to release or discard")
	add(n.failedStays, "keeps", "failed or held "+work, "; without the trigger, only a stored request can still be sent")
	if next != nil {
		heir := "the bot " + tracker.NameOf(next.BotID)
		if next.Do != nil {
			heir = "the action"
		}
		add(n.follows, "passes", "unsent launch", " to "+heir)
		add(n.followsLater, "keeps", "failed or held launch", "; a retry or a release goes to "+heir)
		add(n.stays, "leaves", "launch", " with the former bot, which may have received the request; a rerun goes to "+heir)
	}
	return lines
}

// workOf returns what a trigger's rows are called.
func workOf(s *trigger.Subscription) string {
	if s.Do != nil {
		return "action"
	}
	return launchFor(s.ByMember)
}

// launchFor returns what members, or operators, call a launch.
func launchFor(members bool) string {
	if members {
		return "request"
	}
	return "launch"
}

// ForeseeWithoutBot says what the deletion of a bot does to its unfinished launches.
func ForeseeWithoutBot(ctx context.Context, store trigger.Store, bot *trigger.Bot) []string {
	count := 0
	atLeast := ""
	uncounted := uncountedFor(bot.OfMembers())
	for _, filter := range filters(unsent, false) {
		filter.BotID = bot.ID
		filter.Unresolved = true
		rows, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: bot.TenantID, EffectFilter: filter, Limit: countMax}.Select(trigger.ViewClaim))
		if err != nil {
			return []string{uncounted}
		}
		count += len(rows)
		if len(rows) == countMax {
			atLeast = "at least "
		}
	}
	lines, discarded, err := foreseeDiscard(AbandonedWithBot(ctx, store, bot), launchFor(bot.OfMembers()), bot.OfMembers())
	if err != nil {
		return []string{uncounted}
	}
	if count -= discarded; count <= 0 {
		return lines
	}
	if bot.OfMembers() {
		return append(lines, "it will not get "+atLeast+wording.Plural(count, "unfinished request"))
	}
	return append(lines, "the bot had "+atLeast+wording.Plural(count, "unfinished launch")+
		". A launch goes to its trigger's present bot, or is held if the deleted bot may have received the request")
}

// Redirect moves a trigger's unsent launches to its present bot. Call it after an edit is saved. A worker would do
// the same, but claims no launch while the former bot is paused, down or without a runner.
func Redirect(ctx context.Context, store trigger.Store, s *trigger.Subscription) error {
	bots, err := botsByID(ctx, store, s.TenantID)
	if err != nil {
		return err
	}
	states := []trigger.State{trigger.StateWaiting, trigger.StateHeld, trigger.StatePending}
	return eachPage(ctx, store, s, filters(states, false), func(page []trigger.Effect) (bool, error) {
		page = slices.DeleteFunc(page, func(row trigger.Effect) bool {
			_, follows := row.Destination(s, bots[row.BotID])
			ended := row.Fate(s).State.Over() // a move would give it the present revision
			return !follows || ended || row.MayWriteCard() || row.Damaged != ""
		})
		return true, redirectAll(ctx, store, s, page)
	})
}

// redirectAll needs one command for all rows that change alike. A worker decides about a row that has changed since.
func redirectAll(ctx context.Context, store trigger.Store, s *trigger.Subscription, page []trigger.Effect) error {
	now := store.Now()
	marks := rows.LaneMarks{}
	for len(page) > 0 {
		step := page[0].RedirectStep(s, now)
		var alike, others []trigger.Effect
		for i := range page {
			if row := &page[i]; reflect.DeepEqual(step, row.RedirectStep(s, now)) {
				alike = append(alike, *row)
				marks.Add(new(step.Apply(*row)))
			} else {
				others = append(others, *row)
			}
		}
		if _, err := store.EffectUpdateMany(ctx, alike, step); err != nil {
			return err
		}
		page = others
	}
	if len(marks) == 0 {
		return nil
	}
	return store.LaneMarkMany(ctx, marks.List())
}

func botsByID(ctx context.Context, store trigger.Store, tenantID string) (map[string]*trigger.Bot, error) {
	list, err := store.Bots().List(ctx, tenantID)
	bots := make(map[string]*trigger.Bot, len(list))
	for i := range list {
		bots[list[i].ID] = &list[i]
	}
	return bots, err
}

// filters selects the rows in some states. A trigger can have a timer for each card, so timers are optional.
func filters(states []trigger.State, withTimers bool) (all []trigger.EffectFilter) {
	for _, state := range states {
		if state != trigger.StateWaiting || withTimers {
			all = append(all, trigger.EffectFilter{State: state})
			continue
		}
		for _, cause := range waitcause.All() {
			if reason := trigger.Reason(cause.Code); trigger.State(cause.State) == state && !reason.AwaitsTime() {
				all = append(all, trigger.EffectFilter{State: state, Reason: reason})
			}
		}
	}
	return all
}

// eachPage visits a trigger's launches and `do` actions, with their bodies, while visit returns true.
func eachPage(ctx context.Context, store trigger.Store, s *trigger.Subscription, selected []trigger.EffectFilter, visit func([]trigger.Effect) (bool, error)) error {
	for _, filter := range selected {
		filter.SubscriptionID = s.ID
		q := trigger.EffectQuery{TenantID: s.TenantID, EffectFilter: filter, Limit: pageSize}.Select(trigger.ViewRepair)
		for page, err := range rowscan.Pages(ctx, store, q, nil) {
			if err != nil {
				return err
			}
			page = slices.DeleteFunc(page, func(row trigger.Effect) bool { return !passesChecks(&row) })
			if len(page) == 0 {
				continue
			}
			if more, err := visit(page); !more || err != nil {
				return err
			}
		}
	}
	return nil
}
