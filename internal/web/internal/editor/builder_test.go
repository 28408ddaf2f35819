package editor

import (
	"net/url"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/rule/features"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/rule/words"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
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
		shown := &Builder{Vocabulary: v, Draft: DraftFrom(c.spec)}
		shown.Read(nil)
		saved := &Builder{Vocabulary: v, Draft: DraftFrom(c.spec)}
		require.Empty(t, saved.Read(shown.Values()), name)
		require.Equal(t, c.spec, saved.Spec, name)
		require.Equal(t, c.kept, shown.Kept(), name)
	}
}

// What the visitor has chosen goes into the next sentence, if that has room for it.
func TestTheSentenceGetsAnotherStart(t *testing.T) {
	t.Parallel()
	choose := func(b *Builder, change ...string) {
		form := b.Values()
		for i := 0; i+1 < len(change); i += 2 {
			form.Set(change[i], change[i+1])
		}
		b.Read(form)
	}
	b := &Builder{Vocabulary: testWords(), Draft: DraftFrom(trigger.SubscriptionSpec{})}
	b.Read(url.Values{"event": {"is"}, "spend": {"*"}})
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
	b := &Builder{Vocabulary: testWords(), Draft: DraftFrom(trigger.SubscriptionSpec{})}
	wrong := b.Read(url.Values{"event": {"is"}, "max_per_card": {"many"}, "rank": {"1"}, "max_per_minute": {" "}})
	require.Len(t, wrong, 1)
	require.Equal(t, "max_per_card", wrong[0].Field)
	require.Equal(t, 1, b.Spec.Rank)
	require.Nil(t, b.Spec.MaxPerMinute)
	wrong = b.Read(url.Values{"event": {"schedule"}, "days": {"*"}, "time": {"25:00"}})
	require.Equal(t, "time", wrong[0].Field)
}

func TestLongListsAreCutBeforeTheyAreShown(t *testing.T) {
	t.Parallel()
	b := &Builder{Vocabulary: testWords(), Draft: DraftFrom(trigger.SubscriptionSpec{})}
	many := slices.Repeat([]string{"ready"}, 5000)
	b.Read(url.Values{"if.columns": many, "if.labels_all": many})
	require.Len(t, b.Spec.If.Columns, tracker.LabelsMax+1, "still more than the API accepts")
	require.Len(t, b.Spec.If.LabelsAll, tracker.LabelsMax+1)
}

func testWords() *Vocabulary {
	return &Vocabulary{
		Features: features.Set{Connection: true, NewCards: true},
		Boards: []api.Board{{Named: config.Named{Name: "plan"}, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{
			{ID: "todo"}, {ID: "ready", Name: "Ready"}, {ID: "review", Name: "In review"},
		}}}},
		Bots: []api.Bot{{Named: config.Named{Name: "fixer"}}, {Named: config.Named{Name: "team"}, BotSpec: trigger.BotSpec{Kind: trigger.BotSlack}}},
	}
}

func TestASaveKeepsActions(t *testing.T) {
	t.Parallel()
	all := &trigger.CardAction{
		Move: "review", AddLabels: []string{"a, b", "c"}, Unassign: []string{"mona"}, Comment: "One\ntwo ",
		Create: &trigger.NewCard{BoardID: "plan", Title: "Next", Labels: []string{"d"}},
	}
	on := onEvents{BoardID: "plan", To: "ready"}
	for _, spec := range []trigger.SubscriptionSpec{
		{On: on, Do: all},
		{On: on, BotID: "fixer", Then: trigger.Then{Started: &trigger.CardAction{Move: "${card.column}"}, Succeeded: all}},
	} {
		shown := &Builder{Vocabulary: testWords(), Draft: DraftFrom(spec)}
		shown.Read(nil)
		saved := &Builder{Vocabulary: testWords(), Draft: DraftFrom(spec)}
		require.Empty(t, saved.Read(shown.Values()))
		require.Equal(t, spec, saved.Spec)
		require.Empty(t, shown.Kept())
	}
}

func TestTheBuilderHasCommands(t *testing.T) {
	t.Parallel()
	b := &Builder{Vocabulary: testWords(), IsNew: true}
	require.Empty(t, b.Read(url.Values{"event": {"command"}, "on.command": {" /Ship"}, "bot": {"fixer"}}))
	require.Equal(t, "ship", b.Spec.On.Command)
	require.Equal(t, "Ignore it", b.OutsidersWords())
	require.Empty(t, b.Kept())
	require.Contains(t, b.Rule(&b.Spec).Sentence().String(), "gets the command /ship")
	require.Contains(t, b.Rule(&b.Spec).Sentence(), words.Part{Style: words.Code, Text: "/ship"})
	require.Len(t, b.Read(url.Values{"event": {"command"}, "on.command": {""}}), 1)
}

func TestEditor_KeepsAnIssueToOpen(t *testing.T) {
	t.Parallel()
	spec := trigger.SubscriptionSpec{
		On: onEvents{Schedule: "0 9 * * 1"}, Do: &trigger.CardAction{Create: &trigger.NewCard{BoardID: "plan", Title: "T", Issue: true, Repository: "octo/hello"}},
	}
	b := &Builder{Vocabulary: testWords(), Draft: DraftFrom(spec)}
	b.Read(nil)
	form := b.Values()
	require.Empty(t, b.Read(form))
	require.Equal(t, spec, b.Spec)
	require.Empty(t, b.Kept())
	form.Set("do.create.issue", "")
	b.Read(form)
	require.Equal(t, &trigger.NewCard{BoardID: "plan", Title: "T"}, b.Spec.Do.Create)
}

// Whatever the event, each variable is valid in the fields that offer it.
func TestEditor_OffersOnlyValidVariables(t *testing.T) {
	t.Parallel()
	for _, start := range starts {
		d := DraftFrom(trigger.SubscriptionSpec{BotID: "fixer", Idle: "1d", If: ifCard{LabelsAll: []string{"a"}}})
		d.Event = start.value
		d.Chosen.Kinds = []tracker.Kind{"ci.failed"}
		b := &Builder{Vocabulary: testWords(), Draft: d}
		b.Read(nil)
		for _, v := range b.Variables() {
			sub := trigger.Subscription{TenantID: "acme", ID: "t", SubscriptionSpec: b.Spec}
			card := &trigger.NewCard{BoardID: "plan", Title: "T"}
			if !sub.Feed {
				sub.Then.Started = &trigger.CardAction{Create: card}
			}
			for _, scope := range v.Scopes {
				switch text := "${" + v.Expression + "}"; scope {
				case inWhen:
					sub.When = "size([" + v.Expression + "]) > 0"
				case inText:
					if v.Mentions() {
						text = "@" + text
					}
					sub.Args = map[string]string{"text": text}
				case inList, inThen:
					card.Labels = []string{text}
				}
			}
			require.Empty(t, match.Faults(&sub), "%s: %s", start.value, v.Expression)
		}
	}
}
