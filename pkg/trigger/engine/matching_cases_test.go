package engine_test

import (
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// matchingCase is a series of changes, and those of them that fire a subscription.
type matchingCase struct {
	sub string // which of matchingSubs
	// when is what happens to the card, one event a step.
	when []step
	// fires are the steps, from 1, that fire the subscription.
	fires []int
	// why is for people, where the rule is not plain.
	why string
	// surprising cases are printed in docs/reference/matching.md.
	surprising bool
}

// step is one thing that happens to the card, and how a board user says it.
type step struct {
	says string
	do   tracker.Changer
	// bulk: as part of one bulk call.
	bulk bool
	// column: the board's column is renamed instead.
	rename bool
}

// matchingSub is a subscription of the table.
type matchingSub struct {
	name, says string
	sub        trigger.Subscription
}

var shipIt = []string{"ship-it"}

var matchingSubs = []matchingSub{
	{name: "ready", says: "State trigger: labeled `ship-it` and in *Ready*", sub: trigger.Subscription{
		SubscriptionSpec: trigger.SubscriptionSpec{If: trigger.Conditions{LabelsAll: shipIt, Columns: []string{"ready"}}},
	}},
	{name: "bot-too", says: "The same, with the actors `fixer` (a bot) and `mona`", sub: trigger.Subscription{
		SubscriptionSpec: trigger.SubscriptionSpec{
			On: trigger.EventFilter{Actors: []string{"fixer", "mona"}}, If: trigger.Conditions{LabelsAll: shipIt, Columns: []string{"ready"}},
		},
	}},
	{name: "fix", says: "State trigger with `when`: `card.title.startsWith(\"Fix\")`", sub: trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{When: `card.title.startsWith("Fix")`}}},
	{name: "added", says: "On `card.labeled`, with any of the labels `ship-it`, `urgent`", sub: trigger.Subscription{
		SubscriptionSpec: trigger.SubscriptionSpec{
			On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindLabeled}}, If: trigger.Conditions{LabelsAny: []string{"ship-it", "urgent"}},
		},
	}},
	{name: "both", says: "On `card.labeled`, with both labels `ship-it` and `urgent`", sub: trigger.Subscription{
		SubscriptionSpec: trigger.SubscriptionSpec{
			On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindLabeled}}, If: trigger.Conditions{LabelsAll: []string{"ship-it", "urgent"}},
		},
	}},
	{name: "into", says: "On a move from *Open* to *Ready*, labeled `ship-it`", sub: trigger.Subscription{
		SubscriptionSpec: trigger.SubscriptionSpec{On: trigger.EventFilter{From: "open", To: "ready"}, If: trigger.Conditions{LabelsAll: shipIt}},
	}},
	{name: "cafe", says: "State trigger: labeled `caf\u00e9`", sub: trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{If: trigger.Conditions{LabelsAll: []string{"caf\u00e9"}}}}},
	{name: "no-wip", says: "State trigger: in *Ready*, not labeled `wip`", sub: trigger.Subscription{
		SubscriptionSpec: trigger.SubscriptionSpec{If: trigger.Conditions{Columns: []string{"ready"}, LabelsNone: []string{"wip"}}},
	}},
	{name: "mine", says: "State trigger: assigned to `mona`", sub: trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{If: trigger.Conditions{Assignees: []string{"mona"}}}}},
	{name: "comments", says: "On `card.commented`, labeled `ship-it`", sub: trigger.Subscription{
		SubscriptionSpec: trigger.SubscriptionSpec{
			On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindCommented}}, If: trigger.Conditions{LabelsAll: shipIt},
		},
	}},
	{name: "order", says: "On `card.reordered`", sub: trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindReordered}}}}},
	{name: "deleted", says: "On `card.deleted`, labeled `ship-it`", sub: trigger.Subscription{
		SubscriptionSpec: trigger.SubscriptionSpec{
			On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindDeleted}}, If: trigger.Conditions{LabelsAll: shipIt},
		},
	}},
}

var matchingCases = []matchingCase{
	{sub: "ready", when: steps(made("ready", "ship-it")), fires: []int{1}, why: "the conditions are false before a card exists", surprising: true},
	{sub: "ready", when: steps(made("open", "ship-it"), move("ready")), fires: []int{2}, why: "the last condition to be met fires it"},
	{sub: "ready", when: steps(made("ready"), label("ship-it")), fires: []int{2}, why: "the last condition to be met fires it"},
	{sub: "ready", when: steps(made("open"), atOnce("moved to *Ready* and labeled `ship-it`, in one bulk call", "ready", "ship-it")), fires: []int{2}, why: "one change, one event"},
	{sub: "ready", when: steps(made("ready", "ship-it"), unlabel("ship-it"), label("ship-it")), fires: []int{1, 3}, why: "the conditions were false in between", surprising: true},
	{sub: "ready", when: steps(made("ready", "ship-it"), move("open"), move("ready")), fires: []int{1, 3}, why: "the conditions were false in between"},
	{sub: "ready", when: steps(made("ready"), label("ship-it", "urgent")), fires: []int{2}, why: ""},
	{sub: "ready", when: steps(made("ready"), label("urgent", "ship-it")), fires: []int{2}, why: "in either order"},
	{sub: "ready", when: steps(made("ready", "ship-it"), label("urgent")), fires: []int{1}, why: "another label changes nothing"},
	{sub: "ready", when: steps(made("ready", "ship-it"), reorder()), fires: []int{1}, why: ""},
	{sub: "ready", when: steps(made("ready", "ship-it"), commented()), fires: []int{1}, why: ""},
	{sub: "ready", when: steps(made("ready", "ship-it"), title("another title")), fires: []int{1}, why: "an unrelated edit changes nothing"},
	{sub: "ready", when: steps(made("ready", "ship-it"), renameColumn(), title("another title")), fires: []int{1}, why: "columns are matched by id", surprising: true},
	{sub: "ready", when: steps(made("open"), renameColumn(), atOnce("moved to the renamed column, and labeled", "ready", "ship-it")), fires: []int{3}, why: "columns are matched by id"},
	{sub: "ready", when: steps(made("ready"), label("Ship-It")), fires: []int{2}, why: "case is ignored"},
	{sub: "ready", when: steps(made("ready"), label(" SHIP-IT ")), fires: []int{2}, why: "surrounding spaces are ignored", surprising: true},
	{sub: "ready", when: steps(made("ready"), label("ship-it-now")), fires: nil, why: "a different label"},
	{sub: "ready", when: steps(made("ready", "ship-it"), deleted()), fires: []int{1}, why: "deletion changes no condition"},
	{sub: "ready", when: steps(made("ready"), byBot(label("ship-it"))), fires: nil, why: "a bot's change fires only triggers that name the bot"},
	{sub: "ready", when: steps(made("ready"), byBot(label("ship-it")), title("another title")), fires: nil, why: "the bot's change made the conditions true, so later edits don't fire it", surprising: true},
	{sub: "bot-too", when: steps(made("ready"), byBot(label("ship-it"))), fires: []int{2}, why: "the bot is named"},
	{sub: "ready", when: steps(firstSeen("ready", "ship-it"), title("another title")), fires: nil, why: "the conditions were already true", surprising: true},
	{sub: "ready", when: steps(firstSeen("ready", "ship-it"), unlabel("ship-it"), label("ship-it")), fires: []int{3}, why: ""},
	{sub: "ready", when: steps(firstSeen("open", "ship-it"), move("ready")), fires: []int{2}, why: ""},
	{sub: "fix", when: steps(made("open"), title("Fix it"), title("Fix it now"), title("Done"), title("Fix it")), fires: []int{2, 5}, why: "`when` is a condition like the others"},
	{sub: "added", when: steps(made("open"), label("ship-it"), label("urgent")), fires: []int{2, 3}, why: "each time one of them is added"},
	{sub: "added", when: steps(made("open", "ship-it")), fires: nil, why: "a card created with the label is a `card.created`", surprising: true},
	{sub: "added", when: steps(made("open", "ship-it"), label("docs")), fires: nil, why: "the event did not add the label", surprising: true},
	{sub: "added", when: steps(made("open"), label("docs", "urgent")), fires: []int{2}, why: "two labels at once are one event", surprising: true},
	{sub: "added", when: steps(made("open"), label("urgent", "ship-it")), fires: []int{2}, why: "two labels at once are one event"},
	{sub: "added", when: steps(made("open"), label("urgent"), unlabel("urgent"), label("urgent")), fires: []int{2, 4}, why: ""},
	{sub: "both", when: steps(made("open"), label("ship-it"), label("urgent")), fires: []int{3}, why: "both must be present, and one must be new", surprising: true},
	{sub: "both", when: steps(made("open"), label("urgent"), label("ship-it"), label("docs")), fires: []int{3}, why: "both must be present, and one must be new"},
	{sub: "into", when: steps(made("open", "ship-it"), move("ready"), move("open"), move("ready")), fires: []int{2, 4}, why: "every move, although the label is not new"},
	{sub: "into", when: steps(made("open", "ship-it"), move("done"), move("ready")), fires: nil, why: "from another column"},
	{sub: "into", when: steps(made("open"), move("ready"), label("ship-it")), fires: nil, why: "the label came too late", surprising: true},
	{sub: "into", when: steps(made("ready", "ship-it")), fires: nil, why: "a new card comes from no column", surprising: true},
	{sub: "cafe", when: steps(made("open"), label("cafe\u0301")), fires: []int{2}, why: "`\u00e9` as one code point or two is the same label", surprising: true},
	{sub: "cafe", when: steps(made("open"), label("CAF\u00c9")), fires: []int{2}, why: ""},
	{sub: "cafe", when: steps(made("open"), label("cafe")), fires: nil, why: "a different letter"},
	{sub: "no-wip", when: steps(made("ready", "wip"), unlabel("wip")), fires: []int{2}, why: "removing a label can make the conditions true", surprising: true},
	{sub: "no-wip", when: steps(made("ready", "WIP"), title("another title")), fires: nil, why: ""},
	{sub: "mine", when: steps(made("open"), assign("Mona"), title("another title")), fires: []int{2}, why: ""},
	{sub: "comments", when: steps(made("open", "ship-it"), commented(), commented(), title("another title")), fires: []int{2, 3}, why: "each comment"},
	{sub: "comments", when: steps(made("open"), commented()), fires: nil, why: ""},
	{sub: "order", when: steps(made("open"), reorder(), move("ready")), fires: []int{2}, why: "a move is not a reorder", surprising: true},
	{sub: "deleted", when: steps(made("ready", "ship-it"), deleted()), fires: []int{2}, why: "conditions see the card before its deletion", surprising: true},
}

func steps(s ...step) []step { return s }

var byMona = tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}

// existing is a change of the card that is there.
func existing(says string, kind tracker.Kind, f func(card *tracker.Card, e *tracker.BoardEvent)) step {
	return step{says: says, do: func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		e := &tracker.BoardEvent{Kind: kind, Actor: byMona}
		f(card, e)
		return card, e, nil
	}}
}

func made(column string, labels ...string) step {
	return step{says: "created in " + inColumn(column) + withLabels(labels), do: func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{BoardID: "b1", ColumnID: column, Title: "a card", Labels: labels},
			&tracker.BoardEvent{Kind: tracker.KindCreated, Actor: byMona, ToColumn: column}, nil
	}}
}

func firstSeen(column string, labels ...string) step {
	s := made(column, labels...)
	s.says = "first seen by an edit, in " + inColumn(column) + withLabels(labels)
	first := s.do
	s.do = func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card, e, err := first(card, now)
		e.Kind, e.Before, e.ToColumn = tracker.KindEdited, card.Snapshot(), ""
		return card, e, err
	}
	return s
}

func move(column string) step {
	return existing("moved to "+inColumn(column), tracker.KindMoved, func(card *tracker.Card, e *tracker.BoardEvent) {
		e.FromColumn, e.ToColumn, card.ColumnID = card.ColumnID, column, column
	})
}

func label(labels ...string) step {
	return existing("labeled "+texts(labels), tracker.KindLabeled, func(card *tracker.Card, e *tracker.BoardEvent) {
		e.Added = labels
		card.Labels = append(card.Labels, labels...)
	})
}

func unlabel(l string) step {
	return existing(texts([]string{l})+" removed", tracker.KindUnlabeled, func(card *tracker.Card, e *tracker.BoardEvent) {
		e.Removed = card.RemoveLabels([]string{l})
	})
}

func atOnce(says, column, l string) step {
	s := existing(says, tracker.KindMoved, func(card *tracker.Card, e *tracker.BoardEvent) {
		e.FromColumn, e.ToColumn, e.Added = card.ColumnID, column, []string{l}
		card.ColumnID, card.Labels = column, append(card.Labels, l)
	})
	s.bulk = true
	return s
}

func title(text string) step {
	return existing("title set to “"+text+"”", tracker.KindEdited, func(card *tracker.Card, _ *tracker.BoardEvent) { card.Title = text })
}

func reorder() step {
	return existing("reordered", tracker.KindReordered, func(card *tracker.Card, _ *tracker.BoardEvent) {
		above, ok := tracker.PositionsBetween("", card.Position, 1)
		if !ok {
			panic("no position above " + card.Position)
		}
		card.Position = above[0]
	})
}

func commented() step {
	return existing("commented", tracker.KindCommented, func(card *tracker.Card, e *tracker.BoardEvent) {
		e.CommentID = "comment-1"
		if err := card.AddComment("a comment"); err != nil {
			panic(err)
		}
	})
}

func assign(who string) step {
	return existing("assigned to "+texts([]string{who}), tracker.KindAssigned, func(card *tracker.Card, e *tracker.BoardEvent) {
		card.Assignees, e.Added = append(card.Assignees, who), []string{who}
	})
}

func deleted() step {
	return existing("deleted", tracker.KindDeleted, func(card *tracker.Card, e *tracker.BoardEvent) {
		card.Deleted, e.FromColumn = true, card.ColumnID
	})
}

func renameColumn() step {
	return step{says: "the column *Ready* renamed to *Next*", rename: true}
}

func byBot(s step) step {
	human := s.do
	s.says += " by the bot `fixer`"
	s.do = func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card, e, err := human(card, now)
		e.Actor = tracker.Actor{Kind: tracker.ActorBot, ID: "fixer"}
		return card, e, err
	}
	return s
}
