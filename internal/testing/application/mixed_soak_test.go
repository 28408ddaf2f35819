//go:build soak

package application

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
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
		wait.Until(t, "the old replica refuses the feed: "+part, func() bool { return refusesFeed(old, part) })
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
	require.Equal(t, values{Column: "ready", Labels: []string{"bug"}}, f.app.card("T-1").normalized().values)
}

// refusesFeed reports whether a log message that begins with a word names the missing feature.
func refusesFeed(replica *chaos.Replica, word string) bool {
	for line := range strings.Lines(replica.Logged()) {
		if strings.Contains(line, `"message":"`+word) && strings.Contains(line, `requires the feature \"feed\"`) {
			return true
		}
	}
	return false
}
