package words

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

func TestSentence(t *testing.T) {
	t.Parallel()
	type (
		on   = trigger.EventFilter
		cond = trigger.Conditions
	)
	kinds := func(k ...tracker.Kind) on { return on{Kinds: k, BoardID: "plan"} }
	for want, s := range map[string]trigger.SubscriptionSpec{
		// The card is in a state.
		"When a card in <b>Ready</b> has [ship-it], launch <b>fixer</b> and consume the label": {
			On: on{BoardID: "plan"}, If: cond{Columns: []string{"ready"}, LabelsAll: []string{"ship-it"}}, Consume: []string{"Ship-it"},
		},
		"When a card is in <b>todo</b> or <b>In review</b>, launch <b>fixer</b>": {On: on{BoardID: "plan"}, If: cond{Columns: []string{"todo", "review"}}},
		"When a card has {a} and {b}, has {c} or {d}, does not have {e} and is assigned to <b>octocat</b>, and <b>hubot</b> or <b>planner</b> did it, launch <b>fixer</b>": {
			On: on{Actors: []string{"hubot", "bot:planner"}},
			If: cond{LabelsAll: []string{"a", "b"}, LabelsAny: []string{"c", "d"}, LabelsNone: []string{"e"}, Assignees: []string{"octocat"}},
		},
		"When a card has [a] and {b}, after approval, launch <b>fixer</b> and consume [a]":                    {If: cond{LabelsAll: []string{"a", "b"}}, Consume: []string{"a"}, Approve: true},
		"When <code>card.title == \"<b>\"</code> becomes true for a card, launch <b>fixer</b>":                {When: `card.title == "<b>"`},
		"When a card is in <b>Ready</b> and <code>size(card.labels) == 0</code> is true, launch <b>fixer</b>": {On: on{BoardID: "plan"}, If: cond{Columns: []string{"ready"}}, When: "size(card.labels) == 0"},
		// Something happens.
		"When a card enters <b>In review</b>, launch <b>fixer</b>":                     {On: on{BoardID: "plan", To: "review"}},
		"When a card with {bug} leaves <b>Ready</b>, launch <b>fixer</b>":              {On: on{BoardID: "plan", From: "ready"}, If: cond{LabelsAll: []string{"bug"}}},
		"When a card moves from <b>Ready</b> to <b>In review</b>, launch <b>fixer</b>": {On: on{BoardID: "plan", From: "ready", To: "review"}},
		"When a card is created in <b>Ready</b>, launch <b>fixer</b>":                  {On: kinds(tracker.KindCreated), If: cond{Columns: []string{"ready"}}},
		"When a card is created in <b>In review</b>, launch <b>fixer</b>":              {On: on{Kinds: []tracker.Kind{tracker.KindCreated}, To: "review", BoardID: "plan"}},
		"When {docs} is added to a card, launch <b>fixer</b>":                          {On: kinds(tracker.KindLabeled), If: cond{LabelsAll: []string{"docs"}}},
		"When {a} or {b} is added to a card in <b>Ready</b> with {a} and {b} and without {c}, launch <b>fixer</b>": {
			On: kinds(tracker.KindLabeled), If: cond{Columns: []string{"ready"}, LabelsAll: []string{"a", "b"}, LabelsNone: []string{"c"}},
		},
		"When a card gets a label or gets a comment, and <code>event.kind == \"\"</code> is true, launch <b>fixer</b>": {On: kinds(tracker.KindCommented, tracker.KindLabeled), When: `event.kind == ""`},
		"When a launch fails or is unconfirmed, notify <b>team</b> on Slack":                                           {BotID: "team", On: on{Kinds: []tracker.Kind{trigger.KindEffectReconcile, trigger.KindEffectFailed}}},
		"When a run ends for a card with {bug}, launch <b>fixer</b>":                                                   {On: on{Kinds: []tracker.Kind{trigger.KindRunFailed, trigger.KindRunLost, trigger.KindRunSucceeded}}, If: cond{LabelsAny: []string{"bug"}}},
		"When a launch fails, and the event’s source is <b>custom</b>, launch <b>fixer</b>":                            {On: on{Kinds: []tracker.Kind{trigger.KindEffectFailed, tracker.KindMoved}, Sources: []trigger.Source{trigger.SourceCustom}}},
		"When a card with {ci} gets a review or gets the result of a check, launch <b>fixer</b>":                       {On: kinds(tracker.KindReview, tracker.KindCheckRun), If: cond{LabelsAll: []string{"ci"}}},
		// Promotion.
		"When a card enters <b>Ready</b>, assign <b>fixer</b> to the card and move it to <b>In review</b>": {On: on{BoardID: "plan", To: "ready"}, Mode: trigger.ModePromote, ToColumn: "review"},
		// The clock.
		"Every weekday at <b>07:00</b> in Berlin, launch <b>fixer</b>":                           {On: on{Schedule: "0 7 * * 1-5", Zone: "Europe/Berlin"}},
		"Every day at <b>09:05</b> and <b>17:05</b> UTC, launch <b>fixer</b>":                    {On: on{Schedule: "5 9,17 * * *"}},
		"Every Monday and Thursday to Saturday at <b>09:00</b> in New York, launch <b>fixer</b>": {On: on{Schedule: "0 9 * * mon,4-6", Zone: "America/New_York"}},
		"Every <b>15 minutes</b>, launch <b>fixer</b>":                                           {On: on{Schedule: "*/15 * * * *"}},
		"Every <b>2 hours</b> at minute 5 UTC, launch <b>fixer</b>":                              {On: on{Schedule: "5 */2 * * *"}},
		"On <b>day 1</b> of each month at <b>08:00</b> UTC, launch <b>fixer</b>":                 {On: on{Schedule: "0 8 1 * *"}},
		"On the cron schedule <code>0 8 1-7 * 1</code> UTC, launch <b>fixer</b>":                 {On: on{Schedule: "0 8 1-7 * 1"}},
	} {
		if s.BotID == "" {
			s.BotID = "fixer"
		}
		require.Equal(t, want, marked(Of(&s, Names{Board: testBoard, OnlyBoard: true, Channel: s.BotID == "team"}).Sentence()))
	}
}

func TestKindWordsNameCustomKinds(t *testing.T) {
	t.Parallel()
	spec := trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{"alert.resolved", tracker.KindMoved, tracker.KindEdited}}}
	require.Equal(t, "the event alert.resolved arrives or the card moves to another column or is edited", Of(&spec, Names{}).Condition("on.kinds"))
}

var testBoard = &tracker.Board{ID: "plan", BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{
	{ID: "todo"}, {ID: "ready", Name: "Ready"}, {ID: "review", Name: "In review"}, {ID: "done", Terminal: true}, {ID: "closed"},
}}}

// marked shows the style of each part.
func marked(p Phrase) string {
	formats := map[Style]string{Plain: "%s", Name: "<b>%s</b>", Label: "{%s}", ConsumedLabel: "[%s]", Code: "<code>%s</code>"}
	return strings.Join(each(p, func(part Part) string { return fmt.Sprintf(formats[part.Style], part.Text) }), "")
}

// parse returns a trigger with JSON fields. Unless they say otherwise, it launches fixer.
func parse(t *testing.T, fields string) *trigger.Subscription {
	t.Helper()
	s := &trigger.Subscription{TenantID: "acme", ID: "ship"}
	require.NoError(t, json.Unmarshal([]byte("{"+fields+"}"), &s.SubscriptionSpec))
	if s.Do == nil {
		s.BotID = cmp.Or(s.BotID, "fixer")
	}
	require.Empty(t, match.Faults(s), fields)
	return s
}

func wordsOf(t *testing.T, fields string) *Rule {
	t.Helper()
	return Of(&parse(t, fields).SubscriptionSpec, Names{Board: testBoard, OnlyBoard: true})
}

func TestSentenceHasRareClauses(t *testing.T) {
	t.Parallel()
	for _, c := range [][2]string{
		{`"on":{"to":"ready","kinds":["card.moved"]}`, "When a card moves to Ready, launch"},
		{`"on":{"kinds":["card.labeled"]},"if":{"labels_all":["a"]},"for":"1d"`, "When a card has a for 1 day, counted from when the card gets a label, launch"},
		{`"on":{"to":"ready"},"if":{"columns":["todo"]},"idle":"1d"`, "When a card in Ready and also in todo has had no activity"},
		{`"on":{"board":"plan","kinds":["ci.failed"]}`, "When the event ci.failed arrives for a card on plan, launch"},
		{`"on":{"schedule":"*/15 * * * *","zone":"Asia/Tokyo"}`, "Every 15 minutes in Tokyo, launch"},
		{`"on":{"to":"ready","zone":"Asia/Tokyo"},"do":{"due":"3d"}`, "3d ahead; due dates follow the time in Tokyo"},
		{`"on":{"to":"ready"},"do":{"due":"in 3 days"}`, "set the due date 3 days ahead"},
		{`"on":{"board":"plan","schedule":"0 9 * * *"},"when":"!has(card.due)","digest":true`, "a digest of the cards, listing a card if it has no due date"},
		{`"on":{"to":"ready"},"do":{"due":"+2w"}`, "set the due date 2w ahead"},
	} {
		require.Contains(t, wordsOf(t, c[0]).Sentence().String(), c[1])
	}
}

func TestOutline(t *testing.T) {
	t.Parallel()
	r := wordsOf(t, `"on":{"board":"plan","to":"ready","actors":["mona"],"sources":["board"]},"if":{"labels_any":["a","b"]},"when":"card.number > 1"`)
	require.Equal(t, "to ready, with one of a, b, by mona, source board, on plan, when card.number > 1", r.Outline())
	r = wordsOf(t, `"on":{"board":"plan","schedule":"0 9 * * *","zone":"Asia/Tokyo"},"idle":"5d","digest":true`)
	require.Equal(t, "0 9 * * *, Asia/Tokyo, on plan, idle for 5d, as a digest", r.Outline())
	require.Equal(t, "a keyed card changes", wordsOf(t, `"feed":true`).Outline())
}
