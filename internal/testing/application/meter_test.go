package application

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const (
	// labelYearly is a members' sweep that only a run for all cards starts during a test.
	labelYearly = `{"name": "late", "on": {"board": "work", "schedule": "0 0 1 1 *"}, "do": {"add_labels": ["late"]}}`
	labelHourly = `{"name": "late", "on": {"board": "work", "schedule": "5 * * * *"}, "do": {"add_labels": ["late"]}}`
)

func (s *site) asMember() *site {
	s.t.Helper()
	member := *s
	var err error
	_, member.admin, err = api.TokenCreate(s.t.Context(), s.store, api.TokenParams{Name: "ada", Role: trigger.RoleMember, TenantID: tenant})
	require.NoError(s.t, err)
	return &member
}

func (s *site) memberRuns() int {
	s.t.Helper()
	return decode[api.TenantUsage](s.t, s.call("GET usage", "")).Items[0].MemberRuns
}

// rowsOf returns the rows of a trigger, by their outcome.
func (s *site) rowsOf(name string) map[trigger.Outcome]int {
	s.t.Helper()
	rows, err := s.store.EffectList(s.t.Context(), trigger.EffectQuery{TenantID: tenant, Limit: 1000})
	require.NoError(s.t, err)
	byOutcome := make(map[trigger.Outcome]int)
	for i := range rows {
		if tracker.NameOf(rows[i].SubscriptionID) == name {
			byOutcome[rows[i].Outcome]++
		}
	}
	return byOutcome
}

func (s *site) sweepOf(name string) *trigger.Sweep {
	s.t.Helper()
	sub, err := s.store.Subscriptions().Get(s.t.Context(), tenant, name)
	require.NoError(s.t, err)
	return &sub.Schedule.Sweep
}

// awaitRows waits until the tail has matched all events, and a trigger has exactly these rows.
func (s *site) awaitRows(name string, want map[trigger.Outcome]int) {
	s.t.Helper()
	wait.Until(s.t, fmt.Sprint("the rows of ", name, " are ", want), func() bool {
		if !assert.ObjectsAreEqual(want, s.rowsOf(name)) {
			return false
		}
		head, err := s.store.HeadGet(s.t.Context(), tenant)
		return err == nil && !head.Dirty
	})
}

func labeledCard(labels ...string) *wholeCard {
	card := newCard("todo")
	card.Labels = labels
	return card
}

func serveSite(t *testing.T, store trigger.Store) *site {
	t.Helper()
	wait.OneMonth(t)
	s := newSite(t, store)
	s.url = "http://" + s.serve(t.Context(), &world{})
	s.apply(configWith("  - {name: unused, on: {board: side, to: done}, do: {comment: Done}}\n"))
	return s
}

func TestT14_WhatDoesNothingIsFree(t *testing.T) {
	t.Parallel()
	for name, open := range map[string]func(*testing.T) trigger.Store{
		"embedded": func(*testing.T) trigger.Store { return boardmem.New() },
		"mongodb":  func(t *testing.T) trigger.Store { t.Helper(); return testdb.Store(t) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := serveSite(t, open(t))
			member := s.asMember()
			const cards = 5
			changeAll := func(version int64, edit change) {
				for i := range cards {
					edit.Key = strconv.Itoa(i)
					edit.Version = version
					edit.Actor = "u42"
					s.call("POST card-changes", asJSON(t, edit))
				}
			}
			changeAll(1, change{Create: newCard("todo")})
			member.call("POST subscriptions", `{"name": "off", "disabled": true, "on": {"board": "work", "kinds": ["card.labeled", "card.moved"]}, "do": {"comment": "Seen"}}`)

			for i, loop := range []struct {
				kind, rule string
				edit       change
			}{
				{"card.labeled", `"do": {"add_labels": ["high"]}`, change{AddLabels: []string{"bug"}}},
				{"card.moved", `"do": {"move": "review"}`, change{Move: "ready"}},
				{"card.commented", `"when": "actor.kind != 'bot'", "do": {"comment": "Thanks"}`, change{Comment: "Hello"}},
			} {
				name := fmt.Sprint("loop", i)
				member.call("POST subscriptions", fmt.Sprintf(`{"name": %q, "on": {"board": "work", "kinds": [%q]}, %s}`, name, loop.kind, loop.rule))
				changeAll(int64(i+2), loop.edit)
				s.awaitRows(name, map[trigger.Outcome]int{trigger.OutcomeApplied: cards, trigger.OutcomeLoopCut: cards})
				require.Equal(t, (i+1)*cards, s.memberRuns(), loop.kind)
				member.call("DELETE subscriptions/"+name, "")
			}

			for i := range 20 {
				s.call("POST card-changes", asJSON(t, change{Key: fmt.Sprint("late", i), Version: 1, Create: labeledCard("late")}))
			}
			member.call("POST subscriptions", labelYearly)
			for range 2 {
				member.call("POST subscriptions/late/run", "{}")
				wait.Until(t, "the sweep ends", func() bool { return !s.sweepOf("late").Active() })
				s.awaitRows("late", map[trigger.Outcome]int{trigger.OutcomeApplied: cards})
				require.Equal(t, 4*cards, s.memberRuns())
			}
			assert.Empty(t, s.rowsOf("off"))
			listed := decode[api.Page[ops.TenantStatus]](t, s.call("GET /v1/tenants", "")).Items[0]
			assert.Equal(t, 4*cards, listed.MemberRuns)
		})
	}
}

func TestT14_ASweepDecidesAfterTheChangesInMongoDBsOutbox(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	outbox := store.Database().Collection("card_outbox")
	s := serveSite(t, store)
	member := s.asMember()
	member.call("POST subscriptions", labelYearly)
	for key, card := range map[string]*wholeCard{"loses": labeledCard("late"), "gains": labeledCard(), "quiet": labeledCard()} {
		s.call("POST card-changes", asJSON(t, change{Key: key, Version: 1, Create: card}))
	}
	_, err := outbox.InsertMany(t.Context(), []bson.M{ // they wait for version 2
		{"tenant_id": tenant, "key": "loses", "version": 3, "remove_labels": bson.A{"late"}},
		{"tenant_id": tenant, "key": "gains", "version": 3, "add_labels": bson.A{"late"}},
	})
	require.NoError(t, err)
	member.call("POST subscriptions/late/run", "{}")
	wait.Until(t, "two cards are deferred", func() bool { return s.sweepOf("late").Deferred != nil })
	s.awaitRows("late", map[trigger.Outcome]int{trigger.OutcomeApplied: 1})

	_, err = outbox.InsertMany(t.Context(), []bson.M{{"tenant_id": tenant, "key": "loses", "version": 2}, {"tenant_id": tenant, "key": "gains", "version": 2}})
	require.NoError(t, err)
	wait.Until(t, "the sweep ends", func() bool { return !s.sweepOf("late").Active() })
	s.awaitRows("late", map[trigger.Outcome]int{trigger.OutcomeApplied: 2})
	assert.Equal(t, []string{"late"}, s.keyedCards()["loses"].Labels)
	assert.Equal(t, 2, s.memberRuns())
}

func TestT14_AStuckCardStopsNoOtherCardOfASweep(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		member := w.asMember()
		member.call("POST subscriptions", labelHourly)
		for _, key := range []string{"stuck", "busy", "quiet"} {
			w.commit(change{Key: key, Create: newCard("todo")})
		}
		w.deliver(3)
		w.commit(change{Key: "busy", Title: "Before the sweep"})
		w.commit(change{Key: "stuck", Title: "Never applied"})
		time.Sleep(10 * time.Minute)
		require.Equal(t, 1, w.memberRuns())

		w.commit(change{Key: "busy", Title: "After the sweep"})
		w.deliver(1)
		time.Sleep(time.Minute)
		require.Equal(t, 2, w.memberRuns(), "a later change doesn't prolong the wait")

		w.call("POST card-changes", asJSON(t, change{Key: "new", Version: 1, Create: newCard("todo")}))
		time.Sleep(time.Hour)
		require.Equal(t, 3, w.memberRuns(), "the next sweep takes place")
		member.call("POST subscriptions/late/run", "{}")

		w.deliver(2)
		time.Sleep(time.Minute)
		assert.Equal(t, map[trigger.Outcome]int{trigger.OutcomeApplied: 4}, w.rowsOf("late"))
		assert.False(t, w.sweepOf("late").Active())
	})
}

func TestT14_ALaterSweepAlsoAwaitsACardsChanges(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		w.asMember().call("POST subscriptions", labelHourly)
		w.commit(change{Key: "loses", Create: labeledCard("late")})
		w.deliver(1)
		time.Sleep(10 * time.Minute)
		require.NotEmpty(t, w.sweepOf("late").ID, "the first sweep has taken place")

		w.commit(change{Key: "loses", RemoveLabels: []string{"late"}})
		time.Sleep(time.Hour)
		assert.True(t, w.sweepOf("late").Active(), "the second sweep awaits the change")
		w.deliver(1)
		time.Sleep(time.Minute)
		assert.Equal(t, map[trigger.Outcome]int{trigger.OutcomeApplied: 1}, w.rowsOf("late"))
	})
}

func TestT14_AnOverdueSweepDecidesAfterTheSendersHaveCaughtUp(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		w.asMember().call("POST subscriptions", labelHourly)
		w.call("POST card-changes", asJSON(t, change{Key: "loses", Version: 1, Create: labeledCard("late")}))
		w.stop()
		time.Sleep(10 * time.Minute)
		w.start()
		time.Sleep(20 * time.Second)
		w.call("POST card-changes", asJSON(t, change{Key: "loses", Version: 2, RemoveLabels: []string{"late"}}))
		time.Sleep(time.Minute)
		assert.Equal(t, map[trigger.Outcome]int{trigger.OutcomeApplied: 1}, w.rowsOf("late"))
	})
}

func TestT14_ASweepDecidesAfterARestoresImport(t *testing.T) {
	virtualOn(t, newFileStore, feed, func(t *testing.T, w *world) {
		w.asMember().call("POST subscriptions", labelHourly)
		w.commit(change{Key: "loses", Create: labeledCard("late")})
		w.deliver(1)
		time.Sleep(moment)
		b := w.backUp()
		w.commit(change{Key: "loses", RemoveLabels: []string{"late"}})
		w.deliver(1)
		w.stop()
		w.restore(b, false)
		w.start()
		time.Sleep(10 * time.Minute)
		w.repairAll()
		require.Empty(t, w.rowsOf("late"))

		w.resumeFleet()
		time.Sleep(time.Minute)
		assert.Equal(t, map[trigger.Outcome]int{trigger.OutcomeApplied: 1}, w.rowsOf("late"))
	})
}
