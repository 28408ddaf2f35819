package application

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file plays each check of a timer or a sweep against each way in which its row can reach a worker.

// rowFault is what goes wrong with the rows of a faultyStore.
type rowFault int32

const (
	noFault rowFault = iota
	// noClaims leaves the rows pending, as a backlog does.
	noClaims
	// crashAfterClaim claims the rows, and gives them to no worker.
	crashAfterClaim
	// crashBeforeSettle lets each attempt finish, and stores no result.
	crashBeforeSettle
	// failedWrites fails each action before it changes a card.
	failedWrites
)

var errInjected = errors.New("injected fault")

type faultyStore struct {
	*outboxStore
	fault atomic.Int32
}

func (s *faultyStore) has(fault rowFault) bool { return s.fault.Load() == int32(fault) }

// EffectMaterialize keeps the tail from claiming rows as it inserts them.
func (s *faultyStore) EffectMaterialize(ctx context.Context, tenantID string, rows []trigger.Effect) ([]trigger.EffectRef, error) {
	rows = slices.Clone(rows)
	for i := range rows {
		if row := &rows[i]; row.State == trigger.StateClaimed {
			row.State = trigger.StatePending
			row.ClaimID = ""
			row.ClaimedAt = time.Time{}
			row.Attempts = 0
			row.NotBefore = row.CreatedAt
		}
	}
	return s.outboxStore.EffectMaterialize(ctx, tenantID, rows)
}

func (s *faultyStore) EffectClaim(ctx context.Context, p trigger.ClaimParams) ([]trigger.Effect, error) {
	if s.has(noClaims) {
		return nil, nil
	}
	claimed, err := s.outboxStore.EffectClaim(ctx, p)
	if s.has(crashAfterClaim) {
		return nil, err
	}
	return claimed, err
}

func (s *faultyStore) EffectUpdate(ctx context.Context, fence trigger.Fence, step trigger.Step) error {
	if _, plans := step.Set["plan"]; plans && s.has(failedWrites) {
		return errInjected
	}
	return s.outboxStore.EffectUpdate(ctx, fence, step)
}

func (s *faultyStore) EffectSettleMany(ctx context.Context, settles []trigger.Settle) ([]bool, error) {
	if s.has(crashBeforeSettle) {
		return make([]bool, len(settles)), nil
	}
	return s.outboxStore.EffectSettleMany(ctx, settles)
}

// The triggers of a timedCard, which differ only in what they do.
const (
	byAction  = "action"
	byOffered = "offered-action"
	byBot     = "bot"
)

var allKinds = []string{byAction, byOffered, byBot}

// The conditions of those triggers. Each is due six minutes after the test's start.
const (
	whenIdle  = `"on": {"board": "work", "to": "ready"}, "idle": "5m"`
	whenStays = `"on": {"board": "work", "to": "ready"}, "for": "5m"`
	whenSwept = `"on": {"board": "work", "schedule": "6 0 * * *"}, "if": {"columns": ["ready"]}`

	// takeoverTime is enough for a lease to expire, and for a retry.
	takeoverTime = 150 * time.Second
	timedKey     = "T-1"
)

// timedCard is a world with one card, for which an action, an offered action and a bot come due.
type timedCard struct {
	*world
	faults *faultyStore
	member site
	// kinds are the triggers that begin saves.
	kinds []string
	// action is the `do` of the first trigger.
	action string
	dueAt  time.Time
}

func withTimedCard(t *testing.T, test func(c *timedCard)) {
	t.Helper()
	virtual(t, "  []\n", func(t *testing.T, w *world) {
		c := &timedCard{world: w, faults: &faultyStore{outboxStore: w.outbox}, action: `{"comment": "Stale."}`, dueAt: time.Now().Add(6 * time.Minute)}
		c.kinds = allKinds
		w.stop()
		w.store = c.faults
		w.timing.RetryCap = w.timing.Lease // otherwise, five quick failures can put a retry beyond takeoverTime
		w.start()
		c.member = *w.site
		var err error
		_, c.member.admin, err = api.TokenCreate(t.Context(), w.store, api.TokenParams{Name: "u1", Role: trigger.RoleMember, TenantID: tenant})
		require.NoError(t, err)
		c.declareBoard(1)
		w.call("POST bots", `{"name": "snooze", "title": "Snooze the card", "url": "https://app.example/snooze", "for_members": true}`)
		test(c)
	})
}

// withTimedCardsApart plays a test twice, so that the offered action has no action beside it. It would wait for that
// action's result, and not meet the test's fault.
func withTimedCardsApart(t *testing.T, test func(c *timedCard)) {
	t.Helper()
	for _, kinds := range [][]string{{byAction, byBot}, {byOffered}} {
		t.Run(kinds[0], func(t *testing.T) {
			withTimedCard(t, func(c *timedCard) {
				c.kinds = kinds
				test(c)
			})
		})
	}
}

func (c *timedCard) declareBoard(version int) {
	c.call("POST board-changes", fmt.Sprintf(`{"board": "work", "version": %d, "columns": [{"id": "todo"}, {"id": "ready"}]}`, version))
}

func (c *timedCard) definition(kind, conditions string) string {
	does := map[string]string{byAction: `"do": ` + c.action, byOffered: `"bot": "snooze"`, byBot: `"bot": "agent"`}
	return fmt.Sprintf(`{"name": %q, %s, %s}`, kind, conditions, does[kind])
}

// begin saves the triggers, and creates the card a minute later.
func (c *timedCard) begin(conditions string) {
	for _, kind := range c.kinds {
		author := c.site
		if kind == byOffered {
			author = &c.member
		}
		author.call("POST subscriptions", c.definition(kind, conditions))
	}
	time.Sleep(time.Minute)
	c.send(change{Key: timedKey, Create: newCard("ready")})
}

func (c *timedCard) sleepPastDue(d time.Duration) { time.Sleep(time.Until(c.dueAt.Add(d))) }

func (c *timedCard) inject(fault rowFault) { c.faults.fault.Store(int32(fault)) }

func (c *timedCard) forEachTrigger(operation string) {
	for _, kind := range c.kinds {
		c.call("POST subscriptions/"+kind+"/"+operation, "{}")
	}
}

func (c *timedCard) rows() []trigger.Effect {
	card := decode[api.Card](c.t, c.call("GET cards/key:"+timedKey, ""))
	rows, err := c.store.EffectList(c.t.Context(), trigger.EffectQuery{TenantID: tenant, CardIDs: []string{card.ID}, Limit: 100})
	require.NoError(c.t, err)
	return rows
}

// requireRows fails the test unless each trigger has one row, which is as the test needs it.
func (c *timedCard) requireRows(what string, holds func(*trigger.Effect) bool) {
	rows := c.rows()
	require.Len(c.t, c.kinds, len(rows))
	for i := range rows {
		require.True(c.t, holds(&rows[i]), "the row of %s is %s, and should be %s", rows[i].SubscriptionID, rows[i].State, what)
	}
}

func (c *timedCard) requireState(state trigger.State) {
	c.requireRows(string(state), func(row *trigger.Effect) bool { return row.State == state })
}

// fired returns the triggers that have acted on the card, or whose bots have accepted a launch.
func (c *timedCard) fired() (kinds []string) {
	done := []trigger.Outcome{trigger.OutcomeApplied, trigger.OutcomeLaunched}
	for _, row := range c.rows() {
		if slices.Contains(done, row.Outcome) {
			kinds = append(kinds, tracker.NameOf(row.SubscriptionID))
		}
	}
	return kinds
}

// sendInTurn sends a change, unless it has to wait behind an earlier one.
func (c *timedCard) sendInTurn(edit change) {
	if len(c.queued) > 0 {
		c.commit(edit)
		return
	}
	c.send(edit)
}

// arrival is a way in which a due row reaches a worker late.
type arrival struct {
	// delay is called before the rows are due, and resume once the card has changed.
	delay, resume func(c *timedCard)
	// delayed reports whether the delay has held up a row.
	delayed func(row *trigger.Effect) bool
}

var arrivals = map[string]arrival{
	"first claim": {
		delay:   func(c *timedCard) { c.inject(noClaims) },
		delayed: func(row *trigger.Effect) bool { return row.State == trigger.StatePending && row.ClaimedAt.IsZero() },
		resume:  func(c *timedCard) { c.inject(noFault) },
	},
	"takeover": {
		delay:   func(c *timedCard) { c.inject(crashAfterClaim) },
		delayed: func(row *trigger.Effect) bool { return row.State == trigger.StateClaimed },
		resume:  func(c *timedCard) { c.inject(noFault) },
	},
	"retry": {
		delay: func(c *timedCard) {
			c.inject(failedWrites)
			c.failAgent(&trigger.LaunchError{Message: "unavailable", Definite: true})
		},
		delayed: func(row *trigger.Effect) bool { return row.State == trigger.StatePending && len(row.Errors) > 0 },
		resume: func(c *timedCard) {
			c.inject(noFault)
			c.failAgent(nil)
		},
	},
	"pause": {
		delay: func(c *timedCard) {
			c.inject(noClaims) // a paused sweep would have no rows
			c.sleepPastDue(moment)
			c.forEachTrigger("pause")
			c.inject(noFault)
		},
		delayed: func(row *trigger.Effect) bool { return row.State == trigger.StateHeld },
		resume:  func(c *timedCard) { c.forEachTrigger("resume") },
	},
	"wait": {
		delay: func(c *timedCard) {
			c.enqueue(committed{change: c.app.commit(change{Key: timedKey, Actor: "bot:sync"})})
		}, // no activity
		delayed: func(row *trigger.Effect) bool { return row.Postponed != nil && row.Postponed.Cause == "card_changes" },
		resume:  func(c *timedCard) { c.deliver(1) },
	},
}

// timeCheck is something that happens while a due row is delayed.
type timeCheck struct {
	conditions string
	happens    func(c *timedCard)
	// firesAtOnce is set if the triggers must fire regardless, and firesLater if they must once their time is up again.
	firesAtOnce, firesLater bool
	// sendsMessage is set if only the bot's launch is sent, because the change has followed its sweep.
	sendsMessage bool
}

func commentOn(c *timedCard) { c.sendInTurn(change{Key: timedKey, Comment: "Still working on it."}) }
func moveOut(c *timedCard)   { c.sendInTurn(change{Key: timedKey, Move: "todo"}) }

func leaveInOutbox(edit change) func(*timedCard) {
	edit.Key = timedKey
	return func(c *timedCard) { c.commit(edit) }
}

func retireBoard(c *timedCard) {
	c.call("POST board-changes", `{"board": "work", "version": 2, "delete": true}`)
}

var timeChecks = map[string]timeCheck{
	"a quiet timer":                 {conditions: whenIdle, happens: func(*timedCard) {}, firesAtOnce: true},
	"a quiet sweep":                 {conditions: whenSwept, happens: func(*timedCard) {}, firesAtOnce: true},
	"activity":                      {conditions: whenIdle, happens: commentOn, firesLater: true},
	"activity in the outbox":        {conditions: whenIdle, happens: leaveInOutbox(change{Comment: "Still working on it."}), firesLater: true},
	"the card has left":             {conditions: whenStays, happens: moveOut},
	"a move in the outbox":          {conditions: whenStays, happens: leaveInOutbox(change{Move: "todo"})},
	"the swept card has left":       {conditions: whenSwept, happens: moveOut, sendsMessage: true},
	"a swept card's move in outbox": {conditions: whenSwept, happens: leaveInOutbox(change{Move: "todo"})},
	"the board has returned": {conditions: whenStays, firesLater: true, happens: func(c *timedCard) {
		retireBoard(c)
		c.declareBoard(3)
	}},
	"the timer was lengthened": {conditions: whenStays, firesLater: true, happens: func(c *timedCard) {
		for _, kind := range c.kinds {
			c.call("PUT subscriptions/"+kind, c.definition(kind, `"on": {"board": "work", "to": "ready"}, "for": "10m"`))
		}
	}},
}

func TestW17_ATimersChecksDoNotDependOnHowItsRowArrived(t *testing.T) { //nolint:tparallel // virtual calls t.Parallel
	t.Parallel()
	for checkName, check := range timeChecks {
		for arrivalName, arrival := range arrivals {
			t.Run(checkName+"/"+arrivalName, func(t *testing.T) {
				with := withTimedCard
				if arrivalName == "retry" {
					with = withTimedCardsApart
				}
				with(t, func(c *timedCard) { c.play(check, arrival) })
			})
		}
	}
}

func (c *timedCard) play(check timeCheck, arrival arrival) {
	c.begin(check.conditions)
	arrival.delay(c)
	c.sleepPastDue(4 * moment)
	c.requireRows("delayed", arrival.delayed)
	check.happens(c)
	inOutbox := len(c.queued) > 0 // a change without a time counts as earlier than a sweep that has waited for it
	arrival.resume(c)
	time.Sleep(takeoverTime)
	if check.firesAtOnce {
		assert.ElementsMatch(c.t, c.kinds, c.fired())
		return
	}
	var sent []string
	if check.sendsMessage && slices.Contains(c.kinds, byBot) && !inOutbox {
		sent = []string{byBot}
	}
	require.Equal(c.t, sent, c.fired())
	c.deliver(len(c.queued))
	time.Sleep(time.Minute)
	require.Equal(c.t, sent, c.fired())
	if check.firesLater {
		time.Sleep(5 * time.Minute)
		assert.ElementsMatch(c.t, c.kinds, c.fired())
	}
}

func TestW17_WhatHasBegunSkipsATimersChecks(t *testing.T) { //nolint:tparallel // virtual calls t.Parallel
	t.Parallel()
	for name, action := range map[string]string{
		"an edit":    `{"comment": "Stale."}`,
		"a new card": `{"create": {"board": "side", "title": "Follow up"}}`,
	} {
		t.Run(name, func(t *testing.T) {
			withTimedCardsApart(t, func(c *timedCard) {
				c.action = action
				c.begin(whenIdle)
				c.inject(crashBeforeSettle)
				c.sleepPastDue(moment)
				c.requireState(trigger.StateClaimed)
				sent := c.agentLaunches()
				require.Len(c.t, sent, 1)
				c.send(change{Key: timedKey, Comment: "Too late.", Title: "Another title"})
				c.inject(noFault)
				time.Sleep(takeoverTime)
				assert.ElementsMatch(c.t, c.kinds, c.fired())
				assert.ElementsMatch(c.t, sent, c.agentLaunches()[len(sent):], "each launch is repeated with its bytes")
			})
		})
	}
}

func TestW17_APersonsReleaseSkipsATimersChecks(t *testing.T) {
	withTimedCard(t, func(c *timedCard) {
		c.begin(whenIdle)
		c.commit(change{Key: timedKey, Comment: "Still working on it."})
		time.Sleep(moment)
		for _, row := range c.rows() {
			c.call("POST effects/"+url.PathEscape(trigger.ShortID(row.ID))+"/release", "{}")
		}
		time.Sleep(moment)
		assert.ElementsMatch(c.t, c.kinds, c.fired())
	})
}

func TestW17_AStaleLookAtTheOutboxIsRepeatedOnce(t *testing.T) { //nolint:tparallel // virtual calls t.Parallel
	t.Parallel()
	withTimedCardsApart(t, func(c *timedCard) {
		c.begin(whenStays)
		c.commit(change{Key: timedKey})
		c.sleepPastDue(time.Minute)
		c.commit(change{Key: timedKey})
		c.deliver(1)
		time.Sleep(time.Minute)
		require.Empty(c.t, c.fired(), "the second look has found the second change")
		c.commit(change{Key: timedKey})
		c.deliver(1)
		time.Sleep(time.Minute)
		assert.ElementsMatch(c.t, c.kinds, c.fired(), "the third change is not awaited")
	})
}

func TestW17_ADelayAfterAWaitRepeatsTheLookAtTheOutbox(t *testing.T) {
	withTimedCard(t, func(c *timedCard) {
		c.begin(whenSwept)
		c.commit(change{Key: timedKey})
		c.sleepPastDue(moment)
		c.inject(crashAfterClaim)
		c.deliver(1)
		time.Sleep(4 * moment)
		c.requireState(trigger.StateClaimed)
		c.commit(change{Key: timedKey, Move: "todo"})
		c.inject(noFault)
		time.Sleep(takeoverTime)
		assert.Empty(c.t, c.fired())
	})
}

// playBusyCard lets each of some claims be late, and find a new change. All triggers must have fired afterwards.
func (c *timedCard) playBusyCard(claims int) {
	c.begin(whenStays)
	c.commit(change{Key: timedKey})
	c.sleepPastDue(moment)
	for range claims {
		c.inject(noClaims)
		c.commit(change{Key: timedKey})
		c.deliver(1)
		time.Sleep(time.Minute)
		c.inject(noFault)
		time.Sleep(2 * moment)
	}
	assert.ElementsMatch(c.t, c.kinds, c.fired())
}

func TestW17_ABusyCardInABacklogStarvesNoTimer(t *testing.T) { //nolint:tparallel // virtual calls t.Parallel
	t.Parallel()
	withTimedCardsApart(t, func(c *timedCard) { c.playBusyCard(6) })
	t.Run("an offered action repeats its looks once after waiting for a result", func(t *testing.T) {
		withTimedCard(t, func(c *timedCard) { c.playBusyCard(2 * 6) })
	})
}

func TestW17_SendersGetTimeToCatchUp(t *testing.T) { //nolint:tparallel // virtual calls t.Parallel
	t.Parallel()
	for name, c := range map[string]struct {
		conditions string
		// fault, if set, keeps the due rows until the outage. Otherwise they come due during it.
		fault rowFault
	}{
		"a timer":          {conditions: whenStays},
		"an idle timer":    {conditions: whenIdle},
		"a sweep":          {conditions: whenSwept},
		"a released timer": {conditions: whenStays, fault: noClaims},
		"a claimed timer":  {conditions: whenIdle, fault: crashAfterClaim},
	} {
		restart := func(card *timedCard) {
			card.begin(c.conditions)
			card.inject(c.fault)
			if c.fault != noFault {
				card.sleepPastDue(0)
			}
			time.Sleep(moment)
			card.stop()
			card.inject(noFault)
			card.sleepPastDue(takeoverTime)
			card.start()
			time.Sleep(29 * time.Second)
			require.Empty(card.t, card.fired())
		}
		t.Run(name+"/the card has left", func(t *testing.T) {
			withTimedCard(t, func(card *timedCard) {
				restart(card)
				moveOut(card)
				time.Sleep(takeoverTime)
				assert.Empty(card.t, card.fired())
			})
		})
		t.Run(name+"/the card is quiet", func(t *testing.T) {
			withTimedCard(t, func(card *timedCard) {
				restart(card)
				time.Sleep(takeoverTime)
				assert.ElementsMatch(card.t, card.kinds, card.fired())
			})
		})
	}
}

func TestW17_ARestartDelaysOnlyOverdueTimersOfKeyedCards(t *testing.T) {
	virtual(t, pager, func(t *testing.T, w *world) {
		w.call("POST cards", `{"board": "work", "column": "ready", "title": "Without a key"}`)
		w.send(change{Key: "overdue", Create: newCard("ready")})
		time.Sleep(20 * time.Second)
		w.send(change{Key: "later", Create: newCard("ready")})
		time.Sleep(moment)
		w.stop()
		time.Sleep(20 * time.Second)
		w.start()
		time.Sleep(2 * moment)
		assert.Equal(t, []string{"", "later"}, w.paged())
		assert.Equal(t, 1, w.count("effects?state=waiting&reason=card_changes"))
		time.Sleep(25 * time.Second)
		assert.Equal(t, []string{"", "later", "overdue"}, w.paged())
	})
}
