package providertest

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// shiftDate is a proxy that replaces the Date header with the time of a clock that is ahead.
func shiftDate(next http.RoundTripper, ahead time.Duration) http.RoundTripper {
	return roundTripper(func(r *http.Request) (*http.Response, error) {
		response, err := next.RoundTrip(r)
		if err == nil {
			response.Header.Set("Date", time.Now().Add(ahead).UTC().Format(http.TimeFormat))
		}
		return response, err
	})
}

// skew says how far the Date header and the tracker's own clock are ahead of the database's.
type skew struct{ date, tracker time.Duration }

var skews = []skew{
	{date: 20 * time.Second},
	{date: -20 * time.Second},
	{date: time.Hour},
	{date: -time.Hour},
	{tracker: -20 * time.Second},
	{tracker: -time.Hour},
	{tracker: time.Hour},
	{date: -time.Hour, tracker: -time.Hour},
	{date: time.Hour, tracker: time.Hour},
}

func onEachSkew(t *testing.T, test func(*testing.T, *virtualWorld, skew)) {
	t.Helper()
	for _, s := range skews {
		t.Run(fmt.Sprintf("Date %v, tracker %v", s.date, s.tracker), func(t *testing.T) {
			t.Parallel()
			onEachTracker(t, byPolls, func(t *testing.T, w *virtualWorld) {
				w.shiftClock(s.tracker)
				w.transport = shiftDate(w.transport, s.date)
				test(t, w, s)
			})
		})
	}
}

// pollsAfterChange is enough for GitHub's full poll of a quiet repository, and for the poll after it.
const pollsAfterChange = 100 * time.Second

func TestPollsMissNothingDespiteTheClocks(t *testing.T) {
	t.Parallel()
	onEachSkew(t, func(t *testing.T, w *virtualWorld, s skew) {
		old := w.open("old")
		if s.tracker <= 0 { // a clock that is ahead dates it after the connection
			old.comment("/fix before the connection")
		}
		time.Sleep(4 * time.Minute)
		w.connect()
		require.Empty(t, w.fired())

		old.comment("/fix one")
		old.comment("/fix another in that second")
		w.open("new").label("agent")
		time.Sleep(soon)
		want := map[string]int{"old: commented": 2, "new: labeled": 1}
		require.Equal(t, want, w.fired())

		time.Sleep(4 * time.Minute)
		old.label("agent")
		time.Sleep(pollsAfterChange)
		want["old: labeled"] = 1
		require.Equal(t, want, w.fired())

		w.replica.Stop()
		old.comment("/fix during a restart")
		time.Sleep(2 * time.Minute)
		w.runReplica()
		time.Sleep(pollsAfterChange)
		want["old: commented"]++
		require.Equal(t, want, w.fired())
	})
}

func TestTheFirstIssueFiresDespiteTheClocks(t *testing.T) {
	t.Parallel()
	onEachSkew(t, func(t *testing.T, w *virtualWorld, _ skew) {
		w.connect()
		issue := w.open("first")
		issue.label("agent")
		issue.comment("/fix it")
		time.Sleep(pollsAfterChange)
		require.Equal(t, map[string]int{"first: labeled": 1, "first: commented": 1}, w.fired())
	})
}

func TestAnIssueFromTheFutureHidesNoOther(t *testing.T) {
	t.Parallel()
	onEachTracker(t, byPolls, func(t *testing.T, w *virtualWorld) {
		w.transport = shiftDate(w.transport, time.Hour)
		issue := w.openOld("one")
		w.connect()
		w.shiftClock(30 * time.Minute)
		w.open("future")
		w.shiftClock(0)
		time.Sleep(2 * time.Minute)
		issue.comment("/fix it")
		time.Sleep(soon)
		require.Equal(t, map[string]int{"one: commented": 1}, w.fired())
	})
}

func TestAReleasesCursorThatIsAheadMovesBack(t *testing.T) {
	t.Parallel()
	onEachTracker(t, byPolls, func(t *testing.T, w *virtualWorld) {
		issue := w.openOld("one")
		w.connect()
		issue.comment("/fix before the upgrade")
		time.Sleep(soon)
		w.replica.Stop()
		state := w.state(trigger.HookFollowID(hookID))
		for i := range state.Follow.Cursors { // GitHub has none, and its position never followed a Date header ahead
			state.Follow.Cursors[i].Cursor = fmt.Sprintf(`{"since":%q}`, time.Now().Add(time.Hour).Format(time.RFC3339))
		}
		state.Revision++
		require.NoError(t, w.Mem.HookStates().Save(t.Context(), state))
		w.open("two").label("agent")
		time.Sleep(time.Minute)
		issue.comment("/fix during the upgrade")

		w.runReplica()
		time.Sleep(soon)
		require.Equal(t, map[string]int{"one: commented": 2, "two: labeled": 1}, w.fired())
	})
}

func TestTheNewestIssueCostsIdlePollsNothing(t *testing.T) {
	t.Parallel()
	for _, date := range []time.Duration{0, -time.Hour} {
		t.Run(fmt.Sprint("Date ", date), func(t *testing.T) {
			t.Parallel()
			onEachTracker(t, byPolls, func(t *testing.T, w *virtualWorld) {
				var requests atomic.Int64
				next := shiftDate(w.transport, date)
				w.transport = roundTripper(func(r *http.Request) (*http.Response, error) {
					requests.Add(1)
					return next.RoundTrip(r)
				})
				idleCost := func() int64 {
					time.Sleep(5 * time.Minute)
					requests.Store(0)
					time.Sleep(5 * time.Minute)
					return requests.Load()
				}
				w.Spec.Blockers = new(false) // they are compared for each card
				w.connect()
				empty := idleCost()
				for n := range 25 { // more than a page
					w.open(fmt.Sprint("issue ", n)).comment("Hello")
				}
				require.LessOrEqual(t, idleCost(), empty+1) // one periodic request may fall into either period
			})
		})
	}
}
