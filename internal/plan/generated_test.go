package plan_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/internal/testing/exceptions"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// generator makes policies whose result doesn't depend on a race. Each action changes one value, each value has at
// most one reaction, each sweep has its own time, and no timer ends at the time of a sweep or of another timer.
type generator struct {
	*rand.Rand
	tally *exceptions.Tally
	// hours are those that no sweep has yet, and causes the changes that have no reaction yet.
	hours  []int
	causes []string
	// waits counts the durations that timers have got.
	waits int
	// mayBeOverdue is set once the file has a timer that its saving may make due. A second one would end with that timer.
	mayBeOverdue bool
}

func pick[T any](g *generator, values ...T) T { return values[g.IntN(len(values))] }

func take[T any](g *generator, values *[]T) T {
	at := g.IntN(len(*values))
	value := (*values)[at]
	*values = slices.Delete(*values, at, at+1)
	return value
}

func newGenerator(seed uint64, tally *exceptions.Tally) *generator {
	return &generator{
		tally: tally,
		Rand:  rand.New(rand.NewPCG(seed, 0)),
		// Berlin has no 02:30 on the day of the change.
		hours: []int{0, 2, 6, 10, 14, 18},
		causes: []string{
			"on: {board: team, kinds: [card.labeled]}, if: {labels_all: [a]}", "on: {board: team}, if: {labels_all: [b]}",
			"on: {board: team}, if: {labels_none: [c]}", "on: {board: team, to: ready}", "on: {board: team, to: done}",
		},
	}
}

func (g *generator) label() string { return pick(g, "a", "b", "c") }

func (g *generator) condition() string {
	return pick(g,
		"if: {labels_all: ["+g.label()+"]}", "if: {labels_none: ["+g.label()+"]}", "if: {labels_any: [a, b], columns: [todo, ready]}",
		"if: {columns: [ready]}", `when: '!card.finished && !("`+g.label()+`" in card.labels)'`, "when: 'size(card.assignees) == 0'")
}

func (g *generator) effect() string {
	trust := pick(g, "", ", outsiders: allow", ", outsiders: allow", ", outsiders: allow", ", outsiders: ignore")
	if g.IntN(10) == 0 {
		return "bot: bot" + trust
	}
	change := pick(g,
		"add_labels: ["+g.label()+"]", "add_labels: ["+g.label()+"]", "add_labels: ["+g.label()+"]", "remove_labels: ["+g.label()+"]",
		"move: "+pick(g, "todo", "done", "dropped"), "add_labels: [status/"+pick(g, "ready", "dropped")+"]", "assign: [ana]", "due: 3d")
	return "do: {" + change + pick(g, "", "", ", comment: Hello") + "}" + trust
}

// wait returns whole hours and a number of minutes that no other timer has. The minutes are powers of two, so that
// chains of timers also end at different times.
func (g *generator) wait() string {
	minutes := 1 << g.waits
	g.waits++
	return fmt.Sprintf("%dh%dm", 10+g.IntN(117), minutes)
}

func (g *generator) schedule() string {
	return fmt.Sprintf(`on: {board: team, schedule: "30 %d * * %s", zone: %s}`, take(g, &g.hours), pick(g, "*", "0,3", "1-5"), "Europe/Berlin")
}

// byTime returns a timer or a sweep.
func (g *generator) byTime() string {
	switch g.IntN(7) {
	case 0:
		return g.schedule() + ", idle: 2d, when: card.finished && !card.locked, outsiders: allow, do: {lock: true}"
	case 1:
		return g.schedule() + `, when: 'event.at - card.created_at > duration("250h")', ` + g.effect()
	case 2, 3:
		return g.schedule() + pick(g, "", ", idle: 4d", ", idle: 9d") + ", " + g.condition() + ", " + g.effect()
	}
	kind := "for: "
	if !g.mayBeOverdue && g.IntN(2) == 0 {
		kind = "idle: "
		g.mayBeOverdue = true
	}
	return "on: {board: team}, " + kind + g.wait() + ", " + g.condition() + ", " + g.effect()
}

func (g *generator) backlog(w *world) {
	for range 5 {
		w.issue(time.Duration(g.IntN(200))*time.Hour, func(card *tracker.Card) {
			card.ColumnID = pick(g, "todo", "todo", "todo", "ready", "done")
			card.Labels = tracker.UniqueFold([]string{g.label(), g.label()}[:g.IntN(3)])
			card.Author = pick(g, tracker.Account{}, tracker.Account{}, outsider)
			if g.IntN(5) == 0 {
				card.External = nil
			}
		})
	}
}

func TestA7_GeneratedPlansComeTrue(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	tally := exceptions.Enforce(t)
	first := random.Seed(t)
	for n := range random.Longer(uint64(6)) {
		t.Run(strconv.FormatUint(first+n, 10), func(t *testing.T) { virtual(t, newGenerator(first+n, tally).play) })
	}
}

func TestA2_AnOverdueTimerPrecedesTheReactionToIt(t *testing.T) {
	virtual(t, func(w *world) {
		w.issue(0, func(*tracker.Card) {})
		w.pass(60 * time.Hour)
		rules := []string{
			"name: close, on: {board: team}, idle: 50h, do: {move: done}",
			"name: react, on: {board: team, to: done}, do: {move: dropped, comment: Hello}",
		}
		p := w.plan(1, rules...)
		require.Len(w, p.Cards, 1)
		require.Len(w, p.Cards[0].Steps, 2)
		w.comesTrue(p, "", func() { w.apply(rules...) })
	})
}

// play lets a policy run for three days, plans with a changed file, applies that, and compares.
func (g *generator) play(w *world) {
	g.backlog(w)
	timer := "name: timer, on: {board: team}, " + g.condition() + ", " + g.effect() + pick(g, ", for: ", ", idle: ")
	rules := []string{timer + g.wait(), "name: early, " + g.byTime(), "name: other, " + g.byTime(), "name: react, " + take(g, &g.causes) + ", " + g.effect()}
	w.apply(rules...)
	paused := pick(g, "", "", "timer", "early")
	for n := range 3 {
		if n == 1 && paused != "" {
			w.pause(paused)
		}
		w.pass(20 * time.Hour)
		w.edit(strconv.Itoa(1+g.IntN(w.cards)), pick(g, tracker.Account{}, outsider), tracker.Edit{AddLabels: []string{g.label()}})
		w.pass(4 * time.Hour)
	}
	g.mayBeOverdue = paused == "" && g.IntN(2) == 0
	if g.mayBeOverdue {
		rules[0] = timer + g.wait()
	}
	for n := range 2 {
		rules = append(rules, fmt.Sprintf("name: new-%d, %s", n, g.byTime()), fmt.Sprintf("name: react-%d, %s, %s", n, take(g, &g.causes), g.effect()))
	}
	p := w.plan(10, rules...)
	g.tally.Excepts("emptyPlan", len(p.Cards) == 0)
	w.comesTrue(p, "paused: "+paused+"\n"+strings.Join(rules, "\n"), func() {
		w.apply(rules...)
		if paused != "" {
			w.resume(paused)
		}
	})
}

// timeline has the times of each kind of step of each card.
type timeline map[string][]time.Time

func (t timeline) add(cardID string, s plan.CardStep) {
	key := fmt.Sprintf("card %s, %s: +%v -%v @%v move=%s due=%s comment=%t closes=%t locks=%t launch=%s hold=%s error=%s",
		cardID, s.Trigger, s.AddLabels, s.RemoveLabels, s.Assign, s.Move, s.Due, s.Comment, s.Closes, s.Locks, s.Launch, s.Hold, s.Error)
	t[key] = append(t[key], s.At)
}

// comesTrue calls begin, runs the engine to the end of a plan, and compares what has happened.
func (w *world) comesTrue(p *plan.Plan, scene string, begin func()) {
	want := timeline{}
	steps := 0
	for _, card := range p.Cards {
		for _, step := range card.Steps {
			want.add(card.ID, step)
			steps++
		}
	}
	got := w.observe(p, begin)
	scene += "\n" + strings.Join(lines(p), "\n")
	require.Equal(w, slices.Sorted(maps.Keys(want)), slices.Sorted(maps.Keys(got)), scene)
	for key, times := range want {
		require.Len(w, got[key], len(times), "%s\n%s", key, scene)
		for i, at := range times {
			require.WithinRange(w, got[key][i], at, at.Add(30*time.Second), "%s\n%s", key, scene)
		}
	}
	w.Logf("%d steps came true", steps)
}

func (w *world) observe(p *plan.Plan, begin func()) timeline {
	got := timeline{}
	from := w.head().Seq
	seen := make(map[string]trigger.Reason)
	for _, row := range w.rows(trigger.StateHeld) {
		seen[row.ID] = row.Reason
	}
	begin()
	w.runUntil(p.Until, func() {
		for _, row := range w.rows(trigger.StateHeld) {
			if seen[row.ID] != row.Reason {
				seen[row.ID] = row.Reason
				got.add(row.CardID, plan.CardStep{At: row.UpdatedAt, Trigger: tracker.NameOf(row.SubscriptionID), Hold: string(row.Reason)})
			}
		}
	})
	for _, row := range w.rows(trigger.StateDone) {
		if row.Outcome == trigger.OutcomeLaunched && !row.DoneAt.Before(p.From) {
			got.add(row.CardID, plan.CardStep{At: row.DoneAt, Trigger: tracker.NameOf(row.SubscriptionID), Launch: row.BotID})
		}
	}
	events, err := w.store.EventList(w.Context(), tenant, from, w.head().Seq)
	require.NoError(w, err)
	for i := range events {
		if e := &events[i]; e.Source == trigger.SourceBoard {
			got.add(e.CardID, stepOf(e))
		}
	}
	return got
}

func stepOf(e *trigger.Event) plan.CardStep {
	was, is := e.Before, e.After
	minus := func(a, b []string) []string { return slices.DeleteFunc(slices.Clone(a), tracker.InFold(b)) }
	step := plan.CardStep{
		At: e.At, Trigger: e.Actor.Name, Comment: e.CommentID != "", Locks: is.Locked && !was.Locked,
		AddLabels: minus(is.Labels, was.Labels), RemoveLabels: minus(was.Labels, is.Labels), Assign: minus(is.Assignees, was.Assignees),
		Closes: is.External != nil && isClosed(is.ColumnID) && !isClosed(was.ColumnID),
	}
	if e.Moved() {
		step.Move = is.ColumnID
	}
	if is.Due != was.Due {
		step.Due = is.Due
	}
	return step
}
