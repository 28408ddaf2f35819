package handover_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// named returns a file with an action and a launch, whose names have a suffix.
func named(suffix string) string {
	return tidy(comments("greet-"+suffix, "Hello"), launches("review-"+suffix))
}

// backlog leaves one card with pending rows, and one that the tail has not seen.
func (w *world) backlog() {
	w.t.Helper()
	w.addCard()
	w.Drain(w.t, tenant)
	w.addCard()
}

// running lists the triggers that are enabled and not paused.
func (w *world) running() (names []string) {
	w.t.Helper()
	subs, err := w.Store.Subscriptions().List(w.t.Context(), tenant)
	require.NoError(w.t, err)
	for i := range subs {
		if s := &subs[i]; !s.Disabled && !s.Paused {
			names = append(names, s.Name())
		}
	}
	return names
}

func TestA6_ARenameServesEachEventOnce(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.apply(named("a"))
		w.backlog()
		_, err := w.applyTo(hooked{w.Store, func() error {
			if len(w.cards) < 14 {
				w.addCard()
			}
			if len(w.cards)%3 == 0 {
				w.settle()
			}
			return nil
		}}, named("b"))
		require.NoError(t, err)
		w.requireServed("Hello", "Other", "launch")

		w.backlog()
		w.apply(named("a"))
		w.requireServed("Hello", "Other", "launch")
	})
}

// After the crash, somebody applies the same file, the former one, or one with a third name.
func TestA6_ARenameCrashesAtEachWrite(t *testing.T) { //nolint:tparallel // each crash decides whether another follows
	t.Parallel()
	tier.Slow(t)
	for _, final := range []string{"a", "b", "c"} {
		for _, prune := range []bool{false, true} {
			eachCrash(t, fmt.Sprint(final, " prune ", prune), func(w *world, writes int) bool {
				w.prune = prune
				w.apply(named("a"))
				w.backlog()
				time.Sleep(time.Second)
				crashed := w.crashes(named("b"), writes)
				w.addCard()
				w.settle()
				w.backlog()
				time.Sleep(time.Second)
				w.apply(named(final))
				w.addCard()
				w.requireServed("Hello", "Other", "launch")
				require.Equal(w.t, []string{"bystander", "greet-" + final, "kept", "review-" + final}, w.running())
				require.False(w.t, w.apply(named(final)).Changed())
				return crashed
			})
		}
	}
}

// eachCrash runs a story in virtual time with more and more writes before its crash, until it has none.
func eachCrash(t *testing.T, name string, story func(w *world, writes int) bool) {
	t.Helper()
	for writes, crashed := 0, true; crashed; writes++ {
		crashed = false
		t.Run(fmt.Sprint(name, " after ", writes), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				crashed = story(newWorld(t, boardmem.New()), writes)
				require.True(t, crashed || writes > 3, "too few crashes were injected")
			})
		})
	}
}

func TestA6_ARemovalCrashesAtEachWrite(t *testing.T) { //nolint:tparallel // each crash decides whether another follows
	t.Parallel()
	eachCrash(t, "removed", func(w *world, writes int) bool {
		w.apply(named("a"))
		w.backlog()
		crashed := w.crashes(tidy(), writes)
		w.apply(tidy())
		require.Equal(w.t, []string{"bystander", "kept"}, w.running())

		w.crashes(named("a"), writes%2)
		w.apply(named("a"))
		w.requireServed("Other", "launch")
		require.Equal(w.t, 2, w.Count(w.t, trigger.StateHeld))
		w.addCard()
		w.cards = w.cards[2:]
		w.requireServed("Hello", "Other", "launch")
		return crashed
	})
}

func TestA6_TheNewRuleDecidesAboutTheBacklog(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.apply(tidy(comments("greet", "Hello"), comments("thank", "Thanks")))
		w.addCard()
		w.addCard("roadmap")
		w.apply(tidy("{name: welcome, on: {kinds: [card.created]}, if: {labels_none: [roadmap]}, do: {comment: Hello}}", comments("praise", "Great")))
		w.settle()
		require.ElementsMatch(t, []string{"Hello", "Great", "Other"}, w.served("c0", nil))
		require.ElementsMatch(t, []string{"Great", "Other"}, w.served("c1", nil))
	})
}

func TestA6_PruneWaitsForHeldLaunches(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.prune = true
		w.apply(tidy(launches("review"), "{name: nudge, if: {labels_all: [bug]}, for: 3d, do: {comment: Anyone}}"))
		w.addCard("bug")
		w.Drain(t, tenant)
		pruned := w.apply(tidy()).String()
		require.Contains(t, pruned, "- trigger nudge: deleted, because the file has dropped it; ends 1 timer\n")
		require.Contains(t, pruned, "~ trigger review: disabled, because the file has dropped it; holds 1 unsent launch")

		rows := w.Rows(t, tenant)
		held := slices.IndexFunc(rows, func(row trigger.Effect) bool { return row.Reason == trigger.ReasonDisabled })
		require.NotEqual(t, -1, held)
		_, err := w.Dead.Decide(t.Context(), trigger.Decision{TenantID: tenant, EffectID: rows[held].ID, Action: trigger.ActionRelease, By: "mona"})
		require.NoError(t, err)
		w.requireServed("Other", "launch")
		require.Contains(t, w.apply(tidy()).String(), "- trigger review: deleted")
	})
}

func (w *world) pausePolicy() {
	w.t.Helper()
	_, err := w.Dead.PolicyPause(w.t.Context(), tenant, "tidy", "token:mona", "checking")
	require.NoError(w.t, err)
}

func (w *world) resumePolicy(discard bool) {
	w.t.Helper()
	_, err := w.Dead.PolicyResume(w.t.Context(), tenant, "tidy", "token:mona", discard)
	require.NoError(w.t, err)
}

func TestA6_ARenameEndsNoPause(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.apply(tidy(comments("a", "Hello")))
		w.pausePolicy()
		w.backlog()
		require.Contains(t, w.apply(tidy(comments("b", "Hello"))).Notices(), "note: b: starts paused, because the policy tidy is paused by mona: checking")
		w.apply(tidy(comments("a", "Hello")))
		w.requireServed("Other")
		w.resumePolicy(false)
		w.requireServed("Hello", "Other")

		w.Edit(t, "a", func(s *trigger.Subscription) {
			s.Paused = true
			s.PausedBy = trigger.StormGuard
		})
		w.pausePolicy()
		require.Contains(t, w.apply(tidy(comments("c", "Hello"))).Notices(), "note: c: starts paused, because the dropped trigger a was paused by the storm guard")
		w.resumePolicy(false)
		require.Equal(t, []string{"bystander", "kept"}, w.running())
	})
}

func TestA6_ResumingAPolicyEndsOnlyItsPauses(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		stay := []string{comments("before", "A"), comments("meanwhile", "B"), comments("plain", "C")}
		w.apply(tidy(append(stay, comments("leaving", "D"))...))
		require.True(t, w.crashes(tidy(stay...), 1))
		w.PauseSub(t, "before")
		w.pausePolicy()
		require.Equal(t, []string{"bystander"}, w.running())
		w.PauseSub(t, "meanwhile")
		w.backlog()
		w.resumePolicy(true)
		require.Equal(t, []string{"bystander", "kept", "plain"}, w.running())
		w.requireServed("Other")
		require.Zero(t, w.Subscription(t, "before").Guard.DiscardTo)
	})
}
