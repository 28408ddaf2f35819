package tracker

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTrackActivity(t *testing.T) {
	t.Parallel()
	day := func(n int) time.Time { return time.Date(2027, 1, n, 0, 0, 0, 0, time.UTC) }
	person := Actor{Kind: ActorHuman, ID: "mona"}
	bot := Actor{Kind: ActorBot, ID: "ci"}
	known := &Card{Rev: 1, ActiveRev: 1, ActiveAt: day(1), UpdatedAt: day(5)}
	minorAt := func(at time.Time) *BoardEvent {
		return &BoardEvent{Kind: KindPlanningChanged, Actor: person, Notice: &Notice{Result: MinorActivity}, OccurredAt: at}
	}
	for name, c := range map[string]struct {
		was   *Card
		event *BoardEvent
		want  int
	}{
		"a person's change":         {known, &BoardEvent{Kind: KindLabeled, Actor: person}, 9},
		"a run's comment":           {known, &BoardEvent{Kind: KindCommented, Actor: bot, ByRun: "row"}, 9},
		"a bot's review":            {known, &BoardEvent{Kind: KindReviewed, Actor: bot, Notice: &Notice{Review: "7"}}, 9},
		"a failed check":            {known, &BoardEvent{Kind: KindChecksFailed, Notice: &Notice{}}, 1},
		"an echo, which is no news": {known, nil, 1},
		"an imported comment":       {known, &BoardEvent{NewComment: &Comment{Actor: person, At: day(4)}}, 4},
		"a comment from the future": {known, &BoardEvent{NewComment: &Comment{Actor: person, At: day(20)}}, 9},
		"old minor activity":        {known, minorAt(day(4).Add(-time.Second)), 4},
		"undated minor activity":    {known, minorAt(time.Time{}), 9},
		"an import":                 {nil, &BoardEvent{Kind: KindImported}, 3},
		"after an earlier version":  {&Card{Rev: 2, ActiveRev: 1, ActiveAt: day(1), UpdatedAt: day(5)}, nil, 5},
	} {
		card := &Card{Rev: 3, UpdatedAt: day(9), Upstream: Upstream{Floor: day(3)}}
		card.TrackActivity(c.was, c.event)
		require.Equal(t, day(c.want), card.LastActive(), name)
	}
}

func TestLastActedOn(t *testing.T) {
	t.Parallel()
	day := func(n int) time.Time { return time.Date(2027, 1, n, 0, 0, 0, 0, time.UTC) }
	byBot := &BoardEvent{Kind: KindLabeled, Actor: Actor{Kind: ActorBot}}
	for name, c := range map[string]struct {
		was   *Card
		event *BoardEvent
		want  time.Time
	}{
		"a creation":                    {nil, byBot, time.Time{}},
		"an action":                     {&Card{Rev: 2, ActedRev: 2}, &BoardEvent{Kind: KindLabeled, Action: &ActionRef{}}, day(9)},
		"another change":                {&Card{Rev: 2, ActedRev: 2, ActedAt: day(1), UpdatedAt: day(5)}, byBot, day(1)},
		"an earlier version's change":   {&Card{Rev: 2, UpdatedAt: day(5)}, byBot, day(5)},
		"an earlier version's creation": {&Card{Rev: 1, UpdatedAt: day(5)}, byBot, time.Time{}},
	} {
		card := &Card{Rev: 3, UpdatedAt: day(9)}
		card.TrackActivity(c.was, c.event)
		require.Equal(t, c.want, card.LastActedOn(), name)
	}
}
