package tracker_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestFold(t *testing.T) {
	t.Parallel()
	for _, same := range [][]string{
		{"ship-it", "Ship-It", " SHIP-IT\t"},
		{"caf\u00e9", "cafe\u0301", "CAFÉ"},
		{"straße", "STRASSE", "Strasse"},
		{"ΣΊΣΥΦΟΣ", "σίσυφος", "σίσυφοσ"},
		{"\u1e9e", "ss"},
		{"\u13a0", "\uab70"}, // Cherokee
	} {
		for _, s := range same {
			require.Equal(t, tracker.Fold(same[0]), tracker.Fold(s), "%q", s)
			require.Equal(t, tracker.Fold(s), tracker.Fold(tracker.Fold(s)), "folding again changes nothing")
		}
	}
	require.NotEqual(t, tracker.Fold("bug"), tracker.Fold("bugs"))
	require.NotEqual(t, tracker.Fold(".*"), tracker.Fold("bug"))
	require.Equal(t, []string{"Bug", "docs"}, tracker.UniqueFold([]string{"Bug", " bug", "", "docs", "BUG"}))
}

func FuzzFold(f *testing.F) {
	f.Add("Ship-It")
	f.Add("e\u0301\u0345\u1e9e")
	f.Add("\u13ea") // a Cherokee letter
	f.Fuzz(func(t *testing.T, s string) {
		require.Equal(t, tracker.Fold(s), tracker.Fold(tracker.Fold(s)))
	})
}

func TestE6_CardIsBounded(t *testing.T) {
	t.Parallel()
	good := func() *tracker.Card {
		return &tracker.Card{Title: strings.Repeat("t", tracker.TitleMaxBytes), Body: strings.Repeat("b", tracker.BodyMaxBytes), Labels: []string{"a"}, Assignees: []string{"m"}}
	}
	require.NoError(t, good().Validate())
	for field, spoil := range map[string]func(*tracker.Card){
		"title":         func(c *tracker.Card) { c.Title += "t" },
		"body":          func(c *tracker.Card) { c.Body += "b" },
		"title, body":   func(c *tracker.Card) { c.Title = "\xff" },
		"labels":        func(c *tracker.Card) { c.Labels = []string{strings.Repeat("l", tracker.LabelMaxBytes+1)} },
		"assignees":     func(c *tracker.Card) { c.Assignees = make([]string, tracker.AssigneesMax+1) },
		"external.repo": func(c *tracker.Card) { c.External = &tracker.External{Repo: "octo/hello/git/refs/heads/main?"} },
		"external.url":  func(c *tracker.Card) { c.External = &tracker.External{Repo: "octo/hello", URL: "javascript:x"} },
		"labels, assignees": func(c *tracker.Card) {
			c.Upstream.Facts = map[string]tracker.Fact{"label/1": {Value: strings.Repeat("l", tracker.LabelMaxBytes+1)}}
		},
	} {
		c := good()
		spoil(c)
		var fe *tracker.FieldError
		require.ErrorAs(t, c.Validate(), &fe, field)
		require.Equal(t, field, fe.Field)
	}
	c := good()
	c.Title = ""
	require.Error(t, c.Validate())
	for _, name := range []string{"octo/..", "octo/.", "../hello", "octo", "octo/hello#"} {
		require.False(t, tracker.IsRepo(name), name)
	}
}

func TestE5_TenantIDs(t *testing.T) {
	t.Parallel()
	for _, ok := range []string{"a", "0", "acme-2", strings.Repeat("a", 63)} {
		require.True(t, tracker.ValidName(ok), ok)
	}
	for _, bad := range []string{"", "-a", "A", "a_b", "a/b", "a|b", "a.b", "é", strings.Repeat("a", 64), "a\n"} {
		require.False(t, tracker.ValidName(bad), "%q", bad)
	}
}

func TestCloneSharesNothing(t *testing.T) {
	t.Parallel()
	c := &tracker.Card{Labels: []string{"a"}, Assignees: []string{"m"}, Labelings: []tracker.Labeling{{Label: "a"}}, External: &tracker.External{Repo: "r"}}
	c.Upstream.Facts = map[string]tracker.Fact{"state": {Value: "closed"}}
	d := c.Clone()
	require.Equal(t, c, d)
	d.RemoveLabels([]string{"A"})
	d.Assignees[0], d.Labelings[0].Label, d.External.Repo = "x", "x", "x"
	require.Equal(t, []string{"a"}, c.Labels)
	delete(d.Upstream.Facts, "state")
	require.Equal(t, "closed", c.Upstream.Facts["state"].Value)
	require.Equal(t, "m", c.Assignees[0])
	require.Equal(t, "a", c.Labelings[0].Label)
	require.Equal(t, "r", c.External.Repo)
	require.Nil(t, (*tracker.Card)(nil).Clone())
}

func TestW7_SettingsThatAreOverAreBounded(t *testing.T) {
	t.Parallel()
	at := time.Unix(0, 0)
	c := &tracker.Card{Labels: []string{"old"}, Rev: 1}
	c.TrackLabels(at)
	old := c.Snapshot()
	for range tracker.LabelingsKept + 1 {
		c.Rev++
		c.SetLabel("Ship-It")
		c.TrackLabels(at)
		require.Equal(t, c.Rev, c.Snapshot().LabelRev("ship-it"), "a new labeling, although the card had the label")
		require.True(t, c.UseLabel("ship-it", c.Rev, "e"))
		c.Labels = []string{"old"}
		c.TrackLabels(at)
	}
	require.Len(t, c.Labelings, tracker.LabelingsKept+1, "the ended ones and the one that is on the card")
	for rev, want := range map[int64]string{3: "e", c.Rev: "e"} {
		require.Equal(t, want, c.Labeling("ship-it", rev).UsedBy)
	}
	require.True(t, c.Labeling("ship-it", 2).TakenOff, "a forgotten labeling can't be used again")
	require.False(t, c.Labeling("old", old.LabelRev("old")).TakenOff, "a label that is on the card is never forgotten")
}

// A change can be the answer of any of many bots. Its chain has a limited length all
// the same.
func TestLoops_CauseIsBounded(t *testing.T) {
	t.Parallel()
	c := tracker.Cause{}.Then("first", "card")
	for i := range 1000 {
		c = c.With(fmt.Sprint("s", i), "card")
	}
	require.Len(t, c.Chain, tracker.CauseLinksMax)
	require.Equal(t, 1, c.Steps())
	require.True(t, c.Has("first", "card"))
}

func TestE6_EventIsBounded(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", tracker.TextMaxBytes+1)
	require.NoError(t, (&tracker.BoardEvent{Actor: tracker.Actor{ID: long[1:]}, Added: []string{"bug"}}).Validate())
	for field, e := range map[string]tracker.BoardEvent{
		"actor":   {Actor: tracker.Actor{Name: long}},
		"added":   {Added: []string{long}},
		"removed": {Removed: make([]string, tracker.LabelsMax+1)},
	} {
		var refused *tracker.FieldError
		require.ErrorAs(t, e.Validate(), &refused)
		require.Equal(t, field, refused.Field)
	}
	card := tracker.Card{Title: "t", External: &tracker.External{URL: long}}
	require.ErrorContains(t, card.Validate(), "external")
}

// A store that reads in steps meets a card again that has moved down meanwhile.
func TestAPageHasACardOnce(t *testing.T) {
	t.Parallel()
	page, err := (&tracker.CardListParams{Limit: 10}).Page(func(yield func(tracker.Card, error) bool) {
		for _, id := range []string{"a", "b", "a"} {
			yield(tracker.Card{ID: id}, nil)
		}
	})
	require.NoError(t, err)
	require.Len(t, page.Cards, 2)
}
