package tracker_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestE10_ABadBoardChangeNamesItsField(t *testing.T) {
	t.Parallel()
	crowd := make([]tracker.BoardPerson, tracker.BoardPeopleMax+1)
	for i := range crowd {
		crowd[i].ID = fmt.Sprint("u", i)
	}
	for _, c := range []struct {
		field string
		edit  func(*tracker.BoardChange)
	}{
		{"board", func(c *tracker.BoardChange) { c.Board = "My work" }},
		{"version", func(c *tracker.BoardChange) { c.Version = 0 }},
		{"columns[1].id", func(c *tracker.BoardChange) { c.Columns = []tracker.Column{{ID: "a"}, {ID: "To do"}} }},
		{"columns[1].id", func(c *tracker.BoardChange) { c.Columns = []tracker.Column{{ID: "a"}, {ID: "a"}} }},
		{"people[0].id", func(c *tracker.BoardChange) { c.People = []tracker.BoardPerson{{Name: "Mona"}} }},
		{"people[1].id", func(c *tracker.BoardChange) { c.People = []tracker.BoardPerson{{ID: "mona"}, {ID: "@Mona"}} }},
		{"people", func(c *tracker.BoardChange) { c.People = crowd }},
		{"labels[1].id", func(c *tracker.BoardChange) { c.Labels = []tracker.BoardLabel{{ID: "bug"}, {ID: "Bug"}} }},
		{"labels[0].id", func(c *tracker.BoardChange) { c.Labels = []tracker.BoardLabel{{ID: "a\nb"}} }},
		{"title", func(c *tracker.BoardChange) {
			c.Delete = true
			c.Title = "Website"
		}},
		{"board", func(c *tracker.BoardChange) { c.Board = strings.Repeat("B", 65) }},
		{"time_zone", func(c *tracker.BoardChange) {
			c.Delete = true
			c.TimeZone = "Asia/Tokyo"
		}},
	} {
		change := tracker.BoardChange{Board: "work", Version: 1}
		require.NoError(t, change.Validate())
		c.edit(&change)
		var fault *tracker.FieldError
		require.ErrorAs(t, change.Validate(), &fault, c.field)
		assert.Equal(t, c.field, fault.Field)
	}
}

func TestCardURLIsAWebAddressWithAnEscapedKey(t *testing.T) {
	t.Parallel()
	for _, template := range []string{
		"javascript:alert(1)", "/cards/${card.key}", "https:///${card.key}", "ftp://app.example/${card.key}", "https://${card.key}.example/",
		"https://app.example${card.key}", "https://app.example/${card.title}", "https://mona:secret@app.example/", "https://app.example/a|b>", "https://app.example/a b",
		"https://{key}.example/", "https://app.example/${key}",
	} {
		change := tracker.BoardChange{Board: "work", Version: 1, CardURL: template}
		require.ErrorContains(t, change.Validate(), "card_url", template)
		content := &tracker.CardContent{Board: "work", Column: "todo", URL: template}
		for field, change := range map[string]tracker.CardChange{"url": {URL: &template}, "create.url": {Create: content}, "import.url": {Import: content}} {
			change.Key = "a"
			change.Version = 1
			require.ErrorContains(t, change.Validate(), field+":", template)
		}
	}
	const template = "https://app.example/c/${card.key}?open={key}"
	require.NoError(t, (&tracker.BoardChange{Board: "work", Version: 1, CardURL: template}).Validate())
	board := &tracker.Board{Declared: &tracker.Declaration{CardURL: template}}
	assert.Equal(t, "https://app.example/c/a%2Fb%20%26%3E?open=a%2Fb%20%26%3E", board.CardURL(&tracker.Card{AppKey: "a/b &>"}))
	assert.Empty(t, board.CardURL(&tracker.Card{}))
	own := &tracker.Card{AppKey: "7", AppURL: "https://app.example/c/x9"}
	assert.Equal(t, own.AppURL, board.CardURL(own))
	assert.Equal(t, own.AppURL, new(tracker.Board).CardURL(own))
}

func TestDisplayNamesAreTrimmedAndCut(t *testing.T) {
	t.Parallel()
	change := tracker.BoardChange{
		Board: "work", Version: 1, Title: " Web\nsite\x1b\u202e ",
		Columns: []tracker.Column{{ID: "a", Name: "Ideas "}, {ID: "b", Name: strings.Repeat("é", 200)}, {ID: "c", Name: " "}},
		People:  []tracker.BoardPerson{{ID: "u1", Name: strings.Repeat("é", 200)}},
	}
	stored := change.Normalized()
	assert.Equal(t, "Web site", stored.Title)
	assert.Equal(t, []tracker.Column{{ID: "a", Name: "Ideas"}, {ID: "b", Name: strings.Repeat("é", 62) + "…"}, {ID: "c"}}, stored.Columns)
	assert.Equal(t, strings.Repeat("é", 126)+"…", stored.People[0].Name)
	assert.Equal(t, "Ideas ", change.Columns[0].Name, "the caller's change stays")
	assert.NoError(t, (&tracker.Board{ID: "work", BoardSpec: tracker.BoardSpec{Columns: stored.Columns}}).Validate())
}

func TestAddingALabelRemovesTheOthersOfItsGroup(t *testing.T) {
	t.Parallel()
	board := &tracker.Board{Declared: &tracker.Declaration{LabelGroups: [][]string{{"p1", "p2", "p3"}, {"t1", "t2"}}}}
	for _, c := range []struct{ add, want []string }{
		{[]string{"p2"}, []string{"bug", "t1", "p2"}},
		{[]string{"P1"}, []string{"p1", "bug", "t1"}},
		{[]string{"p2", "t2", "p3", "new"}, []string{"bug", "t2", "p3", "new"}},
	} {
		card := &tracker.Card{AppKey: "T-1", Labels: []string{"p1", "bug", "t1"}}
		_, err := board.WithGroups(tracker.Edit{AddLabels: c.add}).Apply(card)
		require.NoError(t, err)
		assert.Equal(t, c.want, card.Labels, c.add)
	}
}

func TestAnApplicationsIDsAreComparedExactly(t *testing.T) {
	t.Parallel()
	long := "_" + strings.Repeat("B", 63)
	change := tracker.BoardChange{Board: long, Version: 1, Columns: []tracker.Column{{ID: "in_progress"}, {ID: "In_Progress"}, {ID: "-"}}}
	require.NoError(t, change.Validate())
	board := &tracker.Board{ID: long, BoardSpec: tracker.BoardSpec{Columns: change.Columns}}
	require.Error(t, board.Validate(), "only an application's board has such ids")
	board.Declared = &tracker.Declaration{}
	require.NoError(t, board.Validate())
	for _, column := range change.Columns {
		found, err := board.FindColumn("move", column.ID)
		require.NoError(t, err)
		assert.Equal(t, column.ID, found.ID)
	}
	_, name, _ := tracker.ParseCard(long + "-7")
	assert.EqualValues(t, 7, name.Number)
}
