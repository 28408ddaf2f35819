package manycards

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/lineartest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestW31_PeopleGoFirstDuringASweep(t *testing.T) {
	t.Parallel()
	for name, open := range metered {
		t.Run(name, func(t *testing.T) {
			virtual(t, func(t *testing.T) { newWorld(t, boardmem.New(), open(t, 100)).measure(6 * time.Minute) })
		})
	}
}

func TestW31_ASweepCanBeStopped(t *testing.T) {
	t.Parallel()
	for name, stop := range map[string]func(*world){
		"pause":   func(w *world) { w.call(http.MethodPost, "subscriptions/stale/pause", api.NoteBody{}) },
		"disable": func(w *world) { w.apply(sweepRule + "    disabled: true\n") },
		"delete":  func(w *world) { w.call(http.MethodDelete, "subscriptions/stale", nil) },
	} {
		t.Run(name, func(t *testing.T) {
			virtual(t, func(t *testing.T) {
				w := newWorld(t, boardmem.New(), gitHub(t, 50))
				w.sweep()
				time.Sleep(time.Minute)
				waiting := w.rows(trigger.JobDo, trigger.StatePending)
				require.NotEmpty(t, waiting)
				for i := range waiting {
					require.Zero(t, waiting[i].Attempts)
				}
				before := w.writes()
				stop(w)
				w.await("its rows to be held or ended", 10*time.Second, func() bool { return len(w.rows(trigger.JobDo, trigger.StatePending)) == 0 })
				require.Equal(t, "tracker", w.status().Progress[0].Hook)
				time.Sleep(5 * time.Minute)
				require.LessOrEqual(t, w.writes()-before, 20)
				require.Equal(t, 2*w.applied(), w.writes(), "the tracker agrees with the cards")
			})
		})
	}
}

func TestW31_APauseHoldsBulkActionsAndNewIssues(t *testing.T) {
	virtual(t, func(t *testing.T) {
		s, _ := gitea(t, 3)
		w := newWorld(t, boardmem.New(), s)
		w.call(http.MethodPut, "pause", api.NoteBody{})
		w.apply(`
triggers:
  - {name: weekly, on: {schedule: "0 0 1 7 *"}, do: {create: {board: team, title: Weekly, labels: [pinned], issue: true}}}
  - {name: greet, on: {board: team, kinds: [card.created]}, if: {labels_none: [pinned]}, do: {comment: Hello}}`)
		w.call(http.MethodPost, "cards", map[string]string{"board": "team", "column": "todo", "title": "Local"})
		time.Sleep(5 * time.Second)
		w.call(http.MethodPost, "subscriptions/weekly/run", api.RunBody{})
		w.sweep()
		time.Sleep(30 * time.Second)
		require.Equal(t, 1, w.applied(), "only the greeting")
		w.call(http.MethodDelete, "pause", nil)
		w.await("the rest", 10*time.Second, func() bool { return w.applied() == 6 })
	})
}

func TestW31_TimersAndReactionsShareTheBound(t *testing.T) {
	virtual(t, func(t *testing.T) {
		w := newWorld(t, boardmem.New(), gitHub(t, 40))
		w.apply(strings.Replace(staleRule, "1h", "1m", 1) + `
  - {name: react, on: {board: team}, if: {labels_all: [stale]}, outsiders: allow, do: {add_labels: [seen]}}`)
		time.Sleep(trigger.SaveGrace + 2*time.Minute) // the issues are overdue at the save
		writes := w.rows(trigger.JobWriteBack, trigger.StatePending)
		require.NotEmpty(t, writes)
		require.LessOrEqual(t, len(writes), 10)
		all := w.rows(trigger.JobDo, trigger.StatePending, trigger.StateDone)
		require.Greater(t, len(all), 40)
		for _, row := range slices.Concat(all, writes) {
			require.True(t, bulkwork.IsLane(row.Lane), row.ID)
		}
	})
}

func TestW31_WritesToOneIssueKeepTheirOrder(t *testing.T) {
	virtual(t, func(t *testing.T) {
		w := newWorld(t, boardmem.New(), gitHub(t, 30))
		w.sweep()
		time.Sleep(time.Minute)
		pending := w.rows(trigger.JobWriteBack, trigger.StatePending)
		card, err := tracker.CardGet(t.Context(), w.store, tenant, pending[len(pending)-1].CardID)
		require.NoError(t, err)
		last := w.issues[card.External.Number-1]
		w.command(last)
		_, comments := last.read()
		require.Len(t, comments, 3)
		require.Contains(t, comments[1], "Inactive.")
	})
}

func TestW31_AnOutageHoldsASweepButBrokenIssuesDoNot(t *testing.T) {
	virtual(t, func(t *testing.T) {
		s, _ := gitea(t, 30)
		w := newWorld(t, boardmem.New(), s)
		s.fail.Store(new(func(*http.Request) int { return http.StatusBadGateway }))
		w.sweep()
		time.Sleep(time.Minute)
		require.Equal(t, 10, w.applied())

		var broken []string
		for _, row := range w.rows(trigger.JobDo, trigger.StateDone) {
			card, err := tracker.CardGet(t.Context(), w.store, tenant, row.CardID)
			require.NoError(t, err)
			broken = append(broken, fmt.Sprintf("/issues/%d/labels", card.External.Number))
		}
		s.fail.Store(new(func(r *http.Request) int {
			if slices.ContainsFunc(broken, func(path string) bool { return strings.HasSuffix(r.URL.Path, path) }) {
				return http.StatusInternalServerError
			}
			return 0
		}))
		w.await("the other cards", 30*time.Minute, func() bool { return w.applied() == 30 })
	})
}

func TestW31_ATrackerThatFailsEveryWriteHoldsASweep(t *testing.T) {
	virtual(t, func(t *testing.T) {
		s, _ := gitea(t, 30)
		w := newWorld(t, boardmem.New(), s)
		s.fail.Store(new(func(r *http.Request) int {
			if r.Method != http.MethodGet {
				return http.StatusInternalServerError
			}
			return 0
		}))
		w.sweep()
		time.Sleep(2 * time.Minute)
		require.Equal(t, 11, w.applied(), "ten, and one that shows that the error is not theirs")

		s.fail.Store(nil)
		w.await("the other cards", 30*time.Minute, func() bool { return w.applied() == 30 })
	})
}

func TestW31_LinearRecoversFromAnExhaustedLimit(t *testing.T) {
	virtual(t, func(t *testing.T) {
		w := newWorld(t, boardmem.New(), linear(t, 40))
		w.transport.(*lineartest.Server).UseUp()
		w.sweep()
		for n := range 3 {
			time.Sleep(2 * time.Minute)
			w.command(w.issues[n])
		}
		accepted, rejected := w.requests()
		require.Positive(t, rejected)
		require.Less(t, 20*rejected, accepted)
		require.Greater(t, w.writes(), 12, "the sweep is not starved")
	})
}

func TestW31_ALateOrdinaryWriteIsAProblem(t *testing.T) {
	virtual(t, func(t *testing.T) {
		w := newWorld(t, boardmem.New(), gitHub(t, 1))
		w.transport.(*githubtest.GitHub).SlowDown(time.Hour)
		w.call(http.MethodPost, "cards/"+url.PathEscape("octo/hello#1")+"/labels", map[string][]string{"add": {"bug"}})
		isLate := func(t ops.Trouble) bool {
			return t.Kind == ops.TroubleWaiting && t.Hook == "tracker" && t.Severity == ops.SeverityWarning
		}
		time.Sleep(time.Minute)
		require.False(t, slices.ContainsFunc(w.status().Troubles, isLate))
		time.Sleep(2 * time.Minute)
		require.True(t, slices.ContainsFunc(w.status().Troubles, isLate))
	})
}

func TestW31_SlackGetsOneBulkMessageASecond(t *testing.T) {
	virtual(t, func(t *testing.T) {
		w := newWorld(t, boardmem.New(), gitHub(t, 30))
		w.apply(`
bots:
  - {name: slack, kind: slack, url: "https://hooks.example.com/services/${secret}", secret: {env: SECRET}}
triggers:
  - {name: remind, on: {board: team, schedule: "0 0 1 7 *"}, bot: slack}
  - {name: tell, on: {board: team, kinds: [card.created]}, bot: slack}`)
		w.call(http.MethodPost, "subscriptions/remind/run", api.RunBody{All: true})
		time.Sleep(10 * time.Second)
		require.Contains(t, w.call(http.MethodGet, "subscriptions/remind/progress", nil), `"total":30`)
		w.call(http.MethodPost, "cards", map[string]string{"board": "team", "column": "todo", "title": "Urgent"})
		time.Sleep(2 * time.Second)
		bodies, _ := w.channel.Messages()
		require.Contains(t, strings.Join(bodies, ""), "Urgent")
		require.LessOrEqual(t, len(bodies), 14)
		time.Sleep(30 * time.Second)
		bodies, rejected := w.channel.Messages()
		require.Len(t, bodies, 31)
		require.Zero(t, rejected)
	})
}

func TestW31_ALabelIsCreatedOnceOnGitea(t *testing.T) {
	virtual(t, func(t *testing.T) {
		s, repo := gitea(t, 25)
		w := newWorld(t, boardmem.New(), s)
		before := len(repo.Labels(t))
		w.sweep()
		w.await("all writes", 20*time.Second, func() bool { return w.writes() == 50 })
		require.Len(t, repo.Labels(t), before+1)

		repo.Label(t, "other")
		repo.RenameLabel(t, "other", "stale")
		require.Contains(t, w.call(http.MethodGet, "hooks/tracker/check", nil), "has duplicate labels: stale (2 times)")
	})
}

func TestW31_ALabelIsCreatedOnceOnLinear(t *testing.T) {
	virtual(t, func(t *testing.T) {
		w := newWorld(t, boardmem.New(), linear(t, 5))
		for n := range w.issues {
			w.call(http.MethodPost, fmt.Sprintf("cards/ENG-%d/labels", n+1), map[string][]string{"add": {"stale"}})
		}
		w.await("all labels", 5*time.Second, func() bool { return w.writes() == 5 })
	})
}
