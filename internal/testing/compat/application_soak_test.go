//go:build soak

package compat_test

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// Each version continues the keyed cards, the feed, the member's trigger and the rate of the other.
func TestSoakApplicationBesideThePreviousRelease(t *testing.T) {
	t.Parallel()
	buildBinary()
	previous := chaos.BuildRelease(t, chaos.PreviousRelease)
	explicit := []string{"for: 30d", "for: 30d, when: '!card.finished'"}
	t.Run("a new replica joins", func(t *testing.T) {
		t.Parallel()
		a := beginApplication(&installation{t: t, mongo: testdb.Store(t), explicit: explicit}, previous)
		left := readApplication(t, a.mongo)
		a.serve(previous, "old")
		a.serve(chaos.Binary, "new")
		a.finish(left)
		a.checkBurst()
		a.run(previous, "fsck")
	})
	t.Run("a rollback", func(t *testing.T) {
		t.Parallel()
		a := beginApplication(&installation{t: t, mongo: testdb.Store(t), explicit: explicit}, chaos.Binary)
		left := readApplication(t, a.mongo)
		a.serve(previous, "old")
		a.finish(left)
		a.run(previous, "fsck")
	})
}

// TestRecordApplication writes the baselines of TestCompat_StoredApplication for a new release.
func TestRecordApplication(t *testing.T) {
	record(t, "application", readApplication, func(in *installation, previous string) { beginApplication(in, previous) })
}

// beginApplication has a binary store keyed cards behind a paused feed, a member's trigger and bot, and a launch that
// waits for its rate. On MongoDB, the outbox has a new, a waiting and a rejected change. No replica runs afterwards.
func beginApplication(in *installation, binary string) *application {
	a := newApplication(in)
	t := a.t
	// An offered action would wait for the paused feed, and not for its rate. finish offers the bot.
	a.install(binary, "application.yaml", "http://application.example", a.url, "for_members: true, ", "")
	a.MemberToken = tokenText.FindString(a.command(binary, "tokens", "create", "ada", "--role", "member", "--tenant", tenant))
	member := *a.installation
	member.Token = a.MemberToken
	member.call(http.MethodPost, "bots", `{"name":"customer","url":"https://customer.example/hook"}`, nil)
	member.call(http.MethodPost, "subscriptions", `{"name":"claim","on":{"board":"work"},"if":{"labels_all":["bug"]},"do":{"assign":["ada"]}}`, nil)

	a.call(http.MethodPut, "bots/app/pause", `{}`, nil)
	a.replica.Stop(t) // a new replica knows the pause at once
	a.serve(binary, "old")
	a.call(http.MethodPost, "card-changes", createFirst, nil)
	wait.Until(t, "the first launch", func() bool { return len(a.limitedKeys()) == 1 })
	a.call(http.MethodPost, "card-changes", `{"key":"T-3","version":1,"create":{"board":"work","column":"todo"}}`, nil)
	a.call(http.MethodPost, "card-changes", `{"key":"T-3","version":2,"delete":true}`, nil)
	a.call(http.MethodPost, "card-changes", `{"key":"T-2","version":1,"actor":"u1","create":{"board":"work","column":"ready"}}`, nil)
	wait.Until(t, "the second launch waits", func() bool { return slices.Equal(a.causes("notify"), []string{"rate"}) })
	if a.mongo != nil {
		a.insert(`{"key":"T-1","version":3,"move":"done"}`)
		a.insert(`{"key":"T-5","version":1,"create":{"board":"work","column":"todo","due":"soon"}}`)
		wait.Until(t, "both changes are stuck", func() bool { return a.inOutbox(bson.M{"_cause": bson.M{"$exists": true}}) == 2 })
	}
	a.replica.Stop(t)
	if a.mongo != nil {
		a.insert(`{"key":"T-4","version":1,"create":{"board":"work","column":"todo"}}`)
	}
	return a
}

// checkBurst checks that all replicas together apply each change of a burst once, and keep to the rate of five a second.
func (a *application) checkBurst() {
	const cards = 60
	want := a.limitedKeys()
	before := len(want)
	for i := range cards {
		key := fmt.Sprint("B-", i)
		want = append(want, key)
		a.insert(fmt.Sprintf(`{"key":%q,"version":1,"create":{"board":"work","column":"todo"}}`, key))
		a.insert(fmt.Sprintf(`{"key":%q,"version":2,"actor":"u1","move":"ready","add_labels":["bug"]}`, key))
	}
	for _, key := range want[before:] {
		a.awaitState(key, 2, "ready", "ada")
	}
	wait.Until(a.t, "the burst's launches", func() bool { return len(a.limitedKeys()) >= len(want) })
	assert.ElementsMatch(a.t, want, a.limitedKeys())

	// The first five may be sent at once, and the others take eleven seconds. One more allows for a late first request.
	a.mu.Lock()
	defer a.mu.Unlock()
	took := a.limited[len(a.limited)-1].at.Sub(a.limited[before].at)
	assert.Greater(a.t, took, 10*time.Second)
}
