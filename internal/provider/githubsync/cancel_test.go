package githubsync

import (
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
)

// An effect has used a label, so the card no longer has it, but the issue on GitHub
// still does. Removing the label there cancels the launch, if that still waits.
func TestW7_UnlabeledCancelsALaunchThatHasUsedTheLabel(t *testing.T) {
	t.Parallel()
	start := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	mona, label := User{ID: 1, Login: "mona", Type: "User"}, Label{ID: 7, Name: "ship-it"}
	deliver := func(action string, at time.Time, labels ...Label) *IssueDelivery {
		return &IssueDelivery{
			Action: action, Label: &label, Sender: mona, Repository: &Repository{ID: 1, FullName: "o/r", HTMLURL: "https://github.com/o/r"},
			Issue: &Issue{Number: 7, Title: "t", State: stateOpen, User: mona, CreatedAt: start, UpdatedAt: at, Labels: labels},
		}
	}
	card, _, err := Merge(Mapping{}, uuid.NewString(), deliver(actionOpened, start, label))(nil, start)
	require.NoError(t, err)
	card.Rev = 1
	card.TrackLabels(start)
	require.True(t, card.UseLabel("ship-it", 1, "e1"))
	card.RemoveLabels([]string{"ship-it"})

	at := start.Add(90 * time.Second)
	card, _, err = Merge(Mapping{}, uuid.NewString(), deliver(actionUnlabeled, at))(card, at)
	require.NoError(t, err)
	require.True(t, card.Labeling("ship-it", 1).TakenOff)
}
