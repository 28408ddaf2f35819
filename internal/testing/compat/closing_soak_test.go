//go:build soak

package compat_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A new replica joins a released one that has a waiting closing and a locked pull request.
func TestSoakClosingBesideThePreviousRelease(t *testing.T) {
	t.Parallel()
	buildBinary()
	previous := chaos.BuildRelease(t, chaos.PreviousRelease)
	c := beginClosing(&installation{t: t, mongo: testdb.Store(t)}, previous)
	left := readClosing(t, c.mongo)
	c.serve(previous, "old")
	c.serve(chaos.Binary, "new")
	c.finish(left)
	c.run(previous, "fsck")
}

// TestRecordClosing writes the baselines of TestCompat_StoredClosing for a new release.
func TestRecordClosing(t *testing.T) {
	record(t, "closing", readClosing, func(in *installation, previous string) { beginClosing(in, previous) })
}

// beginClosing has a release lock the pull request, and warn the issue while GitHub rejects labels. No replica runs afterwards.
func beginClosing(in *installation, binary string) *closing {
	c := newClosing(in, time.Now().Add(-time.Hour))
	c.extraEnv = append(c.extraEnv, "GITHUB_TOKEN="+githubtest.Token, "GITHUB_SECRET=the secret of the connection")
	c.install(binary, "closing.yaml")
	wait.Until(c.t, "the import", func() bool { return len(c.cardIDs("board=hello")) == 2 })
	c.call(http.MethodPost, "subscriptions/lock/run", `{"all":true}`, nil)
	wait.Until(c.t, "the lock", c.pull.Locked)
	c.call(http.MethodPost, "subscriptions/warn/run", `{"all":true}`, nil)
	wait.Until(c.t, "the waiting closing", func() bool {
		var page struct {
			Items []struct{ Reason trigger.Reason }
		}
		c.call(http.MethodGet, "effects?state=waiting", "", &page)
		return len(page.Items) == 1 && page.Items[0].Reason == trigger.ReasonUnwarned
	})
	c.replica.Stop(c.t)
	return c
}
