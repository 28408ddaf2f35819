//go:build soak

package compat_test

import (
	"net/http"
	"strings"
	"testing"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// Each version continues the declared boards, the compact feed and the members' usage of the other.
func TestSoakDeclaredBoardsBesideThePreviousRelease(t *testing.T) {
	t.Parallel()
	buildBinary()
	previous := chaos.BuildRelease(t, chaos.PreviousRelease)
	t.Run("a new replica joins", func(t *testing.T) {
		t.Parallel()
		a := beginDeclared(&installation{t: t, mongo: testdb.Store(t)}, previous)
		a.serve(previous, "old")
		a.serve(chaos.Binary, "new")
		a.finishDeclared()
		a.run(previous, "fsck")
	})
	t.Run("a rollback", func(t *testing.T) {
		t.Parallel()
		a := beginDeclared(&installation{t: t, mongo: testdb.Store(t)}, chaos.Binary)
		a.serve(previous, "old")
		a.finishDeclared()
		a.run(previous, "fsck")
	})
}

// TestRecordDeclaredBoards writes the baselines of TestCompat_StoredDeclaredBoards for a new release.
func TestRecordDeclaredBoards(t *testing.T) {
	record(t, "declared", readDeclared, func(in *installation, previous string) { beginDeclared(in, previous) })
}

// beginDeclared has a binary store a declared board with a retired column, a retired board, a marked trigger, and a
// member's run whose result waits in a paused feed. On MongoDB, the outbox has a new and a rejected snapshot.
func beginDeclared(in *installation, binary string) *application {
	a := newApplication(in)
	t := a.t
	a.install(binary, "declared.yaml", "http://application.example", a.url)
	firstSnapshot := strings.NewReplacer(
		`"version":2`, `"version":1`,
		`"columns":[`, `"columns":[{"id":"old","name":"Old"},`,
		`"people":[`, `"people":[{"id":"u2","name":"Ada"},`,
	).Replace(secondSnapshot)
	a.call(http.MethodPost, "board-changes", firstSnapshot, nil)
	a.call(http.MethodPost, "board-changes", `{"board":"gone","version":1,"delete":true}`, nil)

	a.MemberToken = tokenText.FindString(a.command(binary, "tokens", "create", "ada", "--role", "member", "--tenant", tenant))
	member := *a.installation
	member.Token = a.MemberToken
	member.call(http.MethodPost, "subscriptions", `{"name":"claim","on":{"board":"work","to":"ready"},"do":{"assign":["Mona"],"add_labels":["High"]}}`, nil)
	member.call(http.MethodPost, "subscriptions", `{"name":"departed","on":{"kinds":["card.commented"]},"do":{"assign":["Ada"]}}`, nil)

	a.call(http.MethodPut, "bots/app/pause", `{}`, nil)
	a.replica.Stop(t) // a new replica knows the pause at once
	a.serve(binary, "old")
	a.call(http.MethodPost, "card-changes", `{"key":"T-1","version":1,"actor":"u1","create":{"board":"work","column":"ready","labels":["low"]}}`, nil)
	a.call(http.MethodPost, "card-changes", `{"key":"T-2","version":1,"create":{"board":"work","column":"old","labels":["low"]}}`, nil)
	a.call(http.MethodPost, "board-changes", secondSnapshot, nil)
	wait.Until(t, "the member's action", func() bool { return len(a.cardIDs("label=high")) == 1 })
	wait.Until(t, "the run is counted", func() bool { return a.memberRuns() == 1 })
	if a.mongo != nil {
		a.insertBoard("bad", 1, "soon")
		wait.Until(t, "the snapshot is rejected", func() bool { return a.inBoardOutbox(bson.M{"_cause": bson.M{"$exists": true}}) == 1 })
	}
	a.replica.Stop(t)
	if a.mongo != nil {
		a.insertBoard("later", 1, "https://app.example/${card.key}")
	}
	return a
}
