package web

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAMessageSaysOnBeforeADay(t *testing.T) {
	t.Parallel()
	for ahead, want := range map[time.Duration]string{time.Minute: "due at <time", 200 * time.Hour: "due on <time", -200 * time.Hour: "due on <time"} {
		require.Contains(t, string(timed("due at "+time.Now().Add(ahead).Format(time.RFC3339)).html()), want)
	}
}
