package scenarios_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestA3_AMoveDuringAWaitCountsUnlessTheTimerRestarts(t *testing.T) {
	for name, c := range map[string]struct {
		timer, edit func(*trigger.Subscription)
		wins        bool
	}{
		"unedited":  {timer: forDays(2), wins: true},
		"shortened": {timer: forDays(2), edit: forDays(1), wins: true},
		"extended":  {timer: forDays(2), edit: forDays(4)},
		"idle":      {timer: func(s *trigger.Subscription) { s.Idle = "2d" }},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWaitWorld(t)
				w.save(func(s *trigger.Subscription) {
					s.On.To = ""
					s.When = `card.title == "c"`
					s.WaitForBlockers = true
					c.timer(s)
				})
				w.after(0)
				w.create("blocker", "b2", "open")
				w.create("c", "b1", "ready", "blocker")
				w.after(0)
				w.after(2*waitDay + time.Hour)
				w.are("c blocked")
				w.after(time.Hour)
				w.move("c", "later")
				w.after(time.Hour)
				if c.edit != nil {
					w.save(c.edit)
					w.after(time.Hour)
				}
				w.after(3 * waitDay)
				w.move("blocker", "done")
				w.after(0)
				row := w.Rows(t, enginetest.Tenant)[0]
				require.Equal(t, trigger.StatePending, row.State)

				card, err := w.Board.CardGet(t.Context(), enginetest.Tenant, "c")
				require.NoError(t, err)
				require.Equal(t, c.wins, card.Moves[len(card.Moves)-1].At.After(row.Since().At))
			})
		})
	}
}
