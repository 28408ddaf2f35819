package outsiders

import (
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/undo"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

// mistake takes the label agent and the column from the card.
var mistake = acting("mistake", `{"move":"review","remove_labels":["agent"],"add_labels":["stale"]}`)

// undo is a maintainer's undo of mistake.
func (w *world) undo() {
	w.t.Helper()
	var sum undo.Summary
	for first := true; first || sum.Next != ""; first = false {
		sum.Add(new(decode[undo.Summary](w.t, w.post("subscriptions/mistake/undo?continue="+sum.Next, `{"since":"1h"}`))))
	}
	require.Equal(w.t, 1, sum.Cards)
}

// checkUndo follows a deed with an action and its undo, which must leave all that decides about trust as it was.
func checkUndo(w *world) {
	before := w.card()
	mistake(w)
	rows := len(w.rows(""))
	approvals := w.card().Approvals
	w.undo()
	after := w.card()
	assert.Len(w.t, w.rows(""), rows)
	assert.ElementsMatch(w.t, before.Setters, after.Setters)
	assert.ElementsMatch(w.t, approvals, after.Approvals)
}

// An undo restores a label, which starts the timer of an action, which fires a bot.
func TestW15_TheTimerOfAnUndoKeepsTheOutsider(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	var all sync.WaitGroup
	for provider, newIssue := range providers {
		for _, name := range []string{"sets a label in the form", "labels a member's issue"} {
			check := func(t *testing.T) {
				w := newWorld(t, newIssue)
				deeds[name].play(w)
				mistake(w)
				w.trigger("timer", `"on":{"board":"work"},"if":{"labels_all":["agent"]},"for":"1s","outsiders":"allow","do":{"add_labels":["go"]}`)
				w.trigger("start", `"bot":"agent","if":{"labels_all":["go"]}`)
				w.undo()
				assert.Equal(t, unapproved, w.result("start"))
			}
			if allows(deeds[name].on, provider) {
				all.Go(func() { t.Run(provider+": "+name, check) })
			}
		}
	}
	all.Wait()
}
