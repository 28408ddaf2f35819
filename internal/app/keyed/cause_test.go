package keyed_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// createCardsFor lets time pass, and creates a card for each launch, as an offered action does. It returns their keys.
func (w *world) createCardsFor(d time.Duration, content func(*tracker.CardChange)) (keys []string) {
	const most = 40 // a loop must not run out of memory
	for end := time.Now().Add(d); time.Now().Before(end) && len(keys) < most; time.Sleep(time.Second) {
		for _, cause := range w.takeKeys() {
			w.created++
			change := tracker.CardChange{Key: fmt.Sprint("new", w.created), Version: 1, Actor: "u", Cause: cause}
			content(&change)
			w.apply(change)
			keys = append(keys, change.Key)
		}
	}
	return keys
}

func createsInTodo(c *tracker.CardChange) { c.Create = in("todo") }

func (w *world) takeKeys() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	keys := w.keys
	w.keys = nil
	return keys
}

// launchKey returns the key of the only launch within the next seconds.
func (w *world) launchKey() string {
	w.t.Helper()
	w.launchedWithin(5 * time.Second)
	keys := w.takeKeys()
	require.Len(w.t, keys, 1)
	return keys[0]
}

func TestCause_ANewCardFiresTheOtherRules(t *testing.T) {
	label := on(tracker.KindCreated)
	label.Do = &trigger.CardAction{AddLabels: []string{"new"}}
	run(t, map[string]trigger.SubscriptionSpec{"make": on(tracker.KindCommented), "label": label}, func(t *testing.T, w *world) {
		w.apply(tracker.CardChange{Key: "a", Version: 1, Actor: "mona", Create: in("todo"), Comment: "please"})
		made := w.apply(tracker.CardChange{Key: "b", Version: 1, Cause: w.launchKey(), Create: in("todo"), Comment: "as asked"})
		assert.Equal(t, tracker.Actor{Kind: tracker.ActorSystem, ID: "make", Name: "make", Via: tracker.ViaApplication}, made.Event.Actor)
		assert.Equal(t, "mona", made.Event.OnBehalfOf)
		assert.Empty(t, w.launchedWithin(5*time.Second), "the card's comment fires no trigger of its chain")
		card, err := w.stored("b")
		require.NoError(t, err)
		assert.Equal(t, []string{"new"}, card.Labels)

		w.apply(tracker.CardChange{Key: "b", Version: 2, Actor: "mona", Comment: "once more"})
		assert.Equal(t, []string{"make b"}, w.launchedWithin(5*time.Second), "a person's change starts a new chain")
	})
}

func TestCause_RulesThatCreateCardsEnd(t *testing.T) {
	timer := trigger.SubscriptionSpec{For: "2s", On: trigger.EventFilter{BoardID: "work", To: "todo"}}
	importsIntoTodo := func(c *tracker.CardChange) { c.Import = in("todo") }
	for name, c := range map[string]struct {
		rule    trigger.SubscriptionSpec
		content func(*tracker.CardChange)
	}{
		"event":           {on(tracker.KindCreated), createsInTodo},
		"timer":           {timer, createsInTodo},
		"idle":            {trigger.SubscriptionSpec{Idle: "2s"}, createsInTodo},
		"timer of import": {timer, importsIntoTodo},
	} {
		for want, rules := range map[int]map[string]trigger.SubscriptionSpec{1: {"a": c.rule}, 4: {"a": c.rule, "b": c.rule}} {
			t.Run(fmt.Sprint(name, "/", len(rules)), func(t *testing.T) {
				run(t, rules, func(t *testing.T, w *world) {
					w.apply(tracker.CardChange{Key: "first", Version: 1, Actor: "u", Create: in("todo")})
					assert.Len(t, w.createCardsFor(time.Minute, c.content), want)
				})
			})
		}
	}
}

func TestCause_ANewTimerSkipsTheCardsThatItHasLedTo(t *testing.T) {
	timer := trigger.SubscriptionSpec{For: "2s", On: trigger.EventFilter{BoardID: "work", To: "todo"}}
	run(t, map[string]trigger.SubscriptionSpec{"a": timer}, func(t *testing.T, w *world) {
		w.apply(tracker.CardChange{Key: "first", Version: 1, Actor: "u", Create: in("todo")})
		require.Len(t, w.createCardsFor(time.Minute, createsInTodo), 1)
		for _, disabled := range []bool{true, false} {
			s, err := w.Store.Subscriptions().Get(t.Context(), tenant, "a")
			require.NoError(t, err)
			s.Disabled = disabled
			s.Edited(w.Store.Now())
			require.NoError(t, w.Store.Subscriptions().Save(t.Context(), s))
		}
		assert.Equal(t, []string{"a first", "a first"}, w.launchedWithin(time.Minute))
	})
}

func TestCause_ASweepSkipsTheCardsThatItHasLedTo(t *testing.T) {
	sweep := trigger.SubscriptionSpec{On: trigger.EventFilter{BoardID: "work", Schedule: "0 * * * *"}}
	run(t, map[string]trigger.SubscriptionSpec{"a": sweep}, func(t *testing.T, w *world) {
		w.apply(tracker.CardChange{Key: "first", Version: 1, Actor: "u", Create: in("todo")})
		keys := w.createCardsFor(3*time.Hour, createsInTodo)
		require.Len(t, keys, 3, "one card for each sweep")
		assert.Len(t, w.Rows(t, tenant), 3, "a skipped card gets no row")
		w.launchedWithin(0)

		w.apply(tracker.CardChange{Key: keys[0], Version: 2, Actor: "u", Move: "ready"})
		w.apply(tracker.CardChange{Key: keys[1], Version: 2, Actor: "bot:sorter", Move: "ready"})
		assert.ElementsMatch(t, []string{"a first", "a " + keys[0]}, w.launchedWithin(time.Hour), "a person's move ends the chain")
	})
}

func TestCause_TwoSweepsContinueTheChain(t *testing.T) {
	sweep := trigger.SubscriptionSpec{On: trigger.EventFilter{BoardID: "work", Schedule: "0 * * * *"}}
	run(t, map[string]trigger.SubscriptionSpec{"a": sweep, "b": sweep}, func(t *testing.T, w *world) {
		w.apply(tracker.CardChange{Key: "first", Version: 1, Actor: "u", Create: in("todo")})
		made := w.createCardsFor(time.Hour, createsInTodo)
		require.Len(t, made, 2)
		w.apply(tracker.CardChange{Key: "first", Version: 2, Delete: true})
		require.Len(t, w.createCardsFor(time.Hour, createsInTodo), 2, "each card fires the other sweep")
		for _, key := range made {
			w.apply(tracker.CardChange{Key: key, Version: 2, Delete: true})
		}
		assert.Empty(t, w.createCardsFor(time.Hour, createsInTodo), "the fourth card is the last")
	})
}

func TestCause_OnlyALaunchOfTheTenantCounts(t *testing.T) {
	run(t, map[string]trigger.SubscriptionSpec{"bot": on(tracker.KindCommented), "feed": {Feed: true}}, func(t *testing.T, w *world) {
		w.apply(tracker.CardChange{Key: "a", Version: 1, Create: in("todo")})
		ofFeed := w.launchKey()
		w.apply(tracker.CardChange{Key: "a", Version: 2, Actor: "u", Comment: "go", State: &tracker.CardState{Column: "todo"}})
		key := w.launchKey()
		rest := key[len(tenant):]
		for i, cause := range []string{ofFeed, "away" + rest, key + "x", "nonsense", tenant + "/\xff|\x00"} {
			changed := w.apply(tracker.CardChange{Key: "a", Version: int64(3 + i), Actor: "u", Cause: cause})
			assert.Equal(t, tracker.ActorHuman, changed.Event.Actor.Kind, cause)
			assert.Empty(t, changed.Event.Cause.Chain, cause)
		}

		require.NoError(t, w.Store.Boards().Save(t.Context(), &tracker.Board{TenantID: "away", ID: "work", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "todo"}}}}))
		changed, err := engine.ApplyCardChange(t.Context(), w.Store, w.Board, "away", tracker.CardChange{Key: "a", Version: 1, Cause: key, Create: in("todo")})
		require.NoError(t, err)
		assert.Empty(t, changed.Event.Cause.Chain)

		for i, cause := range []string{key, key + "#1"} {
			changed = w.apply(tracker.CardChange{Key: "a", Version: int64(8 + i), Actor: "u", Cause: cause, Comment: "done"})
			assert.True(t, changed.Event.Cause.Has("bot", changed.Card.ID), cause)
			assert.False(t, changed.Event.ByPerson())
			assert.False(t, changed.Event.IsActivity())
			assert.True(t, changed.Event.FromApplication())
		}
	})
}

func TestCause_AnImportStillFiresOnlyTimers(t *testing.T) {
	triggers := map[string]trigger.SubscriptionSpec{"ask": on(tracker.KindCreated), "moved": on(tracker.KindMoved), "deleted": on(tracker.KindDeleted)}
	run(t, triggers, func(t *testing.T, w *world) {
		w.apply(tracker.CardChange{Key: "a", Version: 1, Actor: "u", Create: in("todo")})
		key := w.launchKey()
		w.apply(tracker.CardChange{Key: "a", Version: 2, Cause: key, Import: in("ready")})
		assert.Empty(t, w.launchedWithin(5*time.Second))
		w.apply(tracker.CardChange{Key: "a", Version: 3, Cause: key, Delete: true})
		time.Sleep(5 * time.Second)
		rows := w.Rows(t, tenant)
		assert.Equal(t, "deleted", rows[len(rows)-1].SubscriptionID)
	})
}

func TestCause_ADeletionEndsTheCardsHeldLaunches(t *testing.T) {
	held := on(tracker.KindCreated)
	held.Approve = true
	held.OnLeave = trigger.LeaveCancel
	run(t, map[string]trigger.SubscriptionSpec{"archive": on(tracker.KindCreated), "held": held}, func(t *testing.T, w *world) {
		w.apply(tracker.CardChange{Key: "a", Version: 1, Actor: "u", Create: in("todo")})
		w.apply(tracker.CardChange{Key: "a", Version: 2, Cause: w.launchKey(), Delete: true})
		time.Sleep(time.Minute)
		rows := w.Rows(t, tenant)
		require.Len(t, rows, 2)
		for i := range rows {
			assert.True(t, rows[i].State.Over(), rows[i].SubscriptionID)
		}
	})
}

func TestARefusalFiresWhatAChangeWithoutAnActorFires(t *testing.T) {
	ofApplication := on(tracker.KindMoved)
	ofApplication.On.Actors = []string{tracker.ViaApplication}
	triggers := map[string]trigger.SubscriptionSpec{"ask": on(tracker.KindCreated), "anybody": on(tracker.KindMoved), "named": ofApplication}
	run(t, triggers, func(t *testing.T, w *world) {
		w.apply(tracker.CardChange{Key: "a", Version: 1, Actor: "u", Create: in("todo")})
		changed := w.apply(tracker.CardChange{Key: "a", Version: 2, Actor: "u", Cause: w.launchKey(), Refusal: true, Move: "ready"})
		assert.Equal(t, []string{"column"}, changed.Event.Refused)
		assert.Equal(t, []string{"named a"}, w.launchedWithin(5*time.Second))
	})
}

func TestAt_OnlyTheStormGuardUsesIt(t *testing.T) {
	run(t, nil, func(t *testing.T, w *world) {
		earlier := time.Now().Add(-time.Hour).UTC()
		create := tracker.CardChange{Key: "a", Version: 1, Actor: "u", At: earlier, Create: in("todo")}
		changed := w.apply(create)
		assert.Equal(t, earlier, changed.Event.OccurredAt)
		assert.Equal(t, changed.Event.At, changed.Card.LastActive())
		for _, at := range []time.Time{{}, earlier.Add(time.Second)} {
			create.At = at
			assert.False(t, w.apply(create).Written, "a repeat may have another time")
		}

		time.Sleep(time.Second)
		changed = w.apply(tracker.CardChange{Key: "a", Version: 2, Actor: "bot:stale", At: earlier, AddLabels: []string{"stale"}})
		assert.Equal(t, []tracker.BotLabel{{Label: "stale", At: changed.Event.At}}, changed.Card.BotLabels)
		changed = w.apply(tracker.CardChange{Key: "a", Version: 3, At: earlier.AddDate(9000, 0, 0), Delete: true})
		assert.Equal(t, changed.Event.At, changed.Event.OccurredAt, "a future time counts as now")
	})
}
