package tracker_test

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

func editedCard() *tracker.Card {
	return &tracker.Card{ColumnID: "todo", Position: "m", Title: "Fix it", Labels: []string{"Bug"}, Assignees: []string{"mona"}}
}

func TestEdit_MakesOneEvent(t *testing.T) {
	t.Parallel()
	comment := &tracker.Comment{ID: "c1", Body: "Done."}
	for name, c := range map[string]struct {
		edit tracker.Edit
		want *tracker.BoardEvent
	}{
		"nothing":             {tracker.Edit{}, nil},
		"what the card has":   {tracker.Edit{Column: "todo", Title: new("Fix it"), AddLabels: []string{"BUG"}, Assign: []string{"@Mona"}}, nil},
		"what the card lacks": {tracker.Edit{RemoveLabels: []string{"ui"}, Unassign: []string{"hubot"}}, nil},
		"move":                {tracker.Edit{Column: "done"}, &tracker.BoardEvent{Kind: tracker.KindMoved, FromColumn: "todo", ToColumn: "done"}},
		"reorder":             {tracker.Edit{Column: "todo", Position: "a"}, &tracker.BoardEvent{Kind: tracker.KindReordered}},
		"body":                {tracker.Edit{Body: new("Steps")}, &tracker.BoardEvent{Kind: tracker.KindEdited}},
		"labels": {
			tracker.Edit{AddLabels: []string{" ui ", "UI"}, RemoveLabels: []string{"bug"}},
			&tracker.BoardEvent{
				Kind: tracker.KindLabeled, Added: []string{"ui"}, Removed: []string{"Bug"},
				Contains: []tracker.Kind{tracker.KindLabeled, tracker.KindUnlabeled},
			},
		},
		"unlabel":  {tracker.Edit{RemoveLabels: []string{"bug"}}, &tracker.BoardEvent{Kind: tracker.KindUnlabeled, Removed: []string{"Bug"}}},
		"assign":   {tracker.Edit{Assign: []string{"@hubot"}}, &tracker.BoardEvent{Kind: tracker.KindAssigned, Added: []string{"hubot"}}},
		"unassign": {tracker.Edit{Unassign: []string{"@mona"}}, &tracker.BoardEvent{Kind: tracker.KindUnassigned, Removed: []string{"mona"}}},
		"comment":  {tracker.Edit{Comment: comment}, &tracker.BoardEvent{Kind: tracker.KindCommented, NewComment: comment}},
		"all at once": {
			tracker.Edit{Column: "done", AddLabels: []string{"ui"}, Assign: []string{"hubot"}, Comment: comment},
			&tracker.BoardEvent{
				Kind: tracker.KindMoved, FromColumn: "todo", ToColumn: "done", Added: []string{"ui"}, NewComment: comment,
				Contains: []tracker.Kind{tracker.KindMoved, tracker.KindLabeled, tracker.KindAssigned},
			},
		},
	} {
		card := editedCard()
		event, err := c.edit.Apply(card)
		require.NoError(t, err, name)
		require.Equal(t, c.want, event, name)
		if c.want == nil {
			require.Equal(t, editedCard(), card, name)
		} else {
			require.NotEqual(t, editedCard(), card, name)
		}
	}
}

func TestEdit_RejectsWhatACardCannotHold(t *testing.T) {
	t.Parallel()
	many := make([]string, tracker.LabelsMax)
	for i := range many {
		many[i] = "name-" + strconv.Itoa(i)
	}
	for want, edit := range map[string]tracker.Edit{
		"at most 100 labels":    {AddLabels: many},
		"at most 100 assignees": {Assign: many},
		"must not be empty":     {Comment: &tracker.Comment{}},
	} {
		_, err := edit.Apply(editedCard())
		require.ErrorContains(t, err, want)
	}
}
