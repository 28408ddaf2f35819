//go:build soak

package compat_test

import (
	"fmt"
	"net/http"
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// A new replica joins a released one that has a paced sweep, an interrupted undo and a pull request's card.
func TestSoakBulkWorkBesideThePreviousRelease(t *testing.T) {
	t.Parallel()
	buildBinary()
	previous := chaos.BuildRelease(t, chaos.PreviousRelease)
	for name, oldStops := range map[string]bool{"the old replica stops": true, "both continue": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := beginBulk(&installation{t: t, mongo: testdb.Store(t)}, previous)
			left := readBulkWork(t, b.mongo)
			b.serve(previous, "old")
			old := b.replica
			b.serve(chaos.Binary, "new")
			if oldStops {
				wait.Until(t, "the first labels beside the new replica", func() bool { return b.labeled() > 3 })
				old.Stop(t)
			}
			b.finish(left)
			b.run(previous, "fsck")
		})
	}
}

// TestRecordBulkWork writes the baselines of TestCompat_StoredBulkWork for a new release.
func TestRecordBulkWork(t *testing.T) {
	record(t, "bulk", readBulkWork, func(in *installation, previous string) { beginBulk(in, previous) })
}

// beginBulk has a release import the pull request, and begin the undo and the sweep. No replica runs afterwards.
func beginBulk(in *installation, binary string) *bulk {
	b := newBulk(in, time.Now().Add(-time.Hour))
	b.extraEnv = append(b.extraEnv, "GITHUB_TOKEN="+githubtest.Token, "GITHUB_SECRET=the secret of the connection")
	b.install(binary, "bulk.yaml")
	wait.Until(b.t, "the import", func() bool { return len(b.cardIDs("board=hello")) == sweptIssues+1 })
	wait.Until(b.t, "the pull request's timer", func() bool { return len(b.waiting()) == 1 })
	b.interruptUndo(binary)
	b.interruptSweep()
	return b
}

// interruptUndo lets a trigger move all cards of the board work, and restores only some of them.
func (b *bulk) interruptUndo(binary string) {
	t := b.t
	for i := range mistakenCards {
		b.call(http.MethodPost, "cards", fmt.Sprintf(`{"board":"work","column":"todo","title":"Card %d"}`, i+1), nil)
	}
	inTodo := func() bool { return len(b.cardIDs("board=work&column=todo&limit=1")) > 0 }
	b.call(http.MethodPost, "subscriptions/mistake/run", `{"all":true}`, nil)
	wait.Until(t, "the wrong moves", func() bool { return !inTodo() })

	command := exec.CommandContext(t.Context(), binary, "triggers", "undo", "mistake", "--since", "1h", "--yes", "--tenant", tenant)
	command.Env = []string{"HOME=" + t.TempDir(), "TRIGGERD_SERVER=http://" + b.replica.Addr, "TRIGGERD_TOKEN=" + b.Token}
	command.Stderr = t.Output()
	if b.mongo != nil {
		b.admit("cards", bson.M{"$nor": bson.A{bson.M{"title": "Card 1", "column_id": "todo"}}})
		require.Error(t, command.Run(), "the database rejects one card")
		b.admit("cards", bson.M{})
		return
	}
	require.NoError(t, command.Start())
	wait.Until(t, "the first restored cards", inTodo)
	b.replica.Kill()
	require.Error(t, command.Wait(), "the kill came too late: record again")
	b.serve(binary, "old")
}

// interruptSweep starts the sweep, and stops the replica after one label. If the stop is late, GitHub rejects the others.
func (b *bulk) interruptSweep() {
	written := false
	b.github.Intercept(func(r githubtest.Request) *githubtest.Answer {
		if r.Operation != addLabels {
			return nil
		}
		if written {
			return &githubtest.Answer{Status: http.StatusServiceUnavailable}
		}
		written = true
		return nil
	})
	b.call(http.MethodPost, "subscriptions/stale/run", `{"all":true}`, nil)
	wait.Until(b.t, "the sweep's first label", func() bool { return b.labeled() > 0 })
	wait.Until(b.t, "the sweep's pending writes", func() bool { return len(b.cardIDs("board=hello&label=stale")) >= 10 })
	b.replica.Stop(b.t)
	b.github.Intercept(nil)
	b.earlierWrites = b.github.Count(addLabels)
}
