package duedate

import (
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/stretchr/testify/require"
)

func TestResolve(t *testing.T) {
	t.Parallel()
	from := time.Date(2027, 12, 30, 20, 0, 0, 0, time.UTC)
	for text, want := range map[string]string{
		"2027-03-31": "2027-03-31", " 2028-2-29 ": "2028-02-29", "None": "", "": "", "today": "2027-12-30", "0d": "2027-12-30", "Tomorrow": "2027-12-31",
		"3d": "2028-01-02", "+3d": "2028-01-02", "in 3 days": "2028-01-02", "2w": "2028-01-13", "3h": "2027-12-30", "4h": "2027-12-31",
	} {
		got, err := Resolve(text, from)
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
	for _, text := range []string{"2027-02-29", "0027-03-31", "03/04/2027", "2027-03-31T10:00:00Z", "-24h", "3", "1m", "1M", "soon", "999999d"} {
		_, err := Resolve(text, from)
		require.Error(t, err, text)
	}
}

func TestDaysAreThoseOfTheCalendar(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"Europe/Berlin", "America/Santiago", "Australia/Lord_Howe", "Pacific/Kiritimati"} {
		zone, err := time.LoadLocation(name)
		require.NoError(t, err)
		for at := time.Date(2027, 1, 1, 0, 45, 0, 0, zone); at.Year() == 2027; at = at.Add(time.Hour) {
			got, err := Resolve("3d", at)
			require.NoError(t, err)
			require.Equal(t, time.Date(at.Year(), at.Month(), at.Day()+3, 0, 0, 0, 0, time.UTC).Format(time.DateOnly), got, at)
		}
	}
}

func TestATrackersTimestampKeepsItsDate(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"2027-03-31T23:59:59-08:00": "2027-03-31", "2027-03-31 00:00:00.0": "2027-03-31", "0001-01-01T00:00:00Z": "", "x": "",
	} {
		require.Equal(t, want, OfTracker(text))
	}
}
