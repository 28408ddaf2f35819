package words

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestInput_ScheduleWords(t *testing.T) {
	t.Parallel()
	for schedule, want := range map[string]string{
		"*/45 * * * *": "Every hour at minutes 0, 45 UTC",
		"5 */9 * * *":  "Every day at 00:05, 09:05 and 18:05 UTC",
		"*/20 * * * *": "Every 20 minutes",
		"0 9 * * 7":    "Every Sunday at 09:00 UTC",
	} {
		require.Equal(t, want, scheduleWords(schedule, "").String())
	}
}
