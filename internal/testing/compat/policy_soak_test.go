//go:build soak

package compat_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// Each version continues the paused policy and the dormant card of the other.
func TestSoakPolicyBesideThePreviousRelease(t *testing.T) {
	t.Parallel()
	buildBinary()
	previous := chaos.BuildRelease(t, chaos.PreviousRelease)
	explicit := []string{
		"for: 30d", "for: 30d\n        when: '!card.finished'",
		"import_closed: true", "import_closed: true\n        comments: false\n        commands: false\n        blockers: false",
	}
	t.Run("a new replica joins", func(t *testing.T) {
		t.Parallel()
		p := beginPolicy(&installation{t: t, mongo: testdb.Store(t), explicit: explicit}, previous)
		left := readPolicy(t, p.mongo)
		p.serve(previous, "old")
		p.serve(chaos.Binary, "new")
		p.finish(left)
		p.run(previous, "fsck")
	})
	t.Run("a rollback", func(t *testing.T) {
		t.Parallel()
		p := beginPolicy(&installation{t: t, mongo: testdb.Store(t), explicit: explicit}, chaos.Binary)
		left := readPolicy(t, p.mongo)
		p.serve(previous, "old")
		p.finish(left)
		p.run(previous, "fsck")
	})
}

// TestRecordPolicy writes the baselines of TestCompat_StoredPolicy for a new release.
func TestRecordPolicy(t *testing.T) {
	record(t, "policy", readPolicy, func(in *installation, previous string) { beginPolicy(in, previous) })
}

// beginPolicy has a binary import the issues, start a timer, pause the policy and hold an action. No replica runs afterwards.
func beginPolicy(in *installation, binary string) *policy {
	p := newPolicy(in, time.Now().Add(-time.Hour))
	p.install(binary, "policy.yaml")
	wait.Until(p.t, "the import", func() bool { return len(p.cardIDs("board=hello")) == 2 })
	var card struct{ ID string }
	p.call(http.MethodPost, "cards", `{"board":"hello","column":"todo","title":"Local","labels":["watched"]}`, &card)
	wait.Until(p.t, "the timer", func() bool { return len(p.waiting()) == 1 })
	p.call(http.MethodPost, "subscriptions/separate/pause", `{}`, nil)
	p.call(http.MethodPost, "policies/housekeeping/pause", `{"note":"under review"}`, nil)
	p.call(http.MethodPost, "cards/"+card.ID+"/labels", `{"add":["seen"]}`, nil)
	wait.Until(p.t, "the held action", func() bool {
		var page struct{ Items []struct{ ID string } }
		p.call(http.MethodGet, "effects?state=held", "", &page)
		return len(page.Items) == 1
	})
	p.replica.Stop(p.t)
	return p
}
