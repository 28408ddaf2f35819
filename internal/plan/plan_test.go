package plan_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const (
	nightly     = `on: {board: team, schedule: "30 1 * * *"}`
	everyMinute = `on: {board: team, schedule: "* * * * *"}`
	warn        = "name: warn, " + nightly + ", idle: 60d, if: {labels_none: [Stale, pinned]}, do: {add_labels: [Stale], comment: Quiet}"
	closeStale  = "name: close, on: {board: team}, if: {labels_all: [Stale]}, idle: 7d, do: {move: done}"
	lock        = "name: lock, " + nightly + ", idle: 10d, when: card.finished && !card.locked, do: {lock: true}"
)

func TestA7_AStalePolicyComesTrue(t *testing.T) {
	virtual(t, func(w *world) {
		w.issue(70 * day)
		w.issue(50 * day)
		w.issue(70*day, labeled("pinned"))
		w.issue(70*day, labeled("Stale"))
		w.pass(time.Minute)
		before := w.head()
		p := w.plan(20, warn, closeStale, lock)
		require.Equal(w, []string{
			"4: Mar 20 closes* · Mar 30 locks",
			"1: Mar 20 +Stale, comment · Mar 27 closes · Apr 7 locks",
			"2: Mar 30 +Stale, comment · Apr 6 closes",
		}, lines(p))
		require.Equal(w, "In 20 days: 3 cards change, 3 issues close, 2 are locked, 0 launches.", p.Summary())
		require.Empty(w, p.Warnings())
		require.Len(w, p.Notes, 1)
		require.Contains(w, p.Notes[0], "* The warning predates the connection")
		require.Equal(w, before, w.head())
		require.Empty(w, w.rows(trigger.States()...))
		w.comesTrue(p, "", func() { w.apply(warn, closeStale, lock) })
	})
}

func TestA7_RunningTimersKeepTheirStart(t *testing.T) {
	virtual(t, func(w *world) {
		id := w.issue(day)
		w.apply(closeStale)
		w.pass(day)
		w.edit(id, tracker.Account{}, tracker.Edit{AddLabels: []string{"Stale"}})
		require.Equal(w, []string{"1: Mar 28 closes"}, lines(w.plan(30)), "the tail has yet to match the label")
		w.pass(3 * day)
		for wait, want := range map[string]string{"7d": "Mar 28", "9d": "Mar 30", "1d": "Mar 24"} {
			require.Equal(w, []string{"1: " + want + " closes"}, lines(w.plan(30, strings.Replace(closeStale, "7d", wait, 1))))
		}
		require.Empty(w, w.plan(30, closeStale+", disabled: true").Cards)
		require.Empty(w, w.plan(3).Cards)
	})
}

func TestA7_ALaunchApprovesTheTextForLaterOnes(t *testing.T) {
	virtual(t, func(w *world) {
		id := w.issue(day, func(card *tracker.Card) { card.Author = outsider })
		w.edit(id, tracker.Account{}, tracker.Edit{AddLabels: []string{"accepted"}})
		w.pass(time.Minute)
		rules := []string{
			"name: first, on: {board: team}, for: 1d, if: {labels_all: [accepted]}, bot: bot, outsiders: ignore",
			"name: later, on: {board: team}, for: 3d, if: {columns: [todo]}, bot: bot, outsiders: ignore",
		}
		p := w.plan(5, rules...)
		require.Contains(w, p.Summary(), "2 launches")
		w.comesTrue(p, "", func() { w.apply(rules...) })
	})
}

func TestA7_PausedAndQueuedWorkCounts(t *testing.T) {
	virtual(t, func(w *world) {
		id := w.issue(70 * day)
		w.issue(70 * day)
		w.apply(warn, "name: triage, on: {board: team, to: ready}, do: {add_labels: [seen], assign: [ana]}")
		w.pause("warn")
		w.pause("triage")
		w.edit(id, tracker.Account{}, tracker.Edit{Column: "ready"})
		w.pass(2*day + 5*time.Hour)
		w.edit(id, tracker.Account{}, tracker.Edit{AddLabels: []string{"seen"}})
		w.edit(id, tracker.Account{}, tracker.Edit{RemoveLabels: []string{"seen"}})
		p := w.plan(30)
		require.Equal(w, []string{"1: Mar 22 assigns ana", "2: Mar 22 +Stale, comment"}, lines(p), "a person has decided about the label")
		require.Equal(w, []string{"paused, but planned as if resumed now: triage, warn"}, p.Warnings())
	})
}

func TestA7_AHeldTimerFollowsLaterActions(t *testing.T) {
	virtual(t, func(w *world) {
		w.issue(day, labeled("Stale"))
		w.apply(closeStale, "name: later, on: {board: team, to: todo}, for: 8d, do: {assign: [ana]}")
		w.pause("close")
		w.pass(9 * day)
		p := w.plan(1)
		require.Equal(w, []string{"1: Mar 29 closes*"}, lines(p))
		w.comesTrue(p, "", func() { w.resume("close") })
	})
}

func TestSteps(t *testing.T) {
	t.Parallel()
	const timer = "name: r, on: {board: team}, if: {labels_all: [go]}, for: 1d, "
	for name, c := range map[string]struct {
		rules      []string
		want, note string
	}{
		"a launch":                    {[]string{timer + "bot: bot, then: {started: {move: done}}"}, "Mar 21 launches bot", "doesn't show what follows"},
		"a one-shot label":            {[]string{"name: r, " + nightly + ", if: {labels_all: [go]}, consume: [go], bot: bot, order: card"}, "Mar 20 -go, launches bot", ""},
		"a promotion":                 {[]string{"name: r, " + nightly + ", bot: bot, mode: promote"}, "Mar 20 promotes to bot", ""},
		"a new card":                  {[]string{timer + "do: {create: {title: More}}"}, "Mar 21 creates a card", ""},
		"an approval":                 {[]string{"name: r, " + everyMinute + ", approve: true, do: {move: done}"}, "Mar 20 r is held (approval)", ""},
		"a status label":              {[]string{timer + "do: {add_labels: [status/ready]}"}, "Mar 21 moves to ready", ""},
		"a second finish":             {[]string{timer + "do: {move: dropped}", "name: s, on: {board: team, to: dropped}, for: 1d, do: {move: done}"}, "Mar 21 closes* · Mar 22 moves to done", ""},
		"a card that leaves":          {[]string{timer + "do: {move: done}", "name: s, on: {board: team}, if: {labels_all: [go]}, for: 1h, approve: true, on_leave: stop, bot: bot, wait_for_blockers: true"}, "Mar 20 s is held (approval) · Mar 21 closes*", ""},
		"the simulated time":          {[]string{`name: r, ` + nightly + `, when: 'date(event.at, "%m-%d") == "03-01"', do: {add_labels: ['${date(event.at, "%Y")}']}`}, "Mar 1 2001 +2001", ""},
		"a sweep that reads the body": {[]string{"name: r, " + nightly + `, when: 'card.body == "Help"', do: {lock: true}`}, "Mar 20 locks", ""},
		"a lock that awaits the closing": {
			[]string{timer + "do: {move: archive}", "name: s, on: {board: team}, when: card.finished, for: 1d, do: {lock: true}", "name: t, on: {board: team, to: archive}, for: 5d, do: {move: done}"},
			"Mar 21 moves to archive · Mar 22 s is held (issue open) · Mar 26 closes · Mar 27 locks", "",
		},
		"a failure":                      {[]string{"name: r, " + everyMinute + `, when: 'card.labels[5] == "x"', do: {comment: Hi}`}, "Mar 20 r fails", "r fails, first for octo/hello#1: "},
		"a schedule without cards":       {[]string{timer + "do: {due: 1d, comment: Hi}", `name: report, on: {schedule: "0 9 * * *"}, bot: bot`}, "Mar 21 comment", "not in the plan: report."},
		"a sweep that has done its work": {[]string{"name: r, " + everyMinute + ", idle: 300d, do: {add_labels: [old]}"}, "Jan 13 +old", ""},
		"too many steps":                 {[]string{"name: r, " + everyMinute + ", do: {comment: Hi}"}, "Mar 20 comment (50 times, until Mar 20) · cut: more than 50 steps", "1 card were cut"},
		"too many evaluations":           {[]string{"name: r, " + everyMinute + ", when: event.at < card.created_at, do: {comment: Hi}"}, "cut: too many evaluations by 2000-03-22", "1 card were cut"},
		"a loop": {
			[]string{timer + "do: {remove_labels: [go]}", "name: s, on: {board: team}, if: {labels_none: [go]}, do: {add_labels: [go]}"},
			"Mar 21 -go, +go · cut: the loop guard stops r", "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			virtual(t, func(w *world) {
				w.issue(day, labeled("go"), func(card *tracker.Card) { card.Body = "Help" })
				w.drain()
				p := w.plan(plan.DaysMax, c.rules...)
				require.Equal(w, []string{"1: " + c.want}, lines(p))
				require.Contains(w, strings.Join(p.Notes, "\n"), c.note)
			})
		})
	}
}

func TestDormantAndUnconnectedCards(t *testing.T) {
	virtual(t, func(w *world) {
		w.issue(day, func(card *tracker.Card) {
			card.ColumnID = "done"
			card.ImportedClosed = true
		})
		w.issue(70*day, func(card *tracker.Card) {
			card.External.Provider = "linear"
			card.Upstream.Seen = time.Now()
		})
		w.drain()
		p := w.plan(30, warn, lock, "name: thank, on: {board: team, to: done}, for: 1d, do: {comment: Thanks}")
		require.Equal(w, []string{"2: Mar 20 warn is held (unconnected)", "1: Mar 29 locks"}, lines(p))
	})
}

func TestOtherCardsAreNotFollowed(t *testing.T) {
	virtual(t, func(w *world) {
		blocker := w.issue(day)
		w.edit(w.issue(day), tracker.Account{}, tracker.Edit{BlockedBy: &[]string{blocker}})
		w.drain()
		mirror := trigger.ProjectionSpec{FromBoardID: "team", ToBoardID: "roadmap", Columns: map[string]string{"ready": "soon"}}
		require.NoError(w, w.store.Projections().Save(w.Context(), &trigger.Projection{TenantID: tenant, ID: "up", Revision: 1, ProjectionSpec: mirror}))
		p := w.plan(30, "name: r, on: {board: team, to: todo}, for: 1d, wait_for_blockers: true, do: {move: ready}")
		require.Equal(w, []string{"1: Mar 21 moves to ready, mirrored by up", "2: Mar 21 r is held (blocked)"}, lines(p))
	})
}

func TestA7_MissingDataIsNoZero(t *testing.T) {
	virtual(t, func(w *world) {
		for range 2 {
			w.issue(day, func(card *tracker.Card) { card.External.PullRequest = true })
		}
		w.issue(day, func(card *tracker.Card) { card.OpenedAt = time.Time{} })
		w.drain()
		gaps := func(when string) (ofPlan, ofForecast string) {
			rule := "name: r, " + nightly + ", when: '" + when + "', do: {add_labels: [x]}"
			draft := w.applyRules(true, []string{rule}).Triggers(tenant, nil)[0]
			dry, err := ops.NewExplainer(w.store).DryRun(w.Context(), tenant, &draft, ops.DryRunParams{})
			require.NoError(w, err)
			return strings.Join(w.plan(30, rule).Warnings(), "\n"), strings.Join(dry.Incomplete, "\n")
		}
		bothSay := func(when, want string) {
			ofPlan, ofForecast := gaps(when)
			require.Regexp(w, want, ofPlan)
			require.Equal(w, ofPlan, ofForecast)
		}
		bothSay(`!card.locked`, "^$")
		bothSay(`!card.pull_request.draft`, "^incomplete: the draft state, branches and size of 2 pull requests .*$")
		bothSay(`"a" in card.pull_request.files`, "^incomplete: the changed paths of 2 pull requests .*$")
		ofPlan, _ := gaps(`card.milestone == "v1"`)
		require.Contains(w, ofPlan, "age of 1 card")

		editHook := func(change func(*trigger.Hook)) {
			hook, err := w.store.Hooks().Get(w.Context(), tenant, "forge")
			require.NoError(w, err)
			change(hook)
			hook.Revision++
			require.NoError(w, w.store.Hooks().Save(w.Context(), hook))
		}
		editHook(func(h *trigger.Hook) { h.PullRequests = true })
		bothSay(`!card.locked`, "^$")
		bothSay(`has(card.pull_request)`, "^incomplete: pull requests of connection forge .*\n")
		editHook(func(h *trigger.Hook) { h.Repositories = append(h.Repositories, "octo/second") })
		bothSay(`!card.locked`, "^incomplete: issues of connection forge .*$")
	})
}

func TestThePaceIsSaidOnce(t *testing.T) {
	t.Parallel()
	start := time.Now()
	var sum plan.Plan
	for _, after := range []time.Duration{0, 0, time.Hour, day} {
		sum.Add(&plan.Plan{From: start, Load: []plan.Load{{Connection: "github", At: start.Add(after), Seconds: 7200}}})
	}
	sum.Finish()
	require.Equal(t, []string{"The times are due times. The pace of connection github delays steps by up to about 5 hours."}, sum.Notes)
}
