//go:build soak

package application

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/exceptions"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// roughHistory is a history on two replicas that are killed again and again.
type roughHistory struct {
	*fleet
	random   *rand.Rand
	replicas [2]*chaos.Replica
	// committed has the changes since the latest repair, whose versions begin at repairedAt.
	committed  []change
	repairedAt int64
	// newDatabase returns the name of the database for a restore.
	newDatabase func() string
	// disturb, if set, begins a fault that lasts for the rest of a period of work.
	disturb func() (stop func())
	tally   *exceptions.Tally
}

func TestSoakCopiesAgree(t *testing.T) {
	h := &roughHistory{fleet: newFleet(t), random: rand.New(rand.NewPCG(random.Seed(t), 1))}
	h.newDatabase = func() string { return testdb.Name(t) }
	h.play()
}

func (h *roughHistory) play() {
	h.tally = exceptions.Enforce(h.t)
	h.startBoth()
	h.apply(fmt.Sprintf(baseConfig, h.appURL) + feed + rules)
	h.work(15)

	archive := filepath.Join(h.t.TempDir(), "backup.gz")
	h.run("backup " + archive)
	h.app.mu.Lock()
	appBackup := maps.Clone(h.app.cards)
	h.app.mu.Unlock()
	h.work(25)
	h.check("after kills")

	h.restore(archive)
	h.work(25) // the application doesn't know yet
	h.repair()
	h.run("resume --fleet")
	h.work(25)
	h.check("after the restore of triggerd")

	h.app.mu.Lock()
	h.app.cards = appBackup
	h.app.mu.Unlock()
	h.repair()
	h.work(15)
	h.check("after the restore of the application")
	h.run("fsck")
}

func (h *roughHistory) startBoth() {
	for i := range h.replicas {
		h.replicas[i] = h.start(chaos.Binary)
	}
}

// work changes some cards, undoes a rule, and kills each replica. Changes reach the outbox late, out of order and twice.
func (h *roughHistory) work(cards int) {
	const changes, delayed = 200, 5
	var unsent []change
	if worked := len(h.committed) > 0; worked && h.disturb != nil { // at first, the collections are empty
		defer h.disturb()()
	}
	for i := range changes {
		c := h.app.work(h.random, fmt.Sprint("T-", h.random.IntN(cards)))
		h.committed = append(h.committed, c)
		for unsent = append(unsent, c); len(unsent) > delayed; {
			n := h.random.IntN(len(unsent))
			h.insert(unsent[n])
			if h.random.IntN(4) > 0 {
				unsent = slices.Delete(unsent, n, n+1)
			}
		}
		time.Sleep(time.Duration(h.random.IntN(60)) * time.Millisecond)
		switch i {
		case 70:
			h.undo("claim")
		case 110, 171:
			h.replicas[i%2].Kill()
			h.replicas[i%2] = h.start(chaos.Binary)
		}
	}
	for _, c := range unsent {
		h.insert(c)
	}
}

func (h *roughHistory) restore(archive string) {
	for _, replica := range h.replicas {
		replica.Kill()
	}
	h.database = h.database.Client().Database(h.newDatabase())
	h.run("restore " + archive)
	store, err := boardmongo.Connect(h.t.Context(), boardmongo.Params{URI: h.uri, Database: h.database.Name()})
	require.NoError(h.t, err)
	h.t.Cleanup(func() { require.NoError(h.t, store.Close(context.Background())) })
	h.store = store
	h.startBoth()
}

// repair follows the guide: it imports each card above both versions, and deletes the rest.
func (h *roughHistory) repair() {
	h.repairedAt = time.Now().UnixMilli()
	h.committed = nil
	keys := slices.Collect(maps.Keys(h.keyedCards()))
	h.app.mu.Lock()
	keys = slices.AppendSeq(keys, maps.Keys(h.app.cards))
	h.app.mu.Unlock()
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		c := change{Key: key, Version: h.repairedAt, Delete: !h.app.card(key).exists}
		if !c.Delete {
			c.Import = &wholeCard{}
		}
		c = h.app.commit(c)
		h.committed = append(h.committed, c)
		h.insert(c)
	}
}

func (h *roughHistory) check(when string) {
	h.awaitRest()
	events := h.changesOfCards()
	h.checkCopies(h.app)
	h.checkComments(h.app, events)
	events = slices.DeleteFunc(events, func(e trigger.Event) bool { return !e.FromApplication() || e.Change.Version < h.repairedAt })
	owed := h.withoutOvertaken(events)
	h.checkApplied(owed, events)
	h.t.Logf("%s: %d changes applied, %d overtaken, %d replicas started", when, len(owed), len(h.committed)-len(owed), h.started)
}

// withoutOvertaken removes the changes without an event that directly precede an import or a deletion.
func (h *roughHistory) withoutOvertaken(events []trigger.Event) (owed []change) {
	overtaken := make(map[string]bool)
	for _, c := range slices.Backward(h.committed) {
		id := tracker.KeyedCardID(c.Key)
		logged := slices.ContainsFunc(events, func(e trigger.Event) bool { return e.CardID == id && e.Change.Version == c.Version })
		if !h.tally.Excepts("overtakenChange", !logged && overtaken[id]) {
			owed = append(owed, c)
			overtaken[id] = c.passesGaps()
		}
	}
	slices.Reverse(owed)
	return owed
}
