package githubsync

import (
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
)

// A label is renamed, here to another case. That does not cancel launches that wait.
func TestW7_ARenamedLabelCancelsNoLaunch(t *testing.T) {
	start := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	mona := User{ID: 1, Login: "mona", Type: "User"}
	deliver := func(action string, at time.Time, title, label string) *IssueDelivery {
		return &IssueDelivery{
			Action: action, Sender: mona, Repository: &Repository{ID: 1, FullName: "o/r", HTMLURL: "https://github.com/o/r"},
			Issue: &Issue{Number: 7, Title: title, State: stateOpen, User: mona, CreatedAt: start, UpdatedAt: at, Labels: []Label{{ID: 7, Name: label}}},
		}
	}
	card, _, err := Merge(Mapping{}, uuid.NewString(), deliver(actionOpened, start, "t", "Ship-It"))(nil, start)
	require.NoError(t, err)
	card.Rev = 1
	card.TrackLabels(start)

	at := start.Add(time.Hour)
	card, _, err = Merge(Mapping{}, uuid.NewString(), deliver(actionEdited, at, "new title", "ship-it"))(card, at)
	require.NoError(t, err)
	card.Rev = 2
	card.TrackLabels(at)
	require.False(t, card.Labeling("ship-it", 1).TakenOff, "the label was on the card all the time")
}
