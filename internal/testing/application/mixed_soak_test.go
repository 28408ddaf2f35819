//go:build soak

package application

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func TestSoakKeyedCardsBesideRelease09(t *testing.T) {
	previous := chaos.BuildRelease(t, "a062bd36")
	f := newFleet(t)
	current := f.start(chaos.Binary)
	f.apply(fmt.Sprintf(baseConfig, f.appURL) + "  []")
	f.run("triggers create sync --feed --bot app")
	assert.Contains(t, f.run("triggers ls"), "a keyed card changes")
	f.run("pause --bot app")
	current.Stop(t) // a new replica knows the pause at once
	current = f.start(chaos.Binary)
	f.insert(f.app.commit(change{Key: "T-1", Create: newCard("todo")}))
	wait.Until(t, "the feed's launch is queued", func() bool { return f.count("effects?state=pending") == 1 })
	current.Stop(t)
	f.run("resume --bot app")

	labeling := f.app.commit(change{Key: "T-1", AddLabels: []string{"bug"}})
	f.insert(labeling)
	old := f.start(previous)
	status, _ := f.request("POST card-changes", asJSON(t, labeling))
	assert.Equal(t, http.StatusNotFound, status)
	status, _ = f.request("POST subscriptions", `{"name": "second", "feed": true, "bot": "app"}`)
	assert.Equal(t, http.StatusUnprocessableEntity, status)
	status, text := f.request("POST subscriptions/sync/run", `{"all": true}`)
	assert.Equal(t, http.StatusConflict, status, text)

	// The old replica's writes keep the fields that it doesn't know.
	f.call("POST cards/"+tracker.KeyedCardID("T-1")+"/move", `{"column": "ready"}`)
	f.call("POST cards", `{"board": "work", "column": "todo", "title": "Without a key"}`)
	for _, part := range []string{"tail", "effect"} {
		wait.Until(t, "the old replica refuses the feed: "+part, func() bool { return refuses(old, part, "feed") })
	}
	f.call("POST subscriptions/sync/pause", "{}")
	f.call("POST subscriptions/sync/resume", "{}")
	assert.Equal(t, 1, f.count("effects"), "it has matched an event")
	assert.Zero(t, f.count("effects?state=done"), "it has ended the feed's launch")
	assert.EqualValues(t, 1, f.inOutbox(bson.M{"_rejected": nil}), "it has read the outbox")

	f.start(chaos.Binary)
	f.call("DELETE cards/work-2", "")
	f.awaitRest()
	f.checkCopies(f.app)
	require.Equal(t, values{Column: "ready", Labels: []string{"bug"}}, f.app.card("T-1").sorted())
}

// refuses reports whether a log message that begins with a word names a missing feature.
func refuses(replica *chaos.Replica, word, feature string) bool {
	for line := range strings.Lines(replica.Logged()) {
		if strings.Contains(line, `"message":"`+word) && strings.Contains(line, `requires the feature \"`+feature+`\"`) {
			return true
		}
	}
	return false
}

func TestSoakDeclaredBoardsBesideRelease010(t *testing.T) {
	previous := chaos.BuildRelease(t, "c73e7325")
	for feature, use := range map[string]func(*fleet){
		"compact_feed": func(f *fleet) { f.run("triggers edit sync --compact --tenant home") },
		"declared_boards": func(f *fleet) {
			f.call("POST board-changes", `{"board": "work", "version": 1, "columns": [{"id": "review"}, {"id": "done"}]}`)
		},
	} {
		t.Run(feature, func(t *testing.T) {
			f := newFleet(t)
			current := f.start(chaos.Binary)
			f.apply(fmt.Sprintf(baseConfig, f.appURL) + feed + closer)
			f.apply(fmt.Sprintf(plainTenant, f.appURL))
			use(f)
			f.call("POST card-changes", asJSON(t, f.app.commit(change{Key: "T-1", Actor: "u1", Create: newCard("review")})))
			f.awaitRest()
			f.run("pause --bot app --tenant home")
			current.Stop(t) // a new replica knows the pause at once
			current = f.start(chaos.Binary)
			f.call("POST card-changes", asJSON(t, f.app.commit(change{Key: "T-1", AddLabels: []string{"bug"}})))
			wait.Until(t, "the feed's launch is queued", func() bool { return f.count("effects?state=pending") == 1 })
			rows := f.count("effects")

			// This event is in the log, and no replica has matched it.
			current.Stop(t)
			_, err := engine.ApplyCardChange(t.Context(), f.store, board.New(f.store, zerolog.Nop()), tenant, tracker.CardChange{
				Key: "T-1", Version: f.app.commit(change{Key: "T-1", Move: "review"}).Version, Actor: "u1", Move: "review",
			})
			require.NoError(t, err)
			f.run("resume --bot app --tenant home")

			old := f.start(previous)
			for _, part := range []string{"tail", "effect"} {
				wait.Until(t, "the old replica refuses the feature: "+part, func() bool { return refuses(old, part, feature) })
			}
			const plain = "/v1/tenants/plain/"
			f.call("POST "+plain+"card-changes", asJSON(t, f.app.commit(change{Key: "P-1", Actor: "u1", Create: newCard("review")})))
			wait.Until(t, "the old replica serves the other tenant", func() bool { return f.app.card("P-1").Column == "done" })
			assert.Equal(t, rows, f.count("effects"), "it has matched an event")
			assert.Equal(t, rows-1, f.count("effects?state=done"), "it has ended the feed's launch")

			f.start(chaos.Binary)
			f.awaitRest()
			assert.Equal(t, values{Column: "done", Labels: []string{"bug"}}, f.app.card("T-1").sorted())
		})
	}
}

// plainTenant takes the URL of its feed, and uses nothing that 0.10.0 lacks.
const plainTenant = `
tenants:
  - id: plain
    boards: [{name: work, columns: [{id: review}, {id: done}]}]
    bots: [{name: app, url: %q, secret: {env: SECRET}}]
    triggers:
      - {name: sync, feed: true, bot: app}
      - {name: close, on: {board: work, to: review}, do: {move: done}}
`
