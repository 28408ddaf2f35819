package keyed_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/app/keyed"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func commentBy(actors ...string) trigger.SubscriptionSpec {
	s := on(tracker.KindCommented)
	s.On.Actors = actors
	return s
}

func TestTheActorDecidesWhichRulesFire(t *testing.T) {
	triggers := map[string]trigger.SubscriptionSpec{
		"any": commentBy(), "application": commentBy("application"), "triage": commentBy(tracker.NewID("triage", "1")),
	}
	run(t, triggers, func(t *testing.T, w *world) {
		for key, test := range map[string]struct {
			change tracker.CardChange
			want   []string
		}{
			"person":   {tracker.CardChange{Actor: "u"}, []string{"any person"}},
			"nameless": {tracker.CardChange{}, []string{"any nameless", "application nameless"}},
			"repair":   {tracker.CardChange{Actor: "bot:application"}, []string{"application repair"}},
			"bot":      {tracker.CardChange{Actor: "bot:triage"}, []string{"triage bot"}},
			"refusal":  {tracker.CardChange{Actor: "u", Refusal: true}, []string{"application refusal"}},
		} {
			w.apply(tracker.CardChange{Key: key, Version: 1, Create: in("todo")})
			test.change.Key = key
			test.change.Version = 2
			test.change.Comment = "hello"
			w.apply(test.change)
			assert.ElementsMatch(t, test.want, w.launchedWithin(5*time.Second), key)
		}
	})
}

func TestANamelessPersonIsNoAuthorAndNoAssignee(t *testing.T) {
	greet := on(tracker.KindCreated)
	greet.Do = &trigger.CardAction{Assign: []string{"${actor.login}"}, Comment: "By ${actor.display_name} (${actor.id})"}
	run(t, map[string]trigger.SubscriptionSpec{"greet": greet}, func(t *testing.T, w *world) {
		assert.Empty(t, w.apply(tracker.CardChange{Key: "bot", Version: 1, Actor: "bot:mailer", Create: in("todo")}).Card.OpenedBy)
		assert.Empty(t, w.apply(tracker.CardChange{Key: "a", Version: 1, Create: in("todo")}).Event.Person())
		time.Sleep(5 * time.Second)
		card, err := w.stored("a")
		require.NoError(t, err)
		assert.Empty(t, card.OpenedBy)
		assert.Empty(t, card.Assignees)
		comments, err := w.Board.Comments(t.Context(), card)
		require.NoError(t, err)
		require.Len(t, comments, 1)
		assert.Equal(t, "By someone (application)", comments[0].Body)
	})
}

// The application stores each comment of the rule, and reports it as a new one, too slowly for the storm guard.
func TestW13_ALoopThroughChangesWithoutAnActorEnds(t *testing.T) {
	reply := commentBy()
	reply.Do = &trigger.CardAction{Comment: "Thanks"}
	run(t, map[string]trigger.SubscriptionSpec{"reply": reply}, func(t *testing.T, w *world) {
		w.apply(tracker.CardChange{Key: "a", Version: 1, Create: in("todo")})
		replies := 0
		for ; replies < 120; replies++ {
			echoed := w.apply(tracker.CardChange{Key: "a", Version: int64(replies + 2), Comment: "Thanks"}).Card
			time.Sleep(2 * time.Second)
			card, err := w.stored("a")
			require.NoError(t, err)
			if card.Rev == echoed.Rev {
				break
			}
		}
		assert.Equal(t, 100, replies)
	})
}

func TestAReturningCardEntersItsColumn(t *testing.T) {
	labeled := trigger.Conditions{LabelsAll: []string{"x"}}
	var enters trigger.SubscriptionSpec
	enters.On.To = "ready"
	triggers := map[string]trigger.SubscriptionSpec{
		"enters": enters, "created": on(tracker.KindCreated), "labeled": on(tracker.KindLabeled), "assigned": on(tracker.KindAssigned),
		"has-label": {If: labeled}, "waits": {For: "10m", If: labeled}, "stale": {Idle: "10m"},
	}
	run(t, triggers, func(t *testing.T, w *world) {
		bringBack := func(key, actor string, version int64) tracker.Changed {
			content := in("ready")
			content.Labels = []string{"x"}
			content.Assignees = []string{"u"}
			content.Author = "author"
			content.ActiveAt = time.Now().Add(-time.Hour)
			change := tracker.CardChange{Key: key, Version: version, Actor: actor, Import: content}
			changed, err := keyed.NewApplier(w.Store, w.Board, tenant).Apply(t.Context(), change, keyed.Arrival{Returns: true})
			require.NoError(t, err)
			return changed
		}
		w.apply(tracker.CardChange{Key: "archived", Version: 1, Import: in("ready")})
		w.apply(tracker.CardChange{Key: "archived", Version: 2, Delete: true})
		changed := bringBack("archived", "u42", 3)
		assert.Equal(t, "u42", changed.Event.Actor.ID)
		assert.Empty(t, changed.Event.Bulk)
		assert.Equal(t, "author", changed.Card.OpenedBy)
		bringBack("unknown", "", 7)
		bringBack("quiet", "bot:migration", 7)
		assert.Equal(t, tracker.KindImported, bringBack("unknown", "", 8).Event.Kind, "the card exists")

		assert.ElementsMatch(t, []string{"enters archived", "enters unknown"}, w.launchedWithin(9*time.Minute))
		timers := []string{"waits archived", "waits unknown", "waits quiet", "stale archived", "stale unknown", "stale quiet"}
		assert.ElementsMatch(t, timers, w.launchedWithin(2*time.Minute))
	})
}
