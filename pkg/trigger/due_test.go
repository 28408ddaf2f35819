package trigger

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestResolveDue(t *testing.T) {
	t.Parallel()
	at := time.Date(2027, 3, 26, 22, 30, 0, 0, time.UTC) // Berlin changes its clocks on the 28th
	for name, c := range map[string]struct {
		zone, due string
		timerEnd  time.Time
		issue     *tracker.External
		want      string
	}{
		"in UTC":             {due: "3d", want: "2027-03-29"},
		"over a short day":   {zone: "Europe/Berlin", due: "3d", want: "2027-03-29"},
		"after midnight":     {zone: "Asia/Tokyo", due: "3d", want: "2027-03-30"},
		"from a timer's end": {due: "3d", timerEnd: at.AddDate(0, 1, 0), want: "2027-04-29"},
		"none":               {due: "None", want: "none"},
		"on GitHub":          {due: "2027-5-1", issue: &tracker.External{Provider: "github"}, want: "2027-05-01"},
		"on Jira":            {due: "none", issue: &tracker.External{Provider: "jira"}},
	} {
		spec := SubscriptionSpec{On: EventFilter{Zone: c.zone}}
		action := &CardAction{Due: c.due}
		row := &Effect{DueAt: c.timerEnd, Event: Event{BoardEvent: tracker.BoardEvent{At: at}}}
		require.NoError(t, spec.ResolveDue(action, row, &tracker.Card{External: c.issue}), name)
		require.Equal(t, c.want, action.Due, name)
	}
}
