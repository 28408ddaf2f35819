//go:build soak

package compat_test

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmongo"
)

// A new replica joins a released one that has waiting timers, a half-finished sweep and open alerts.
func TestSoakBesideThePreviousRelease(t *testing.T) {
	t.Parallel()
	buildBinary()
	previous := chaos.BuildRelease(t, chaos.PreviousRelease)
	for name, oldStops := range map[string]bool{"the old replica stops": true, "both continue": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			store := testdb.Store(t)
			b := &backlog{&installation{t: t, mongo: store}}
			lastCardID := b.begin(previous, "1m")
			b.sweepUpTo(previous, store, lastCardID)
			old := b.replica
			left := readUnfinished(t, store)
			b.serve(chaos.Binary, "new")
			if oldStops {
				old.Stop(t)
			}
			b.admit("board_events", bson.M{})
			b.finish(left)
		})
	}
}

// begin starts a replica, and has it create the cards, open the alerts and start the timers. The two short timers wait for delay.
func (b *backlog) begin(binary, delay string) (lastCardID string) {
	t := b.t
	b.install(binary, "backlog.yaml", "30m", delay)
	var last struct{ ID string }
	for i := range backlogCards {
		b.call(http.MethodPost, "cards", fmt.Sprintf(`{"board":"work","column":"todo","title":"Card %d"}`, i+1), &last)
	}
	for _, bot := range []string{"repaired", "broken"} { // only now, because the alerts' cards take numbers too
		b.call(http.MethodPut, "bots/"+bot+"/pause", `{"note":"maintenance"}`, nil)
	}
	wait.Until(t, "the alerts", func() bool { return len(b.results()) == 2 })
	b.call(http.MethodPost, "cards", `{"board":"timed","column":"todo","title":"Quiet","due":"2037-03-31"}`, nil)
	wait.Until(t, "the timers", func() bool { return len(b.waiting()) == 3 })
	return last.ID
}

// sweepUpTo starts the sweep, which can't get past a card because the database rejects that card's events.
func (b *backlog) sweepUpTo(binary string, store *boardmongo.Store, cardID string) {
	b.admit("board_events", bson.M{"card_id": bson.M{"$ne": cardID}})
	before := len(b.results())
	b.run(binary, "triggers", "run", "sweep", "--all", "--yes")
	wait.Until(b.t, "the sweep's first page", func() bool { return isHalfSwept(b.t, store) && len(b.results()) > before })
}

// TestRecordBacklog writes the baselines of TestCompat_StoredBacklog for a new release.
func TestRecordBacklog(t *testing.T) {
	record(t, "backlog", readUnfinished, func(in *installation, previous string) {
		b := &backlog{in}
		lastCardID := b.begin(previous, "30m")
		if b.mongo != nil {
			b.sweepUpTo(previous, b.mongo, lastCardID)
			b.replica.Kill()
			return
		}
		b.killDuringSweep(previous)
	})
}

// killDuringSweep starts the sweep on an embedded store, again and again, until a kill falls between its two pages.
func (b *backlog) killDuringSweep(binary string) {
	t := b.t
	b.replica.Stop(t)
	unswept, err := os.ReadFile(b.file)
	require.NoError(t, err)
	wait.Until(t, "a kill between the pages", func() bool {
		require.NoError(t, os.WriteFile(b.file, unswept, 0o600))
		b.serve(binary, "old")
		b.call(http.MethodPost, "subscriptions/sweep/run", `{"all":true}`, nil)
		deadline := time.Now().Add(wait.Deadline)
		for !b.hasSweptCard() { // any pause is longer than a page takes
			require.True(t, time.Now().Before(deadline), "the sweep begins")
		}
		b.replica.Kill()
		return inspect(b.installation, isHalfSwept)
	})
}

// hasSweptCard reports whether the log no longer ends with the creation of the timers' card.
func (b *backlog) hasSweptCard() bool {
	var page struct{ Items []struct{ Card string } }
	b.call(http.MethodGet, "events?order=desc&limit=1", "", &page)
	card := page.Items[0].Card
	return card != "" && !strings.HasPrefix(card, "timed-")
}
