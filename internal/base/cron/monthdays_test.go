package cron

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestMonthDays(t *testing.T) {
	t.Parallel()
	berlin, err := Zone("Europe/Berlin")
	require.NoError(t, err)
	for days, want := range map[string]string{
		"* * mon#1":       "2028-01-03 2028-02-07 2028-03-06 2028-04-03",
		"* * Monday#1":    "2028-01-03 2028-02-07",
		"* * 1#1,MON#3":   "2028-01-03 2028-01-17 2028-02-07",
		"* * mon#1,fri":   "2028-01-03 2028-01-07 2028-01-14",
		"* * 7#5":         "2028-01-30 2028-04-30",
		"* * sunL":        "2028-01-30 2028-02-27 2028-03-26",
		"* * 5L":          "2028-01-28 2028-02-25 2028-03-31",
		"* jan,jul fri#l": "2028-01-28 2028-07-28",
		"* feb mon#5":     "2044-02-29 2072-02-29 2112-02-29",
		"L * *":           "2028-01-31 2028-02-29 2028-03-31 2028-04-30",
		"15,l feb *":      "2028-02-15 2028-02-29 2029-02-15 2029-02-28",
		"L * mon#1":       "2028-01-03 2028-01-31",
	} {
		s, err := Parse("0 9 "+days, berlin)
		require.NoError(t, err, days)
		at := time.Date(2028, 1, 1, 0, 0, 0, 0, berlin)
		for date := range strings.FieldsSeq(want) {
			at = s.Next(at)
			require.Equal(t, date+" 09:00", at.Format("2006-01-02 15:04"), days)
		}
	}
	for _, days := range []string{"* * mon#0", "* * #1", "* * 8#1", "* * mon-fri#1", "* * L", "* * mon#1,", "* L *", "1-L * *", "LW * *", "mon#1 * *"} {
		_, err := Parse("0 9 "+days, berlin)
		require.Error(t, err, days)
	}
}

func TestDaysWarning(t *testing.T) {
	t.Parallel()
	require.Contains(t, DaysWarning("0 9 1-7 * mon"), "either")
	require.Contains(t, DaysWarning("0 9 */2 * mon"), "match both")
	for _, text := range []string{"", "@weekly", "0 9 * * mon#1", "0 9 L * *"} {
		require.Empty(t, DaysWarning(text))
	}
}
