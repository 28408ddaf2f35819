package tracker

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestWhatWakesADormantCard(t *testing.T) {
	t.Parallel()
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		change  func(*Card)
		by      ActorKind
		dormant bool
	}{
		"a bot's change":                           {func(*Card) {}, ActorBot, true},
		"a person's change":                        {func(*Card) {}, ActorHuman, false},
		"a bot's reopening":                        {func(c *Card) { delete(c.Upstream.Facts, stateFact) }, ActorBot, false},
		"activity that version 0.8.0 has recorded": {func(c *Card) { c.ActiveAt = now.Add(time.Second) }, ActorBot, false},
	} {
		card := &Card{CreatedAt: now, UpdatedAt: now, Upstream: Upstream{Facts: map[string]Fact{stateFact: {Value: "closed"}}}}
		card.MakeDormant(now.AddDate(-1, 0, 0), Actor{})
		c.change(card)
		card.TrackActivity(card.Clone(), &BoardEvent{Kind: KindLabeled, Actor: Actor{Kind: c.by}})
		require.Equal(t, c.dormant, card.Snapshot().Dormant, name)
		require.Equal(t, c.dormant, card.Upstream.Facts["repository/retired"].Value != "", "%s: whether version 0.8.0 skips it", name)
	}
}
