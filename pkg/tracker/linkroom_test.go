package tracker

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestW15_OutsidersPullRequestsMakeRoomForOtherLinks(t *testing.T) {
	t.Parallel()
	card := &Card{}
	open := func(n int, trust Trust) *BoardEvent {
		pull := pullNumber(n, PullOpen)
		pull.Author = Account{Login: "someone", Presumed: trust}
		return card.TrackPull(pull, true)
	}
	require.NotNil(t, open(1, Trusted))
	for n := range linksMax {
		open(100+n, Outsider)
	}
	require.Nil(t, open(200, Outsider))
	require.NotNil(t, open(2, Trusted))
	require.NotNil(t, card.ReportLink("https://ci.example/3"))
	_, err := Edit{Links: new(append(card.LinkValues(), "slack:C1/4"))}.Apply(card)
	require.NoError(t, err)
	require.Len(t, card.Links, linksMax)
	require.Subset(t, card.LinkValues(), []string{pullNumber(1, "").URL, pullNumber(2, "").URL, "https://ci.example/3", "slack:C1/4"})
}
