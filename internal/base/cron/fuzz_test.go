package cron_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/cron"
)

// Whatever the text, the zone and the time: the next time is later, and it is also the next one after
// any time before it.
func FuzzNext(f *testing.F) {
	for i, text := range []string{"0 9 * * 1-5", "*/15 2,3 * * *", "0 0 29 2 *", "0 0 1,15 * mon", "5-20/10,50 */12 * jan-mar sun", "59 23 31 12 *", "@daily", "0 0 30 2 *"} {
		f.Add(text, zones[i%len(zones)], int64(1_774_742_400+i*10_000_000))
	}
	f.Fuzz(func(t *testing.T, text, zoneName string, unix int64) {
		zone, err := cron.Zone(zoneName)
		if err != nil {
			return
		}
		s, err := cron.Parse(text, zone)
		if err != nil {
			return
		}
		at := time.Unix(unix%(200*365*86400), 0) // within 200 years of 1970
		next := s.Next(at)
		if next.IsZero() {
			t.Fatalf("%q in %s is never due after %s", text, zoneName, at)
		}
		require.True(t, next.After(at))
		require.True(t, next.Equal(s.Next(next.Add(-1))), "%q in %s: %s, but right before that %s", text, zoneName, next, s.Next(next.Add(-1)))
		require.True(t, next.Equal(s.Last(next, next.Add(time.Second))))
	})
}
