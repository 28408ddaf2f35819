package scenarios_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// rowsOf counts the rows of the members' triggers, or those of the operator's.
func (w *world) rowsOf(members bool) (n int) {
	for _, row := range w.rows() {
		if (row.Members != "") == members {
			n++
		}
	}
	return n
}

func TestW9_MembersGoThroughTheirCardsAtAPace(t *testing.T) {
	t.Parallel()
	const cards, triggers = 300, 4
	for name, c := range map[string]struct {
		edit func(*trigger.Subscription)
		// startsAfter is the time from saving to the first page.
		startsAfter time.Duration
	}{
		"sweeps": {hourly, time.Hour},
		"timers": {afterAnHour, 0},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, func(t *testing.T, w *world) {
				w.limit(10_000)
				w.create(cards, "go")
				stop := w.start()
				enginetest.Pass(time.Minute)
				stop()
				afterCards := func(s *trigger.Subscription) { s.ActiveFromSeq = cards }
				w.save("operator", "go", ofOperator, c.edit, afterCards)
				for i := range triggers {
					w.save(fmt.Sprint("member", i), "go", c.edit, afterCards)
				}
				enginetest.Pass(max(0, c.startsAfter-time.Minute))
				w.start()

				enginetest.Pass(10 * time.Second)
				require.Equal(t, cards, w.rowsOf(false), "the operator's trigger doesn't wait")
				require.Positive(t, w.rowsOf(true))
				require.LessOrEqual(t, w.rowsOf(true), 10*25+175, "25 cards a second, a burst and a page")
				overdue, err := w.store.TenantsOverdue(t.Context(), "", time.Now().Add(-5*time.Second), 100)
				require.NoError(t, err)
				require.Empty(t, overdue, "the wait is no lag")

				enginetest.Pass(2 * time.Minute)
				require.Equal(t, triggers*cards, w.rowsOf(true))
			})
		})
	}
}
