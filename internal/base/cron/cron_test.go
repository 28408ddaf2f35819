package cron_test

import (
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/cron"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

func parse(t *testing.T, text, zone string) *cron.Schedule {
	t.Helper()
	z, err := cron.Zone(zone)
	require.NoError(t, err)
	s, err := cron.Parse(text, z)
	require.NoError(t, err, text)
	return s
}

// nexts returns the next n times, as the clocks of the zone show them.
func nexts(t *testing.T, text, zone, after string, n int) (out []string) {
	t.Helper()
	s := parse(t, text, zone)
	at, err := time.Parse(time.RFC3339, after)
	require.NoError(t, err)
	for range n {
		at = s.Next(at)
		out = append(out, at.Format("2006-01-02 15:04 -07"))
	}
	return out
}

func TestNext(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ what, text, zone, after, want string }{
		{"weekdays", "0 9 * * 1-5", "Europe/Berlin", "2026-11-27T08:00:00Z", "2026-11-30 09:00 +01, 2026-12-01 09:00 +01"},
		{"a moment before", "0 9 * * *", "UTC", "2026-11-30T08:59:59.999Z", "2026-11-30 09:00 +00, 2026-12-01 09:00 +00"},
		{"either day", "0 0 1,15 * mon", "UTC", "2026-11-30T00:00:00Z", "2026-12-01 00:00 +00, 2026-12-07 00:00 +00, 2026-12-14 00:00 +00, 2026-12-15 00:00 +00"},
		{"both, as crontab has it", "0 0 */2 * mon", "UTC", "2026-11-30T00:00:00Z", "2026-12-07 00:00 +00, 2026-12-21 00:00 +00"},
		{"the weekend", "0 0 * * Sat,sun", "UTC", "2026-11-30T00:00:00Z", "2026-12-05 00:00 +00, 2026-12-06 00:00 +00, 2026-12-12 00:00 +00"},
		{"a leap day", "0 0 29 2 *", "UTC", "2026-11-30T00:00:00Z", "2028-02-29 00:00 +00, 2032-02-29 00:00 +00"},
		{"steps", "5-20/10,50 */12 * * *", "UTC", "2026-11-30T00:00:00Z", "2026-11-30 00:05 +00, 2026-11-30 00:15 +00, 2026-11-30 00:50 +00, 2026-11-30 12:05 +00"},

		{"skipped: right after", "30 2 * * *", "Europe/Berlin", "2026-03-28T12:00:00Z", "2026-03-29 03:00 +02, 2026-03-30 02:30 +02"},
		{"skipped: once", "*/15 2,3 * * *", "Europe/Berlin", "2026-03-29T00:00:00Z", "2026-03-29 03:00 +02, 2026-03-29 03:15 +02"},
		{"skipped, of each hour", "30 * * * *", "Europe/Berlin", "2026-03-29T00:00:00Z", "2026-03-29 01:30 +01, 2026-03-29 03:30 +02"},
		{"repeated: once", "30 2 * * *", "Europe/Berlin", "2026-10-24T12:00:00Z", "2026-10-25 02:30 +02, 2026-10-26 02:30 +01"},
		{"repeated, of each hour", "30 * * * *", "Europe/Berlin", "2026-10-25T00:00:00Z", "2026-10-25 02:30 +02, 2026-10-25 02:30 +01, 2026-10-25 03:30 +01"},
		{"repeated, of each second hour", "0 */2 * * *", "Europe/Berlin", "2026-10-24T23:00:00Z", "2026-10-25 02:00 +02, 2026-10-25 02:00 +01, 2026-10-25 04:00 +01"},
		{"asked in the repeated hour", "45 2 * * *", "Europe/Berlin", "2026-10-25T01:10:00Z", "2026-10-26 02:45 +01"},
		{"midnight is skipped", "0 0 * * *", "Africa/Cairo", "2026-04-23T12:00:00Z", "2026-04-24 01:00 +03, 2026-04-25 00:00 +03"},
		{"midnight comes twice", "0 0 * * *", "America/Havana", "2026-10-31T12:00:00Z", "2026-11-01 00:00 -04, 2026-11-02 00:00 -05"},
		{"half an hour", "15 2 * * *", "Australia/Lord_Howe", "2026-10-03T00:00:00Z", "2026-10-04 02:30 +11, 2026-10-05 02:15 +11"},
		{"the end of a leap year", "0 9 * * *", "Europe/Berlin", "2040-12-30T12:00:00Z", "2040-12-31 09:00 +01, 2041-01-01 09:00 +01"},
		{"a day that Samoa skipped", "0 9 * * *", "Pacific/Apia", "2011-12-29T20:00:00Z", "2011-12-31 00:00 +14, 2011-12-31 09:00 +14"},
		{"the same, each hour", "0 * 30 12 *", "Pacific/Apia", "2011-12-29T20:00:00Z", "2012-12-30 00:00 +14"},
	} {
		want := strings.Split(c.want, ", ")
		require.Equal(t, want, nexts(t, c.text, c.zone, c.after, len(want)), "%s: %s", c.what, c.text)
	}
}

func TestParse_Refuses(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"": "five fields", "0 9 * *": "five fields", "0 0 9 * * *": "five fields", "@reboot": "five fields", "@every 5m": "five fields",
		"TZ=": "five fields", "TZ=UTC 0 9 * *": "five fields", "CRON_TZ=UTC 0 9 * * *": "five fields",
		"60 9 * * *": "the minute must be *, 0 to 59", "*/0 * * * *": "the minute", "*/60 * * * *": "the minute", "*-5 * * * *": "the minute", "+5 * * * *": "the minute", "5/ * * * *": "the minute", "-1 * * * *": "the minute",
		"0 24 * * *": "the hour must be *, 0 to 23", "0 9-8 * * *": "the hour", "0 9, * * *": "the hour", "0 ? * * *": "the hour", "0 9-10-11 * * *": "the hour",
		"0 9 0 * *": "the day of the month must be *, 1 to 31", "0 9 L-2 * *": "the day of the month",
		"0 9 * 13 *": "the month must be *, 1 to 12 or jan to dec", "0 9 * mon *": "the month",
		"0 9 * * 8": "the weekday must be *, 0 to 7 or sun to sat", "0 9 * * 1-8": "the weekday", "0 9 * * 1-7/0": "the weekday", "0 9 * * 1-7/9": "the weekday", ", * * * *": "the minute", "0 9 * * mon#6": "the weekday", "0 9 * * 99999999999999999999": "the weekday",
		"0 0 30 2 *": "never occurs", "0 0 31 2,4,6 *": "never occurs",
	} {
		_, err := cron.Parse(text, time.UTC)
		require.ErrorContains(t, err, want, text)
	}
	for _, zone := range []string{"", "Local", "local", "berlin", "Europe/Atlantis", "../UTC", "posix/Europe/Berlin", "CET+1", "+02:00"} {
		_, err := cron.Zone(zone)
		require.ErrorContains(t, err, "such as Europe/Berlin", zone)
	}
}

var zones = []string{
	"UTC", "Europe/Berlin", "Europe/London", "Europe/Dublin", "Africa/Cairo", "Africa/Casablanca", "America/New_York", "America/St_Johns", "America/Havana", "America/Santiago",
	"America/Sao_Paulo", "America/Nuuk", "Atlantic/Azores", "Asia/Beirut", "Asia/Kathmandu", "Asia/Tehran", "Asia/Gaza", "Australia/Lord_Howe", "Antarctica/Troll", "Pacific/Apia",
}

// randomField returns a field as people write it. Most fields are *.
func randomField(r *rand.Rand, least, most int) string {
	value := func() int { return least + r.IntN(most-least+1) }
	switch r.IntN(8) {
	case 0:
		return strconv.Itoa(value())
	case 1:
		return strconv.Itoa(value()) + "," + strconv.Itoa(value())
	case 2:
		a, b := value(), value()
		return strconv.Itoa(min(a, b)) + "-" + strconv.Itoa(max(a, b)) + []string{"", "/2", "/5"}[r.IntN(3)]
	case 3:
		return "*/" + strconv.Itoa(1+r.IntN(most))
	}
	return "*"
}

// T10, schedules: whatever the schedule, the time and the zone, the next time is later, nothing
// is due in between, and what is due each day is due within 49 hours.
func TestT10_NextIsLaterWhateverTheZone(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	checks, r := random.Longer(20_000), rand.New(rand.NewPCG(random.Seed(t), 0))
	checked := 0
	defer func() { t.Logf("%d schedules", checked) }()
	first, last := time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC), time.Date(2035, 12, 31, 0, 0, 0, 0, time.UTC)
	for checked < checks {
		zone, err := cron.Zone(zones[r.IntN(len(zones))])
		require.NoError(t, err)
		daily := r.IntN(2) == 0
		text := randomField(r, 0, 59) + " " + randomField(r, 0, 23) + " * * *"
		if !daily {
			text = strings.TrimSuffix(text, "* * *") + randomField(r, 1, 31) + " " + randomField(r, 1, 12) + " " + randomField(r, 0, 6)
		}
		s, err := cron.Parse(text, zone)
		if err != nil {
			require.ErrorContains(t, err, "never occurs", text)
			continue
		}
		for range 50 {
			checked++
			at := first.Add(time.Duration(r.Int64N(int64(last.Sub(first)))))
			if r.IntN(2) == 0 { // close to where the clocks are changed
				if _, ends := at.In(zone).ZoneBounds(); !ends.IsZero() {
					at = ends.Add(time.Duration(r.Int64N(int64(8*time.Hour))) - 4*time.Hour)
				}
			}
			next := s.Next(at)
			require.True(t, next.After(at), "%s in %s after %s: %s", text, zone, at, next)
			require.Zero(t, next.Second()+next.Nanosecond(), "%s in %s after %s: %s", text, zone, at, next)
			if daily {
				require.LessOrEqual(t, next.Sub(at), 49*time.Hour, "%s in %s after %s: %s", text, zone, at, next)
			}
			between := at.Add(time.Duration(r.Int64N(int64(next.Sub(at)))))
			require.True(t, next.Equal(s.Next(between)), "%s in %s after %s: %s, but after %s: %s", text, zone, at, next, between, s.Next(between))
			far := next.Add(time.Duration(r.Int64N(int64(400 * 24 * time.Hour))))
			latest := s.Last(next, far)
			require.False(t, latest.After(far) || latest.Before(next), "%s in %s, the last from %s to %s: %s", text, zone, next, far, latest)
			require.True(t, s.Next(latest).After(far), "%s in %s, the last from %s to %s: %s", text, zone, next, far, latest)
		}
	}
}

func BenchmarkNext(b *testing.B) {
	for _, text := range []string{"* * * * *", "0 9 * * 1-5", "0 0 29 2 *"} {
		b.Run(text, func(b *testing.B) {
			zone, _ := cron.Zone("Europe/Berlin")
			s, err := cron.Parse(text, zone)
			require.NoError(b, err)
			at := time.Date(2026, 11, 30, 0, 0, 0, 0, time.UTC)
			for b.Loop() {
				s.Next(at)
			}
		})
	}
}
