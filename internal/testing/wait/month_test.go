package wait

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestOneMonthWaitsOnlyAtAMonthsEnd(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		newYear := time.Date(2001, time.January, 1, 0, 0, 0, 0, time.UTC)
		for _, c := range []struct{ left, waits time.Duration }{{time.Hour, 0}, {time.Minute, time.Minute}, {0, 0}} {
			time.Sleep(time.Until(newYear.Add(-c.left)))
			began := time.Now()
			OneMonth(t)
			assert.Equal(t, c.waits, time.Since(began), "%s before the end", c.left)
		}
	})
}
