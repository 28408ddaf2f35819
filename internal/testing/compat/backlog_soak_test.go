//go:build soak

package compat_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/service/seal"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmongo"
)

// A new replica joins a released one that has waiting timers, a half-finished sweep and open alerts.
func TestSoakBesideThePreviousRelease(t *testing.T) {
	t.Parallel()
	buildBinary()
	for _, r := range backlogReleases {
		t.Run(string(r), func(t *testing.T) {
			t.Parallel()
			previous := chaos.BuildRelease(t, string(r))
			for name, oldStops := range map[string]bool{"the old replica stops": true, "both continue": false} {
				t.Run(name, func(t *testing.T) {
					t.Parallel()
					store := testdb.Store(t)
					b := &backlog{t: t, storeFlags: mongoFlags(t, store)}
					lastCardID := b.begin(previous, "1m")
					b.sweepUpTo(previous, store, lastCardID)
					old := b.replica
					left := readUnfinished(t, store)
					b.serve(chaos.Binary, "new")
					if oldStops {
						old.Stop(t)
					}
					admitEvents(t, store, bson.M{})
					b.finish(left)
				})
			}
		})
	}
}

// begin starts a replica, and has it create the cards, open the alerts and start the timers. The two short timers wait for delay.
func (b *backlog) begin(binary, delay string) (lastCardID string) {
	t := b.t
	b.SealKey = seal.NewKey()
	text, err := os.ReadFile("testdata/backlog.yaml")
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "triggers.yaml")
	require.NoError(t, os.WriteFile(file, []byte(strings.ReplaceAll(string(text), "30m", delay)), 0o600))
	b.run(binary, "apply", "-f", file)
	b.Token = regexp.MustCompile(`trg_[\w-]+`).FindString(b.run(binary, "tokens", "create", "mona", "--role", "admin"))
	b.serve(binary, "old")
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
	admitEvents(b.t, store, bson.M{"card_id": bson.M{"$ne": cardID}})
	before := len(b.results())
	b.run(binary, "triggers", "run", "sweep", "--all", "--yes")
	wait.Until(b.t, "the sweep's first page", func() bool { return isHalfSwept(b.t, store) && len(b.results()) > before })
}

// admitEvents has the database reject new events that don't match a filter.
func admitEvents(t *testing.T, store *boardmongo.Store, filter bson.M) {
	t.Helper()
	command := bson.D{{Key: "collMod", Value: "board_events"}, {Key: "validator", Value: filter}}
	require.NoError(t, store.Database().RunCommand(t.Context(), command).Err())
}
