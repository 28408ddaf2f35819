package enginetest

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// reviseComments gives each comment of a card a text, or for "" deletes it.
func (b *Bundle) reviseComments(t *testing.T, cardID, text string) {
	t.Helper()
	changed, err := b.Board.Edit(t.Context(), Tenant, cardID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		stored, err := b.Real.CardComments(t.Context(), Tenant, cardID)
		for _, c := range card.Comments(stored) {
			if c.Body = text; text == "" {
				stored = card.RemoveComment(stored, &c)
			} else {
				stored = card.ReplaceComment(stored, &c)
			}
		}
		return card, &tracker.BoardEvent{KeepComments: &stored}, err
	})
	require.NoError(t, err)
	require.Nil(t, changed.Event)
}

func (b *Bundle) TestT12_ALaunchKeepsOnlyItsOwnCommentsText(t *testing.T) {
	s := b.pullStory(t, 3)
	launched := func() (texts []string) {
		s.round()
		all := b.Launches.All()
		var body trigger.LaunchBody
		require.NoError(t, json.Unmarshal([]byte(all[len(all)-1].Body), &body))
		for _, c := range body.Event.Comments {
			texts = append(texts, c.Text)
		}
		return texts
	}
	s.say(pullCard, "the password")
	s.say(pullCard, "/fix this")
	b.reviseComments(t, pullCard, "")
	require.Empty(t, b.comments(t, pullCard))
	require.Equal(t, []string{"/fix this"}, launched())

	s.say(pullCard, "a typo")
	s.say(pullCard, "/fix that")
	b.reviseComments(t, pullCard, "edited")
	require.Equal(t, []string{"edited", "/fix that"}, launched())
}

func (b *Bundle) TestE1_ALocalChangeEndsAConfirmation(t *testing.T) {
	b.Create(t, "c1", "open", "bug", "docs")
	change := func(f func(*tracker.Card)) tracker.Confirmed {
		_, err := b.Board.Change(t.Context(), Tenant, "c1", func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			f(card)
			return card, nil, nil
		})
		require.NoError(t, err)
		return b.Card(t, "c1").Upstream.Confirmed
	}
	confirmed := change(func(card *tracker.Card) {
		entries := []tracker.ConfirmedEntry{{Name: "bug"}, {Name: "docs"}, {Name: "mona", Assignee: true, Off: true}}
		card.Upstream.Confirmed = tracker.Confirmed{Rev: card.Rev, Entries: entries, Move: tracker.ConfirmedMove{Column: "open"}}
	})
	require.Len(t, confirmed.Entries, 3)
	require.Equal(t, "open", confirmed.Move.Column)

	require.Equal(t, tracker.Confirmed{Rev: confirmed.Rev + 1, Entries: []tracker.ConfirmedEntry{{Name: "docs"}}}, change(func(card *tracker.Card) {
		card.RemoveLabels([]string{"bug"})
		card.AddAssignees([]string{"mona"})
		card.ColumnID = "review"
	}))
	require.Zero(t, change(func(card *tracker.Card) { card.Upstream.Confirmed.Rev-- }), "as after an earlier version's write")
}
