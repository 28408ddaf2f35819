package handover_test

import (
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (w *world) post(route string, body, out any) {
	w.t.Helper()
	handler := api.New(api.Params{Store: w.Store, Logger: zerolog.Nop(), As: &trigger.Token{Name: "mona", Role: trigger.RoleAdmin}})
	c, err := client.New(client.Params{Handler: handler})
	require.NoError(w.t, err)
	defer c.Close()
	require.NoError(w.t, c.Post(w.t.Context(), client.Path("tenants", tenant, route), body, out))
}

// results lists the card and the trigger of each applied action, and of each launch that is held for a person.
func (w *world) results() (all []string) {
	w.t.Helper()
	for _, row := range w.Rows(w.t, tenant) {
		if row.Outcome.Applied() || row.Reason == trigger.ReasonDisabled {
			all = append(all, row.CardID+" "+tracker.NameOf(row.SubscriptionID)+" "+string(row.Reason))
		}
	}
	return all
}

// requirePlanComesTrue plans a file, applies it, and compares the results.
func (w *world) requirePlanComesTrue(text string, steps int) {
	w.t.Helper()
	time.Sleep(time.Second)
	rows := w.Rows(w.t, tenant)
	var page plan.Plan
	w.post("plan", plan.Request{File: text}, &page)
	require.Equal(w.t, rows, w.Rows(w.t, tenant), "a plan changes nothing")
	var planned []string
	for _, card := range page.Cards {
		for _, step := range card.Steps {
			planned = append(planned, card.ID+" "+step.Trigger+" "+step.Hold)
		}
	}
	want := slices.Concat(w.results(), planned)
	w.apply(text)
	w.resumePolicy(false)
	w.runOverdueTimers()
	require.ElementsMatch(w.t, want, w.results())
	require.Len(w.t, planned, steps)
}

func TestA7_ThePlanOfARenameComesTrue(t *testing.T) {
	t.Parallel()
	for name, story := range map[string]func(*world){
		"renamed": func(w *world) { w.requirePlanComesTrue(named("b"), 6) },
		"removed": func(w *world) { w.requirePlanComesTrue(tidy(), 4) },
		"narrowed": func(w *world) {
			w.addCard("bug")
			w.requirePlanComesTrue(tidy("{name: welcome, on: {kinds: [card.created]}, if: {labels_all: [bug]}, do: {comment: Hello}}"), 7)
		},
		"interrupted": func(w *world) {
			require.True(w.t, w.crashes(named("b"), 3))
			w.addCard()
			w.requirePlanComesTrue(named("b"), 9)
		},
		"renamed back during a pause": func(w *world) {
			w.pausePolicy()
			w.apply(named("b"))
			w.requirePlanComesTrue(named("a"), 4)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(w *world) {
				w.apply(named("a"))
				w.backlog()
				story(w)
			})
		})
	}
}

func TestA7_ThePlanOfARenamedTimerComesTrue(t *testing.T) {
	inVirtualTime(t, func(w *world) {
		w.apply(tidy(nudges("a", "for: 20s")))
		w.timerBacklog()
		renamed := tidy(nudges("b", "for: 20s"))
		var dry apply.Result
		w.post("apply", api.ApplyBody{File: renamed, DryRun: true}, &dry)
		require.Contains(w.t, dry.String(), "2 cards", "the timer has fired for the third card")
		w.requirePlanComesTrue(renamed, 4)
	})
}
