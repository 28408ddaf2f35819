package tracker

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func openedAt(at time.Time) *PullRequest {
	pr := withFeedback(PullOpen, PullFeedback{OpenedAt: at})
	pr.UpdatedAt = at
	return pr
}

// link tracks a pull request as the engine does. It returns the events that a trigger on the kind sees, and
// those that a trigger on the number of open pull requests sees.
func link(card *Card, pr *PullRequest, author Trust, wanted bool) (linked, counted []*BoardEvent) {
	before := card.Snapshot()
	see := func(e *BoardEvent) {
		if e == nil {
			return
		}
		e.Before = before
		e.After = card.Snapshot()
		before = e.After
		if e.Kind == KindPullLinked {
			linked = append(linked, e)
		}
		if e.ChangesOpenPulls() {
			counted = append(counted, e)
		}
	}
	report := *pr
	report.Old = pr.Predates(connected)
	see(card.TrackPull(&report, true))
	report.Author.Presumed = author
	event, _ := card.TrackLink(&report, func() bool { return wanted })
	see(event)
	return linked, counted
}

func TestAPullRequestIsLinkedOnce(t *testing.T) {
	t.Parallel()
	card, pr := &Card{}, openedAt(connected)
	in := func(state PullState) []*BoardEvent {
		pr.State = state
		linked, _ := link(card, pr, Trusted, true)
		return linked
	}
	require.Empty(t, in(PullClosed))
	require.Len(t, in(PullOpen), 1)
	require.Empty(t, in(PullOpen))
	require.Empty(t, in(PullClosed))
	require.Empty(t, in(PullOpen))
	card.TrackPull(pr, false)
	require.Empty(t, in(PullOpen), "it was unlinked in between")
}

func TestALinkFromBeforeItsTriggerIsNoNews(t *testing.T) {
	t.Parallel()
	card := &Card{}
	for _, wanted := range []bool{false, true} {
		linked, _ := link(card, openedAt(connected), Trusted, wanted)
		require.Empty(t, linked)
	}
}

func TestAnImportedLinkFiresNothing(t *testing.T) {
	t.Parallel()
	for _, presumed := range []Trust{Trusted, Outsider} {
		card, pr := &Card{}, openedAt(connected.Add(-time.Hour))
		pr.Author = Account{Login: "mona", Presumed: presumed}
		for range 2 {
			linked, counted := link(card, pr, Trusted, true)
			require.Empty(t, linked)
			require.Empty(t, counted)
			pr.UpdatedAt = connected.Add(time.Hour)
		}
		require.Equal(t, 1, card.OpenPulls())
		linked, _ := link(&Card{}, pr, Trusted, true)
		require.Len(t, linked, 1, "an edit has linked it to another card")
	}
}

func TestW15_ALookUpCorrectsTheNumberOfPullRequests(t *testing.T) {
	t.Parallel()
	pr := openedAt(connected)
	pr.Author = Account{Login: "private-member", Presumed: Outsider}
	_, counted := link(&Card{}, pr, Trusted, false)
	require.Len(t, counted, 1)
	require.Zero(t, counted[0].Account)

	pr.Author = Account{Login: "reader", Presumed: Trusted}
	_, counted = link(&Card{}, pr, Outsider, false)
	require.Len(t, counted, 2)
	for _, e := range counted {
		require.Equal(t, "reader", e.Account.Login)
	}
}
