package match_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

func TestAnEmptyDueDateSatisfiesNoOrdering(t *testing.T) {
	t.Parallel()
	for _, when := range []string{
		`card.due < "2027-04-01"`, `card.due <= "2027-04-01"`, `"2027-04-01" > card.due`, `"2027-04-01" >= (card.due)`,
		`card.due >= ""`, `event.before.due < "2027-04-01"`, `card.due <= event.before.due`,
		`["2027-04-01"].exists(day, card.due < day)`,
	} {
		m, err := match.New(onEdit(when))
		require.NoError(t, err, when)
		for due, want := range map[string]bool{"": false, "2027-03-31": true} {
			card := &tracker.Snapshot{Due: due}
			fires, err := m.Match(event(tracker.KindEdited, card, card))
			require.NoError(t, err, when)
			require.Equal(t, want, fires, "%s for %q", when, due)
		}
	}
}

func TestATimeWithoutAZoneIsInTheTriggers(t *testing.T) {
	t.Parallel()
	card := &tracker.Snapshot{Due: "2027-03-31"}
	e := event(tracker.KindEdited, card, card)
	e.At = time.Date(2027, 4, 1, 2, 0, 0, 0, time.UTC)
	for source, want := range map[string]string{
		`date(event.at, "%F %R")`:                                          "2027-03-31 23:30",
		`date(event.at + duration("24h"), "%F")`:                           "2027-04-01",
		`date(timestamp("2027-04-01T00:00:00Z"), "%F")`:                    "2027-03-31",
		`date(event.at, "%F", "UTC")`:                                      "2027-04-01",
		`event.at.getDayOfWeek()`:                                          "3",
		`(event.at - duration("1h")).getHours()`:                           "22",
		`event.at.getMinutes()`:                                            "30",
		`event.at.getHours("UTC")`:                                         "2",
		`(event.at - timestamp("2027-03-31T00:00:00Z")).getHours()`:        "26",
		`(duration("2h") + duration("1h")).getHours()`:                     "3",
		`date(timestamp(card.due + "T00:00:00Z") + duration("48h"), "%F")`: "2027-04-02",
	} {
		for _, byMember := range []bool{false, true} {
			s := onEdit("has(card.due) && string(" + source + `) == "` + want + `"`)
			s.On.Zone = "America/St_Johns"
			s.ByMember = byMember
			s.Args = map[string]string{"text": "${" + source + "}"}
			m, err := match.New(s)
			require.NoError(t, err, source)
			args, err := m.Args(e)
			require.NoError(t, err, source)
			require.Equal(t, want, args["text"], source)
			fires, err := m.Match(e)
			require.NoError(t, err, source)
			require.True(t, fires, source)
		}
	}
}
