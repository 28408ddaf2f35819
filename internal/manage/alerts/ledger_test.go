package alerts

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// quotingTitle returns a rejection whose text differs from the others in more than a number.
func quotingTitle(n int) error {
	return rejection(fmt.Sprintf("cannot create %q: field owner is required", strings.Repeat("x", n+1)))
}

// failWith gives a card to another bot, which responds with err.
func (w *world) failWith(bot string, err error) {
	w.ReportingBot(w.t, bot, func(s *trigger.BotSpec) { s.Reports = false })
	w.Subscribe(w.t, tenant, bot, bot, bot)
	w.respond(bot, err)
	w.CreateCard(w.t, tenant, bot, bot)
}

func TestW30_FailuresThatQuoteTitlesAreOneIncident(t *testing.T) {
	watched(t, func(t *testing.T, w *world) {
		for i := range 70 {
			w.work(1, quotingTitle(i))
		}
		w.expect(time.Minute, `^opened failed 70: 70 launches of bot failed: status 422: cannot create "x+"`)
		w.failWith("deploy", errUnavailable)
		w.expect(2*time.Minute, "^opened retrying 1: 1 launch of deploy")
		w.work(1, quotingTitle(70))
		w.expect(5 * time.Minute)
		w.retry()
		w.expect(time.Minute, "^cleared failed 71: 71 launches of bot")
	})
}

// Later failures join the incident without a message, so the link must not select only the first one's text.
func TestW30_TheLinkOfAFailureShowsLaterFailures(t *testing.T) {
	watched(t, func(t *testing.T, w *world) {
		w.work(1, quotingTitle(0))
		w.expect(time.Minute, "^opened failed 1")
		ledger, err := w.store.Receipts().Get(t.Context(), tenant, ledgerID)
		require.NoError(t, err)
		require.Regexp(t, "/attention$", ledger.Problems.Problems[0].Problem.URL)
	})
}

func TestW30_FailedRunsWithDifferentTextsAreOneIncident(t *testing.T) {
	watched(t, func(t *testing.T, w *world) {
		w.editBot(func(s *trigger.BotSpec) { s.Reports = true })
		for i := range 20 {
			w.work(1, nil)
			for _, row := range w.Rows(t, tenant) {
				if row.State == trigger.StateRunning {
					w.Report(t, &row, trigger.RunFailed, "cannot fix "+strings.Repeat("x", i+1))
				}
			}
			pass(10 * time.Second)
		}
		require.Positive(t, w.Count(t, trigger.StatePending), "the breaker is open")
		w.expect(time.Minute, "^opened failed .*cannot fix")
	})
}

func TestW30_AProblemKeepsItsIDAcrossTheUpgrade(t *testing.T) {
	unwatched(t, func(t *testing.T, w *world) {
		for i := range 3 {
			w.work(1, quotingTitle(i))
		}
		causes, err := ops.Causes(t.Context(), w.store, ops.CausesParams{TenantID: tenant})
		require.NoError(t, err)
		ledger := &trigger.ProblemLedger{Triggers: []string{"tell-ops"}}
		var ids []string
		for _, cause := range causes.Causes[:2] { // as version 0.6.0 has announced two of the three
			sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q", tenant, "bot bot", []string{cause.ID}))
			problem := trigger.ProblemReport{ID: hex.EncodeToString(sum[:8]), Kind: "failed", Count: 1}
			ledger.Problems = append(ledger.Problems, trigger.AnnouncedProblem{Problem: problem, FailedAt: w.store.Now(), ClearAfter: clearAfter})
			ids = append(ids, problem.ID)
		}
		require.NoError(t, w.store.Receipts().Save(t.Context(), &trigger.Receipt{TenantID: tenant, ID: ledgerID, Revision: 1, At: w.store.Now(), Problems: ledger}))

		w.watch(interval)
		w.work(1, quotingTitle(3))
		w.expect(5 * time.Minute)
		w.retry()
		w.expect(time.Minute, "^cleared failed", "^cleared failed")
		var cleared []string
		for _, row := range w.Rows(t, tenant) {
			if row.Event.Problem != nil {
				cleared = append(cleared, row.Event.Problem.ID)
			}
		}
		require.ElementsMatch(t, ids, cleared)

		w.work(1, quotingTitle(0))
		w.work(1, quotingTitle(1))
		w.expect(time.Minute, "^opened failed 2")
	})
}

func TestW30_OneOwnerCannotUseAllOpenings(t *testing.T) {
	seldomWatched(t, func(t *testing.T, w *world) {
		for i := range 23 {
			w.work(1, rejectionWith(430+i, "no"))
		}
		pass(2 * time.Minute)
		slices.Sort(w.messages)
		w.expect(0, append(slices.Repeat([]string{"^opened failed"}, 15), "^opened more 8: there are more")...)
		w.failWith("deploy", errUnavailable)
		w.expect(57*time.Minute, "^opened retrying 1: 1 launch of deploy")
		w.expect(10*time.Minute, append(slices.Repeat([]string{"^opened failed"}, 8), "^cleared more")...)
	})
}

func TestW30_TwentyOpeningsInAnHour(t *testing.T) {
	t.Parallel()
	var incidents []ops.Incident
	add := func(owner string, n int) {
		for i := range n {
			incidents = append(incidents, ops.Incident{Owner: owner, Ongoing: true, ProblemReport: trigger.ProblemReport{ID: fmt.Sprint(owner, " ", i)}})
		}
	}
	u := update{ProblemLedger: &trigger.ProblemLedger{}, now: time.Now()}
	opensAfter := func(d time.Duration) (ids []string) {
		u.now = u.now.Add(d)
		u.Pending = nil
		u.apply(incidents)
		for _, e := range u.Pending {
			ids = append(ids, e.Problem.ID)
		}
		return ids
	}
	for _, owner := range []string{"a", "b", "c", "d"} {
		add(owner, 12)
	}
	first := opensAfter(0)
	require.Len(t, first, openingsMax+1)
	require.Equal(t, []string{"a 0", "b 0", "c 0", "d 0", "a 1"}, first[:5])
	require.Equal(t, kindMore, first[openingsMax])

	add("late", 1)
	require.Empty(t, opensAfter(59*time.Minute))
	require.Equal(t, []string{"late 0", "a 5"}, opensAfter(time.Minute)[:2], "an owner without an announced problem goes first")
}
