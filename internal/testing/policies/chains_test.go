package policies

import (
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/undo"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/npm"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const usualChains = 6

// chainTally sums up what the undos of all scenes have met.
type chainTally struct {
	undo.Summary
	played, interrupted int
}

func TestGeneratedChains(t *testing.T) { //nolint:tparallel // the scenes add to common counts
	tier.Slow(t)
	t.Parallel()
	first := int(random.Seed(t))
	var tally chainTally
	for n := range random.Longer(usualChains) {
		c := chainOf(first + n)
		t.Run(fmt.Sprint(first+n, " ", c.tracker, " ", c.feed), func(t *testing.T) {
			tally.played++
			synctest.Test(t, func(t *testing.T) { playChain(t, c, &tally) })
		})
	}
	t.Logf("%d scenes, %d undos killed, %d cards restored. %s", tally.played, tally.interrupted, tally.Cards, tally.Consequences(true))
	usualSeeds := first == 1 && tally.played == usualChains
	if usualSeeds || tally.played >= manyScenes {
		assert.NotContains(t, []int{tally.interrupted, tally.Cards, tally.Corrections, tally.Ended.Actions, tally.Ended.Comments}, 0)
	}
}

// A reaction removes the sweep's label, and GitHub's pacing delays that write until both undos have ended.
func TestA5_ARepeatedUndoKeepsTheWriteThatRestoresALabel(t *testing.T) {
	tier.Slow(t)
	npm.Require(t)
	t.Parallel()
	c := chainOf(9164331588471351778)
	require.Contains(t, c.rules, "remove_labels: [stale]")
	c.killAt = math.MaxInt32 // after the first undo
	synctest.Test(t, func(t *testing.T) { playChain(t, c, &chainTally{}) })
}

// chainRun plays a chain.
type chainRun struct {
	*drillRun
	chain  chain
	faults *enginetest.Faults
	tally  *chainTally
	killed atomic.Bool
}

// RoundTrip reaches the server. A killed replica loses its webhooks.
func (r *chainRun) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := serverProxy{r.drillRun}.RoundTrip(request)
	if err == nil && r.killed.Load() && request.URL.Path == hookPath {
		response.StatusCode = http.StatusOK
	}
	return response, err
}

func playChain(t *testing.T, c chain, tally *chainTally) {
	t.Helper()
	r := &chainRun{drillRun: newDrillRun(t, c.drill, virtualTimes), chain: c, tally: tally}
	r.faults = &enginetest.Faults{Store: r.Mem}
	r.replicaStore = r.faults
	r.URL = virtualURL
	r.Client.Transport = r
	r.useStandIn()
	defer r.courier.sending.Wait()
	r.importIssues()
	defer r.stopServer()
	r.apply("triggers:\n" + c.rules)
	before := r.endings()

	outage := incident{kind: c.outage}
	r.begin(outage)
	r.call(mona, http.MethodPost, "subscriptions/mistake/run", object{})
	time.Sleep(c.undoAfter)
	r.end(outage)
	r.edit(r.issues[0], "+"+closed) // a person rightly finishes the pinned issue
	if c.killAt > 0 {
		r.killDuringUndo()
	}
	require.True(t, r.tryUndo(), r.Logs.String())
	undone := time.Now()
	r.awaitRest()

	after := r.endings()
	assert.True(t, after[0].state[closed] && after[0].state["confirmed"], "the reaction to the person stays\n%s%s", c, after[0].timeline())
	for i := 1; i < len(after); i++ {
		r.requireRestored(before[i], after[i], undone)
	}
}

// tryUndo reports whether an undo of the default period, with all options, has finished.
func (r *chainRun) tryUndo() bool {
	const body = `{"reactions":true,"comment":"` + correctionText + `"}`
	for next := ""; ; {
		got := r.Send(r.t, r.tokens[mona], http.MethodPost, "/v1/tenants/acme/subscriptions/mistake/undo?continue="+next, "", body)
		if got.Status != http.StatusOK {
			return false
		}
		var step undo.Summary
		require.NoError(r.t, json.Unmarshal([]byte(got.Body), &step))
		r.tally.Add(&step)
		if next = step.Next; next == "" {
			return true
		}
	}
}

// killDuringUndo cuts the replica off from the store, so that its claims and pending events stay. It starts another one.
func (r *chainRun) killDuringUndo() {
	var steps atomic.Int64
	r.faults.SetCut(func(string) error {
		if steps.Add(1) >= int64(r.chain.killAt) {
			r.killed.Store(true)
			return enginetest.ErrCut
		}
		return nil
	})
	if !r.tryUndo() {
		r.tally.interrupted++
	}
	steps.Add(int64(r.chain.killAt))
	r.stopServer()
	r.replicaStore = nil
	r.startServer()
	r.killed.Store(false)
}

// awaitRest waits until the person's close has arrived, and the paced writes have ended.
func (r *chainRun) awaitRest() {
	busy := func(e *ending) bool {
		unseen := e.state[closed] && !boardFacts(e.card.Snapshot())[closed]
		return unseen || slices.ContainsFunc(e.rows, func(row trigger.Effect) bool { return row.State.Live() })
	}
	for range 20 {
		time.Sleep(90 * time.Second)
		if !slices.ContainsFunc(r.endings(), busy) {
			return
		}
	}
}

// requireRestored judges an issue that no person has touched.
func (r *chainRun) requireRestored(before, after *ending, undone time.Time) {
	t := r.t
	story := fmt.Sprintf("%s, undone at %s; %s%s", after.title, undone.Sub(r.began), r.chain, after.timeline())
	require.Equal(t, before.state, after.state, "the issue: %s", story)
	require.Equal(t, before.state, boardFacts(after.card.Snapshot()), "the card: %s", story)
	require.Equal(t, before.card.ColumnID, after.card.ColumnID, story)
	require.Equal(t, before.card.Due, after.card.Due, story)

	texts := strings.Join(after.texts, "\n")
	inDoubt := slices.ContainsFunc(after.rows, func(row trigger.Effect) bool {
		return row.Event.Actor.Name == "mistake" && !row.Posted.Comment.Began.IsZero() && row.Posted.Comment.Digest == ""
	})
	corrections := strings.Count(texts, sweepText)
	reopened := false
	for _, c := range after.changes {
		reopened = reopened || (c.before[closed] && !c.after[closed] && !before.state[closed])
	}
	if excepts("commentInDoubt", inDoubt) || reopened {
		corrections = 1
	}
	require.Equal(t, corrections, strings.Count(texts, correctionText), "the corrections: %s", story)
	for _, c := range after.changes {
		if !c.at.After(undone) {
			continue
		}
		require.True(t, c.comment == "" || strings.Contains(c.comment, correctionText), "a late comment: %s", story)
		for _, fact := range append([]string{closed, "@writer"}, labels...) {
			require.Contains(t, []bool{c.before[fact], before.state[fact]}, c.after[fact], "a late write of %s: %s", fact, story)
		}
	}
	for i := range after.rows {
		require.True(t, after.rows[i].State.Over(), "an unfinished row: %s", story)
	}
}
