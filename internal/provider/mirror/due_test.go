package mirror

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestAnEarlierReleasesCardLearnsItsDueDateWithoutAnEvent(t *testing.T) {
	t.Parallel()
	var card *tracker.Card
	at := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	report := func(due *string) *tracker.BoardEvent {
		at = at.Add(time.Hour)
		next, event, err := Merge(Mapping{}, &Change{Issue: provider.Issue{Title: "Title", Due: due, UpdatedAt: at}})(card, at)
		require.NoError(t, err)
		card = next
		return event
	}
	report(nil)
	require.Nil(t, report(new("2027-03-31")))
	require.Nil(t, report(nil), "the snapshot does not say")
	require.Equal(t, "2027-03-31", card.Due)
	for _, date := range []string{"", "2027-04-01"} {
		require.Equal(t, tracker.KindEdited, report(&date).Kind)
		require.Equal(t, date, card.Due)
	}
}
