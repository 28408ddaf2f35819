package manycards

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// sweepRefused starts a sweep of 30 issues, whose writes all get a status.
func sweepRefused(t *testing.T, status int) *world {
	t.Helper()
	s, _ := gitea(t, 30)
	w := newWorld(t, boardmem.New(), s)
	s.fail.Store(new(func(r *http.Request) int {
		if r.Method != http.MethodGet {
			return status
		}
		return 0
	}))
	w.sweep()
	time.Sleep(time.Minute)
	return w
}

func (w *world) reportsRefusals() bool {
	return slices.ContainsFunc(w.status().Troubles, func(t ops.Trouble) bool {
		return t.Kind == ops.TroubleHook && strings.Contains(t.Cause, "bulk actions wait") && strings.Contains(t.Cause, "403")
	})
}

func TestW31_ATrackerThatRefusesEverythingIsAnOutage(t *testing.T) {
	virtual(t, func(t *testing.T) {
		w := sweepRefused(t, http.StatusForbidden)
		applied := w.applied()
		require.GreaterOrEqual(t, applied, 10)
		require.Less(t, applied, 20, "nine refusals leave room for ten more")
		require.True(t, w.reportsRefusals())
		waiting := w.rows(trigger.JobDo, trigger.StatePending)[0]
		require.Regexp(t, "the tracker rejects the writes.*403", items[ops.Explanation](w, "cards/"+waiting.CardID+"/explain")[0].Sentence)
		time.Sleep(5 * time.Minute)
		require.Equal(t, applied+1, w.applied())

		w.fail.Store(nil)
		w.await("the other cards", 5*time.Minute, func() bool { return w.applied() == 30 })
		require.False(t, w.reportsRefusals())
	})
}

func TestW31_LockedIssuesAreNoOutage(t *testing.T) {
	virtual(t, func(t *testing.T) { require.Equal(t, 30, sweepRefused(t, http.StatusLocked).applied()) })
}
