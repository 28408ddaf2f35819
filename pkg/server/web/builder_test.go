package web

import (
	"net/url"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/server/config"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

type (
	onEvents = trigger.EventFilter
	ifCard   = trigger.Conditions
)

// Everything that a trigger can say survives a save that changes nothing, and the page says what
// the sentence has no words for.
func TestASaveKeepsWhatTheSentenceCanNotSay(t *testing.T) {
	t.Parallel()
	v := testWords()
	v.Boards = append(v.Boards, api.Board{Named: config.Named{Name: "roadmap"}, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "next"}}}})
	args := map[string]string{"task": "Fix\n${card.title}", "empty": "", "price": "$${5}"}
	for name, c := range map[string]struct {
		spec trigger.SubscriptionSpec
		kept []string
	}{
		"a state": {trigger.SubscriptionSpec{
			On:   onEvents{BoardID: "plan", Actors: []string{"mona", "bot:fixer"}},
			If:   ifCard{Columns: []string{"ready", "gone"}, LabelsAll: []string{"a", "b"}, LabelsAny: []string{"c", "d"}, LabelsNone: []string{"e", "f"}, Assignees: []string{"mona", "octocat"}},
			When: "card.title ==\n \"x\"", Consume: []string{"A", "c"}, Rank: -3, MaxPerMinute: new(0), MaxPerCard: new(7), Approve: true, Args: args,
		}, nil},
		"another board":       {trigger.SubscriptionSpec{On: onEvents{BoardID: "roadmap", To: "next"}}, nil},
		"any board":           {trigger.SubscriptionSpec{If: ifCard{LabelsAny: []string{"a"}}, Consume: []string{"a"}}, nil},
		"a move":              {trigger.SubscriptionSpec{On: onEvents{BoardID: "plan", From: "ready", To: "review"}}, nil},
		"a move, by its kind": {trigger.SubscriptionSpec{On: onEvents{BoardID: "plan", Kinds: []tracker.Kind{tracker.KindMoved}}}, nil},
		"a move out":          {trigger.SubscriptionSpec{On: onEvents{BoardID: "plan", From: "ready"}}, nil},
		"promotion": {
			trigger.SubscriptionSpec{Disabled: true, On: onEvents{BoardID: "plan", To: "ready"}, Mode: trigger.ModePromote, ToColumn: "review"},
			[]string{"mode: promote", "to_column: review"},
		},
		"a condition that says the same": {
			trigger.SubscriptionSpec{On: onEvents{BoardID: "plan", To: "ready", Sources: []trigger.Source{trigger.SourceBoard}}, If: ifCard{Columns: []string{"ready"}}},
			[]string{`if.columns: ["ready"]`, `on.sources: ["board"]`},
		},
		"a new card in a column": {
			trigger.SubscriptionSpec{On: onEvents{Kinds: []tracker.Kind{tracker.KindCreated}, BoardID: "plan", To: "ready"}}, []string{"on.to: ready"},
		},
		"other events":       {trigger.SubscriptionSpec{On: onEvents{Kinds: []tracker.Kind{tracker.KindEdited, tracker.KindDeleted}}, If: ifCard{LabelsAll: []string{"a"}}}, nil},
		"events of launches": {trigger.SubscriptionSpec{On: onEvents{Kinds: wording.NeedsAttention}}, nil},
		"a schedule":         {trigger.SubscriptionSpec{On: onEvents{Schedule: "0  7 * * mon-fri", Zone: "Europe/Berlin"}, Missed: trigger.MissedSkip, Overlap: trigger.OverlapQueue}, nil},
		"each hour":          {trigger.SubscriptionSpec{On: onEvents{Schedule: "5 * * * *", Zone: "Asia/Tokyo"}}, nil},
		"each day":           {trigger.SubscriptionSpec{On: onEvents{Schedule: "5 7 * * *", Zone: "Asia/Tokyo"}}, nil},
	} {
		c.spec.BotID = "fixer"
		shown := &builder{vocabulary: v, draft: draftFrom(c.spec)}
		shown.read(nil)
		saved := &builder{vocabulary: v, draft: draftFrom(c.spec)}
		require.Empty(t, saved.read(shown.values()), name)
		require.Equal(t, c.spec, saved.Spec, name)
		require.Equal(t, c.kept, shown.kept(), name)
	}
}

// What the visitor has chosen goes into the next sentence, if that has room for it.
func TestTheSentenceGetsAnotherStart(t *testing.T) {
	t.Parallel()
	choose := func(b *builder, change ...string) {
		form := b.values()
		for i := 0; i+1 < len(change); i += 2 {
			form.Set(change[i], change[i+1])
		}
		b.read(form)
	}
	b := &builder{vocabulary: testWords(), draft: draftFrom(trigger.SubscriptionSpec{})}
	b.read(url.Values{"event": {"is"}, "spend": {"*"}})
	choose(b, "bot", "fixer", "if.columns", "ready", "if.labels_all", "ship-it")
	require.Equal(t, trigger.SubscriptionSpec{
		BotID: "fixer", On: onEvents{BoardID: "plan"}, If: ifCard{Columns: []string{"ready"}, LabelsAll: []string{"ship-it"}}, Consume: []string{"ship-it"},
	}, b.Spec)
	require.Equal(t, "ship-it-fixer", b.name())
	choose(b, "event", "enters")
	require.Equal(t, onEvents{BoardID: "plan", To: "ready"}, b.Spec.On)
	require.Empty(t, b.Spec.If.Columns)
	require.Equal(t, []string{"ship-it"}, b.Spec.If.LabelsAll)
	choose(b, "event", "created")
	require.Equal(t, []string{"ready"}, b.Spec.If.Columns)
	choose(b, "event", "schedule")
	require.Equal(t, trigger.SubscriptionSpec{BotID: "fixer", On: onEvents{Schedule: "0 9 * * 1-5"}}, b.Spec)
	choose(b, "days", "1", "time", "07:30", "on.zone", "Europe/Berlin")
	require.Equal(t, onEvents{Schedule: "30 7 * * 1", Zone: "Europe/Berlin"}, b.Spec.On)
	choose(b, "days", "hour")
	choose(b, "minute", "5")
	require.Equal(t, "5 * * * *", b.Spec.On.Schedule)
	choose(b, "event", "ended")
	require.Len(t, b.Spec.On.Kinds, 3)
	require.Empty(t, b.Spec.On.Schedule)
}

func TestNumbersThatAreNone(t *testing.T) {
	t.Parallel()
	b := &builder{vocabulary: testWords(), draft: draftFrom(trigger.SubscriptionSpec{})}
	wrong := b.read(url.Values{"event": {"is"}, "max_per_card": {"many"}, "rank": {"1"}, "max_per_minute": {" "}})
	require.Len(t, wrong, 1)
	require.Equal(t, "max_per_card", wrong[0].Field)
	require.Equal(t, 1, b.Spec.Rank)
	require.Nil(t, b.Spec.MaxPerMinute)
	wrong = b.read(url.Values{"event": {"schedule"}, "days": {"*"}, "time": {"25:00"}})
	require.Equal(t, "time", wrong[0].Field)
}

func TestLongListsAreCutBeforeTheyAreShown(t *testing.T) {
	t.Parallel()
	b := &builder{vocabulary: testWords(), draft: draftFrom(trigger.SubscriptionSpec{})}
	many := slices.Repeat([]string{"ready"}, 5000)
	b.read(url.Values{"if.columns": many, "if.labels_all": many})
	require.Len(t, b.Spec.If.Columns, tracker.LabelsMax+1, "still more than the API accepts")
	require.Len(t, b.Spec.If.LabelsAll, tracker.LabelsMax+1)
}
