package provider_test

import (
	"encoding/json"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
)

const cursorOverlap = 10 * time.Second

// pollTimes reads a list of one page.
func pollTimes(c provider.Cursor, times ...time.Time) provider.Cursor {
	c.Begin(time.Now())
	c.Note(nil, times)
	return c.Next(provider.Query{}, cursorOverlap)
}

func TestACursorPassesTheNewestItemOnlyAfterTheOverlap(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		newest := time.Now().Add(-time.Hour) // on a slow tracker, this may be now
		c := pollTimes(provider.FirstCursor(provider.Query{Since: time.Now()}, cursorOverlap), newest)
		require.WithinDuration(t, newest.Add(-cursorOverlap), c.Since, 0)
		time.Sleep(4 * time.Second)
		c = pollTimes(c, newest)
		require.WithinDuration(t, newest.Add(-6*time.Second), c.Since, 0)
		time.Sleep(time.Hour)
		require.WithinDuration(t, newest.Add(time.Second), pollTimes(c, newest).Since, 0)
	})
}

func TestACursorStaysBeforeAChangeBetweenItsPages(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		c := pollTimes(provider.FirstCursor(provider.Query{Since: began}, cursorOverlap))
		c.Begin(began)
		c.Note(nil, []time.Time{began})
		time.Sleep(time.Minute)
		c.Begin(time.Now())
		c.Note(nil, []time.Time{time.Now()})
		require.WithinDuration(t, began.Add(-cursorOverlap), c.Next(provider.Query{}, cursorOverlap).Since, 0)
	})
}

func TestAListThatAReleaseBeganMovesNoCursor(t *testing.T) {
	t.Parallel()
	var c provider.Cursor
	require.NoError(t, json.Unmarshal([]byte(`{"since":"2020-01-01T12:00:00Z","began":"2020-01-01T13:00:00Z","pages":1}`), &c))
	require.Equal(t, provider.Cursor{Since: c.Since}, pollTimes(c, c.Began))
}

func TestItemsOverruleTheDateHeader(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ date, tracker, lag time.Duration }{
		"a slow proxy":                           {date: -time.Hour},
		"a fast proxy":                           {date: time.Hour},
		"a slow tracker":                         {date: -time.Hour, tracker: -time.Hour, lag: time.Hour},
		"a slow tracker behind a punctual proxy": {tracker: -time.Hour, lag: time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				var clock provider.Clock
				now := time.Now()
				clock.NoteDate(now.Add(c.date))
				clock.NoteChange(provider.Sighting{At: now.Add(c.tracker), PolledAt: now.Add(-15 * time.Second)})
				require.Equal(t, c.lag, max(0, now.Sub(clock.TrackerNow())))
			})
		})
	}
}
