package keyed_test

import (
	"context"
	"encoding/json"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

const tenant = "home"

// world is a running engine in virtual time.
type world struct {
	*enginetest.Replica
	t *testing.T

	mu       sync.Mutex
	launches []string
	// keys has the idempotency keys of the launches, and created counts the cards that were created for those.
	keys    []string
	created int
}

func run(t *testing.T, triggers map[string]trigger.SubscriptionSpec, scenario func(t *testing.T, w *world)) {
	t.Helper()
	w := new(world)
	enginetest.Virtual(t, w.launch, func(t *testing.T, r *enginetest.Replica) {
		w.Replica = r
		w.t = t
		require.NoError(t, r.Store.Tenants().Save(t.Context(), &trigger.Tenant{ID: tenant, Revision: 1}))
		columns := tracker.BoardSpec{Columns: []tracker.Column{{ID: "todo"}, {ID: "ready"}, {ID: "doing"}}}
		for _, id := range []string{"work", "other"} {
			require.NoError(t, r.Store.Boards().Save(t.Context(), &tracker.Board{TenantID: tenant, ID: id, Revision: 1, BoardSpec: columns}))
		}
		r.Bot(t, tenant, "bot")
		for id, spec := range triggers {
			if spec.Do == nil {
				spec.BotID = "bot"
			}
			s := &trigger.Subscription{TenantID: tenant, ID: id, SubscriptionSpec: spec}
			s.Edited(r.Store.Now())
			require.NoError(t, r.Store.Subscriptions().Save(t.Context(), s))
		}
		require.NoError(t, r.Start(t.Context()))
		defer r.Stop()
		time.Sleep(time.Minute)
		scenario(t, w)
	})
}

func (w *world) launch(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	var body trigger.LaunchBody
	err := json.Unmarshal([]byte(r.Body), &body)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.launches = append(w.launches, body.Subscription.Name+" "+body.Card.Key)
	w.keys = append(w.keys, r.Key)
	return trigger.Launched{}, err
}

// launchedWithin lets time pass, and returns the trigger and the key of each launch since the previous call.
func (w *world) launchedWithin(d time.Duration) []string {
	time.Sleep(d)
	w.mu.Lock()
	defer w.mu.Unlock()
	launches := w.launches
	w.launches = nil
	return launches
}

func (w *world) apply(c tracker.CardChange) tracker.Changed {
	w.t.Helper()
	changed, err := engine.ApplyCardChange(w.t.Context(), w.Store, w.Board, tenant, c)
	require.NoError(w.t, err)
	return changed
}

func (w *world) stored(key string) (*tracker.Card, error) {
	return tracker.CardGet(w.t.Context(), w.Store, tenant, tracker.KeyedCardID(key))
}

func in(column string) *tracker.CardContent {
	return &tracker.CardContent{Board: "work", Column: column}
}

func on(kind tracker.Kind) (s trigger.SubscriptionSpec) {
	s.On.Kinds = []tracker.Kind{kind}
	return s
}

func TestAChangeFiresEveryKindThatItContains(t *testing.T) {
	triggers := make(map[string]trigger.SubscriptionSpec)
	for _, kind := range tracker.Kinds() {
		triggers[string(kind[len("card."):])] = on(kind)
	}
	run(t, triggers, func(t *testing.T, w *world) {
		for i, step := range []struct {
			change tracker.CardChange
			want   []string
		}{
			{tracker.CardChange{Create: in("todo"), Comment: "hello"}, []string{"created a", "commented a"}},
			{
				tracker.CardChange{Move: "ready", AddLabels: []string{"x"}, Assign: []string{"u"}, Title: new("T"), Comment: "hi"},
				[]string{"moved a", "labeled a", "assigned a", "edited a", "commented a"},
			},
			{tracker.CardChange{Board: "other", RemoveLabels: []string{"X"}, Unassign: []string{"u"}}, []string{"moved a", "unlabeled a", "unassigned a"}},
			{tracker.CardChange{Comment: "/triggerd stop"}, []string{"commented a"}},
			{tracker.CardChange{Move: "ready"}, nil},
			{tracker.CardChange{Import: &tracker.CardContent{Board: "work", Column: "todo", Labels: []string{"y"}}}, nil},
			{tracker.CardChange{Delete: true}, []string{"deleted a"}},
			{tracker.CardChange{Delete: true}, nil},
		} {
			step.change.Key = "a"
			step.change.Version = int64(i + 1)
			step.change.Actor = "u42"
			assert.True(t, w.apply(step.change).Event.FromApplication())
			assert.ElementsMatch(t, step.want, w.launchedWithin(5*time.Second), "version %d", i+1)
		}
		w.apply(tracker.CardChange{Key: "b", Version: 1, Actor: "bot:migration", Create: in("todo")})
		assert.Empty(t, w.launchedWithin(5*time.Second), "a bot's change fires no ordinary rule")
	})
}

func TestOnlyAPersonsChangeIsActivity(t *testing.T) {
	run(t, map[string]trigger.SubscriptionSpec{"stale": {Idle: "1m"}}, func(t *testing.T, w *world) {
		w.apply(tracker.CardChange{Key: "person", Version: 1, Actor: "u", Create: in("todo")})
		w.apply(tracker.CardChange{Key: "bot", Version: 1, Actor: "u", Create: in("todo")})
		w.apply(tracker.CardChange{Key: "nameless", Version: 1, Create: in("todo")})
		for version := int64(2); version < 20; version++ {
			time.Sleep(10 * time.Second)
			w.apply(tracker.CardChange{Key: "person", Version: version, Actor: "u", Comment: "still here"})
			w.apply(tracker.CardChange{Key: "nameless", Version: version, Comment: "still here"})
			w.apply(tracker.CardChange{Key: "bot", Version: version, Actor: "bot:mailer", Comment: "still here"})
		}
		assert.Equal(t, []string{"stale bot"}, w.launchedWithin(50*time.Second))
		assert.ElementsMatch(t, []string{"stale person", "stale nameless"}, w.launchedWithin(20*time.Second))
	})
}

func TestAPersonsMoveWinsOverAnEarlierAction(t *testing.T) {
	start := on(tracker.KindCreated)
	start.Do = &trigger.CardAction{Move: "doing", AddLabels: []string{"seen"}}
	run(t, map[string]trigger.SubscriptionSpec{"start": start}, func(t *testing.T, w *world) {
		w.Tail.Stop()
		w.apply(tracker.CardChange{Key: "a", Version: 1, Actor: "u", Create: in("todo")})
		w.apply(tracker.CardChange{Key: "a", Version: 2, Actor: "u", Move: "ready"})
		require.NoError(t, w.Tail.Start(t.Context()))
		time.Sleep(10 * time.Second)
		card, err := w.stored("a")
		require.NoError(t, err)
		assert.Equal(t, []string{"seen"}, card.Labels)
		assert.Equal(t, "ready", card.ColumnID)
	})
}

func TestAnImportStartsTimersAndKeepsElapsedTimes(t *testing.T) {
	waits := trigger.SubscriptionSpec{For: "10m", If: trigger.Conditions{LabelsAll: []string{"x"}}}
	run(t, map[string]trigger.SubscriptionSpec{"stale": {Idle: "10m"}, "waits": waits}, func(t *testing.T, w *world) {
		for key, idle := range map[string]time.Duration{"overdue": time.Hour, "half": 5 * time.Minute} {
			w.apply(tracker.CardChange{Key: key, Version: 7, Import: &tracker.CardContent{Board: "work", Column: "todo", ActiveAt: time.Now().Add(-idle)}})
		}
		labeled := &tracker.CardContent{Board: "work", Column: "todo", Labels: []string{"x"}}
		w.apply(tracker.CardChange{Key: "old", Version: 1, Actor: "u", Create: labeled, Assign: []string{"u"}, Comment: "kept"})
		assert.Equal(t, []string{"stale overdue"}, w.launchedWithin(4*time.Minute))

		card := w.apply(tracker.CardChange{Key: "old", Version: 9, Actor: "u", Import: labeled}).Card
		assert.Empty(t, card.Assignees)
		comments, err := w.Board.Comments(t.Context(), card)
		require.NoError(t, err)
		assert.Len(t, comments, 1)
		assert.Equal(t, []string{"stale half"}, w.launchedWithin(5*time.Minute))
		assert.ElementsMatch(t, []string{"stale old", "waits old"}, w.launchedWithin(2*time.Minute))
	})
}

func TestE9_TheLogRemembersADeletedCard(t *testing.T) {
	run(t, nil, func(t *testing.T, w *world) {
		create := tracker.CardChange{Key: "a", Version: 1, Create: in("todo")}
		w.apply(create)
		for version := int64(2); version < 10; version++ {
			w.apply(tracker.CardChange{Key: "a", Version: version})
		}
		w.apply(tracker.CardChange{Key: "a", Version: 20, Delete: true})
		time.Sleep(time.Minute)
		_, err := w.stored("a")
		require.ErrorIs(t, err, tracker.ErrNotFound, "the tombstone is removed")

		assert.False(t, w.apply(create).Written)
		assert.False(t, w.apply(tracker.CardChange{Key: "a", Version: 15, Import: in("todo")}).Written)
		create.Actor = "another"
		_, err = engine.ApplyCardChange(t.Context(), w.Store, w.Board, tenant, create)
		require.ErrorContains(t, err, "already used this version; expected version 21")
		assert.True(t, w.apply(tracker.CardChange{Key: "a", Version: 21, Import: in("todo")}).Written)
	})
}

func TestAChangeRestoresTheKeyThatAnOlderReleaseDropped(t *testing.T) {
	run(t, nil, func(t *testing.T, w *world) {
		card := w.apply(tracker.CardChange{Key: "a", Version: 5, Import: in("todo")}).Card
		time.Sleep(time.Minute)
		card.AppKey = ""
		card.Version = 0
		require.NoError(t, w.Store.CardsWrite(t.Context(), tracker.CardWrite{PrevIncarnation: card.Incarnation, PrevRev: card.Rev, Next: card})[0])
		assert.Equal(t, "a", w.apply(tracker.CardChange{Key: "a", Version: 6}).Card.AppKey)
	})
}

// slowWriter calls meanwhile before each write.
type slowWriter struct {
	tracker.CardStore
	meanwhile func()
}

func (s slowWriter) CardsWrite(ctx context.Context, ws ...tracker.CardWrite) []error {
	s.meanwhile()
	return s.CardStore.CardsWrite(ctx, ws...)
}

func TestE9_ASlowRepeatDoesNotReviveACard(t *testing.T) {
	run(t, nil, func(t *testing.T, w *world) {
		create := tracker.CardChange{Key: "a", Version: 1, Create: in("todo")}
		slow := *w.Board
		slow.Cards = slowWriter{w.Store, sync.OnceFunc(func() {
			w.apply(create)
			w.apply(tracker.CardChange{Key: "a", Version: 2, Delete: true})
			time.Sleep(12 * time.Second)
		})}
		changed, err := engine.ApplyCardChange(t.Context(), w.Store, &slow, tenant, create)
		require.NoError(t, err)
		assert.False(t, changed.Written)
	})
}
