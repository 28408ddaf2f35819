package policies

import (
	"fmt"
	"math/rand/v2"
	"time"
)

// The comments of a chain.
const (
	sweepText      = "Swept away."
	reactionText   = "This is fixed."
	correctionText = "That was a mistake."
)

// chain is a scene in which a wrong sweep sets off other triggers, and is undone with its reactions.
type chain struct {
	drill
	rules string
	// undoAfter counts from the start of the sweep.
	undoAfter time.Duration
	// killAt is the number of the replica's steps on the store after which it dies, counted from the undo; 0 for none.
	killAt int
	// outage, if set, lasts from the sweep until the undo.
	outage incidentKind
}

// chainOf generates a chain. Each trigger waits for the label of an earlier one, and changes some other value too.
func chainOf(seed int) chain {
	r := rand.New(rand.NewPCG(uint64(seed), 0))
	c := chain{drill: drillSettings[seed%len(drillSettings)]}
	c.plots = []plot{{label: "pinned"}}
	for range pick(r, 4, 14) { // more than ten have to wait for the writes
		c.plots = append(c.plots, plot{label: pick(r, "", "bug", "urgent")})
	}
	rule := func(name, conditions, do string) {
		c.rules += fmt.Sprintf("  - {name: %s, %s, outsiders: allow, do: {%s}}\n", name, conditions, do)
	}
	rule("mistake", `on: {board: team, schedule: "0 0 29 2 *"}, if: {labels_none: [pinned]}`, "move: done, add_labels: [stale], comment: "+sweepText)
	rule("thanks", "on: {board: team, to: done}", "add_labels: [confirmed], comment: "+reactionText)
	added := []string{"confirmed", "stale"}
	for _, label := range []string{"high", "low", "waiting"}[:1+r.IntN(3)] {
		conditions := "on: {board: team}, if: {labels_all: [" + pick(r, added...) + "]}" + pick(r, "", "", ", for: 3s, when: card.finished")
		also := pick(r, "move: dropped", "remove_labels: [stale]", "remove_labels: [bug, urgent]", "assign: [writer]", `due: "2032-03-04"`, "comment: "+reactionText)
		rule(label, conditions, "add_labels: ["+label+"], "+also)
		added = append(added, label)
	}
	c.undoAfter = time.Duration(r.Int64N(int64(pick(r, time.Second, 5*time.Second, 20*time.Second, 2*time.Minute))))
	if r.IntN(2) == 0 {
		c.killAt = 1 + r.IntN(pick(r, 20, 100))
	}
	c.outage = pick(r, "", "", "", writesRejected, requestsFail)
	return c
}

func (c chain) String() string {
	return fmt.Sprintf("undo after %s, kill at step %d, outage %q, with:\n%s", c.undoAfter, c.killAt, c.outage, c.rules)
}
