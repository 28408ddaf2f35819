package procedures

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/wait"
)

const busyCards = 3

type content struct {
	Board    string    `bson:"board"               json:"board"`
	Column   string    `bson:"column"              json:"column"`
	URL      string    `bson:"url,omitempty"       json:"url,omitempty"`
	ActiveAt time.Time `bson:"active_at,omitempty" json:"active_at,omitzero"`
}

// change is a document of card_outbox, or the body of a request.
type change struct {
	ID      bson.ObjectID `bson:"_id"               json:"-"`
	Tenant  string        `bson:"tenant_id"         json:"-"`
	Key     string        `bson:"key"               json:"key"`
	Version int64         `bson:"version"           json:"version"`
	Actor   string        `bson:"actor,omitempty"   json:"actor,omitempty"`
	Create  *content      `bson:"create,omitempty"  json:"create,omitempty"`
	Import  *content      `bson:"import,omitempty"  json:"import,omitempty"`
	Move    string        `bson:"move,omitempty"    json:"move,omitempty"`
	Comment string        `bson:"comment,omitempty" json:"comment,omitempty"`
	URL     string        `bson:"url,omitempty"     json:"url,omitempty"`
}

type card struct {
	Column    string
	Version   int64
	updatedAt time.Time
}

type comment struct{ key, text string }

// app is an application whose users never rest. Each of their changes asks a rule for one comment.
type app struct {
	// send reports whether triggerd or its outbox has accepted a change.
	send func(ctx context.Context, c change) bool

	mu      sync.Mutex
	cards   map[string]card
	unsent  []change
	changes int
	flushes int
	resting bool
	// sendsURLs adds a field that chaos.PreviousRelease rejects.
	sendsURLs bool
	// comments has those of the feed, by id.
	comments map[string]comment
}

// run lets the users work, and sends their changes, until the test ends. They are slow, so that a busy machine keeps up.
func (a *app) run(t *testing.T) {
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		working := time.NewTicker(time.Second)
		defer working.Stop()
		sending := time.NewTicker(100 * time.Millisecond)
		defer sending.Stop()
		for {
			select {
			case <-t.Context().Done():
				return
			case <-working.C:
				a.work()
			case <-sending.C:
				a.flush(t.Context())
			}
		}
	})
}

func (a *app) work() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.resting {
		return
	}
	column := []string{"todo", "doing"}[a.changes%2]
	a.commit(fmt.Sprint("busy-", a.changes%busyCards), column, "/ping")
	a.changes++
}

// commit moves or creates a card. The caller holds the lock.
func (a *app) commit(key, column, text string) {
	next := card{Column: column, Version: a.cards[key].Version + 1, updatedAt: time.Now()}
	c := change{ID: bson.NewObjectID(), Tenant: tenant, Key: key, Version: next.Version, Actor: "u1", Move: column, Comment: text}
	if next.Version == 1 {
		c.Move = ""
		c.Create = &content{Board: "work", Column: column}
	}
	if a.sendsURLs {
		if c.Create != nil {
			c.Create.URL = "https://app.example/cards/" + key
		} else {
			c.URL = "https://app.example/cards/" + key
		}
	}
	a.cards[key] = next
	a.unsent = append(a.unsent, c)
}

// flush tries each unsent change once. An import replaces its card's earlier changes.
func (a *app) flush(ctx context.Context) {
	a.edit(func() { a.flushes++ })
	for _, c := range locked(a, func() []change { return slices.Clone(a.unsent) }) {
		if !a.send(ctx, c) {
			continue
		}
		a.edit(func() {
			a.unsent = slices.DeleteFunc(a.unsent, func(other change) bool {
				replaced := c.Import != nil && other.Key == c.Key && other.Version < c.Version
				return replaced || other.ID == c.ID
			})
		})
	}
}

func (a *app) edit(do func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	do()
}

func locked[T any](a *app, read func() T) T {
	a.mu.Lock()
	defer a.mu.Unlock()
	return read()
}

func (a *app) put(key, column string) { a.edit(func() { a.commit(key, column, "") }) }

func (a *app) allCards() map[string]card {
	return locked(a, func() map[string]card { return maps.Clone(a.cards) })
}

// importAll returns when triggerd or its outbox has accepted the import of each card.
func (a *app) importAll(t *testing.T) {
	t.Helper()
	a.edit(func() {
		for key, have := range a.cards {
			have.Version = max(have.Version+1, time.Now().UnixMilli())
			a.cards[key] = have
			whole := &content{Board: "work", Column: have.Column, ActiveAt: have.updatedAt}
			a.unsent = append(a.unsent, change{ID: bson.NewObjectID(), Tenant: tenant, Key: key, Version: have.Version, Import: whole})
		}
	})
	wait.Until(t, "the imports are sent", func() bool {
		return locked(a, func() bool { return !slices.ContainsFunc(a.unsent, func(c change) bool { return c.Import != nil }) })
	})
}

// awaitWork changes each busy card, and returns when the application has tried to send those changes.
func (a *app) awaitWork(t *testing.T) {
	t.Helper()
	for range busyCards {
		a.work()
	}
	begun := func() int { return locked(a, func() int { return a.flushes }) }
	from := begun()
	wait.Until(t, "a whole flush", func() bool { return begun() > from+1 })
}

// feed returns the handler of the feed.
func (a *app) feed(t *testing.T) http.HandlerFunc {
	return func(_ http.ResponseWriter, r *http.Request) {
		var launch struct {
			State   struct{ Key string }
			Comment *struct{ ID, Text string }
		}
		if assert.NoError(t, json.NewDecoder(r.Body).Decode(&launch)) && launch.Comment != nil {
			a.edit(func() { a.comments[launch.Comment.ID] = comment{key: launch.State.Key, text: launch.Comment.Text} })
		}
	}
}

// commented returns a card's key for each comment with a text.
func (a *app) commented(text string) (keys []string) {
	a.edit(func() {
		for _, c := range a.comments {
			if c.text == text {
				keys = append(keys, c.key)
			}
		}
	})
	return keys
}
