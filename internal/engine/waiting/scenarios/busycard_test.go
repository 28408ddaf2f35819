package scenarios_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// buriedTimer gives the card "a" its second timer, which a comment has postponed, and many newer rows.
// It returns the timer's id.
func (w *waitWorld) buriedTimer(t *testing.T) string {
	t.Helper()
	w.idleCard()
	w.after(3 * waitDay)
	w.work()
	w.do("a", remark())
	w.after(waitDay)
	w.do("a", remark())
	w.are("a launched", "a not_due")
	timer := w.Rows(t, enginetest.Tenant)[1]
	enginetest.Bury(t, w.Store, &timer)
	return timer.ID
}

func TestATimerOutlastsNewerRows(t *testing.T) {
	t.Parallel()
	playAll(t, map[string]func(*testing.T, *waitWorld){
		"explain finds it": func(t *testing.T, w *waitWorld) {
			timer := w.buriedTimer(t)
			all, _, err := ops.NewExplainer(w.Store).ExplainAll(t.Context(), enginetest.Tenant, "a", "")
			require.NoError(t, err)
			for _, got := range []*ops.Explanation{w.explain("a"), &all[0]} {
				require.Equal(t, ops.AnswerNotDue, got.Answer, got.Sentence)
				require.Equal(t, timer, got.Row.ID)
			}
		},
		"a preview promises no second timer": func(t *testing.T, w *waitWorld) {
			w.buriedTimer(t)
			require.Empty(t, w.preview("a", remark()))
		},
	})
}
