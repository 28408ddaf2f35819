package policies

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/triggerd/triggerd/internal/testing/npm"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Whatever was paused: a gap is the pause of any rule or of the whole policy, and ends with a release or a discard.
// Afterwards exactly the unanswered warnings have led to a closing, opposing actions have followed their events, and
// the timer has reached each item.

// pausePolicy is like gapPolicy. Its rules clear and close require the label that ask sets.
const pausePolicy = `
policy: tidy
triggers:
  - {name: ask, on: {board: team, cards: all, command: needinfo}, outsiders: allow, do: {add_labels: [stale]}}
  - {name: clear, on: {board: team, cards: all, kinds: [card.activity]}, if: {labels_all: [stale]}, outsiders: allow, do: {remove_labels: [stale]}}
  - {name: close, %s: %s, if: {labels_all: [stale]}, outsiders: allow, do: {move: done}}
  - {name: author, on: {board: team, cards: all, command: author}, outsiders: allow, do: {add_labels: [waiting]}}
  - {name: ready, on: {board: team, cards: all, command: ready}, outsiders: allow, do: {remove_labels: [waiting]}}
  - {name: remind, on: {board: team, cards: all}, if: {labels_all: [feature]}, when: 'card.finished || !card.finished', for: 150s, outsiders: allow, do: {add_labels: [pinned]}}
`

const (
	pauseReleased  loss = "pause released"
	pauseDiscarded loss = "pause discarded"

	wholePolicy = "policies/tidy"
)

func pauseScenes(forge trackerKind, lost loss) *rapid.Generator[gapScene] {
	return rapid.Custom(func(t *rapid.T) gapScene {
		g := drawGap(t, forge, lost)
		g.paused = evenlyOneOf(t, wholePolicy, "subscriptions/"+evenlyOneOf(t, "ask", "clear", "close", "author", "ready", "remind"))
		for range storiesPerScene {
			onPull := rapid.Bool().Draw(t, "pull request")
			turns := rapid.Permutation(story{{by: mona, does: "/author"}, {by: mona, does: "/ready"}}).Draw(t, "turns")
			warning := evenlyOneOf(t, step{by: mona, does: asksForInfo}, step{by: otherBot, does: warns})
			reply := afterWarning(t, forge, onPull)
			steps := slices.Concat(story{{by: mona, does: "+feature"}}, turns, story{warning}, evenlyOneOf(t, reply, reply, nil))
			g.tales = append(g.tales, tale{onPull, steps})
		}
		return g
	})
}

func TestGeneratedPauses(t *testing.T) {
	tier.Slow(t)
	npm.Require(t)
	t.Parallel()
	first := int(random.Seed(t))
	for n := range random.Longer(4) {
		seed := first + n
		forge := []trackerKind{gitea, github}[seed%2]
		lost := []loss{pauseReleased, pauseDiscarded}[seed/2%2]
		t.Run(fmt.Sprint(seed, " ", forge, " ", lost), func(t *testing.T) {
			t.Parallel()
			playGap(t, pauseScenes(forge, lost).Example(seed))
		})
	}
}

// discardHeld ends the pause with a discard, and restarts the closing's timers if the response advises that.
func (r *gapRun) discardHeld() {
	got := r.Send(r.t, r.tokens[mona], http.MethodPost, "/v1/tenants/acme/"+r.plan.paused+"/resume", "", `{"held": "discard"}`)
	require.Equal(r.t, http.StatusOK, got.Status, got.Body)
	if strings.Contains(got.Body, `"timers_ended"`) {
		r.administer(http.MethodPost, "subscriptions/close/disable", "{}")
		time.Sleep(time.Second)
		r.administer(http.MethodPost, "subscriptions/close/enable", "{}")
		time.Sleep(trigger.SaveGrace) // the overdue timers wait that long
	}
}

// faultsAfterPause judges an item by its tale without the commands that were discarded.
func (r *gapRun) faultsAfterPause(item *taleItem, told tale) []string {
	rows := r.rowsByRule(item)
	ruleOf := map[string]string{asksForInfo: "ask", "/author": "author", "/ready": "ready"}
	told.steps = slices.DeleteFunc(slices.Clone(told.steps), func(s step) bool {
		return r.plan.loss == pauseDiscarded && rows[ruleOf[s.does]].State == trigger.StateDiscarded
	})
	faults := r.faultsOf(item, told)

	var last string // the rule whose value stays
	for _, s := range told.steps {
		rule := ruleOf[s.does]
		if rule != "author" && rule != "ready" {
			continue
		}
		heldAlone := r.plan.paused == "subscriptions/"+last && !rows[last].DoneAt.Before(r.recovered.Truncate(time.Millisecond))
		if passesHeld := heldAlone && rows[rule].DoneAt.Before(r.recovered); !passesHeld { // a held action blocks none
			last = rule
		}
	}
	got := item.read()
	if got["waiting"] != (last == "author") {
		faults = append(faults, "opposing actions are out of order")
	}
	if !got["pinned"] {
		faults = append(faults, "the timer has lost an item")
	}
	return faults
}

// rowsByRule returns each rule's latest row for an item.
func (r *gapRun) rowsByRule(item *taleItem) map[string]trigger.Effect {
	rows, err := r.Mem.EffectList(r.t.Context(), trigger.EffectQuery{TenantID: tenant, Limit: 1000}.Select(trigger.ViewWhole))
	require.NoError(r.t, err)
	byRule := make(map[string]trigger.Effect)
	for _, row := range rows {
		if row.Job() == trigger.JobDo && row.Event.After.External.Number == int64(item.number()) {
			byRule[tracker.NameOf(row.SubscriptionID)] = row
		}
	}
	return byRule
}
