package instant

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestParse(t *testing.T) {
	t.Parallel()
	now := time.Date(2027, time.January, 1, 8, 0, 0, 0, time.FixedZone("CET", 3600))
	for want, texts := range map[string][]string{
		"2026-12-31T09:00:00Z": {
			"2026-12-31T09:00:00Z", "2026-12-31T09:00Z", "2026-12-31T10:00:00+01:00", "2026-12-31 09:00", "2026-12-31 09:00 UTC", "2026-12-31 10:00 +01:00",
			"Thu 2026-12-31 09:00 UTC", "Thu 2026-12-31 01:00 -08:00", "2026-12-31 10:00:00 CET", "10:00 CET on Thu 31 Dec", "06:00 -03 on Thu 31 Dec",
			"09:00 UTC on December 31", "31 Dec 09:00", "Thu 09:00", "09:00", "09:00:00 UTC", "Thursday, 31 December 09:00", "31/12/2026, 09:00:00",
		},
		"2026-12-31T09:00:00.123Z": {"2026-12-31T09:00:00.123Z"},
		"2027-01-01T06:30:00Z":     {"06:30", "Fri 07:30 CET"},
		"2026-09-02T00:00:00Z":     {"2026-09-02", "2 Sep", "2 Sept", "2 Sept 2026", "2 September 2026"},
	} {
		for _, text := range texts {
			first, _, ok := Parse(text, now)
			assert.True(t, ok, text)
			assert.Equal(t, want, first.UTC().Format(time.RFC3339Nano), text)
		}
	}
	for _, text := range []string{"", ",", "2h", "soon", "25:00", "09:00 PST", "9:00 PM", "2026-02-30", "01/02/2026", "09:00 10:00"} {
		_, _, ok := Parse(text, now)
		assert.False(t, ok, text)
	}
}
