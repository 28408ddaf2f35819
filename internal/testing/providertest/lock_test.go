package providertest

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

const lockOld = `name: lock, on: {board: conformance, cards: all}, when: "card.finished && !card.locked", ` +
	`do: {comment: Locking., lock: true, lock_reason: TOO_HEATED}, idle: `

// closedIssue returns the issue "one", once its card is finished.
func (h *housekeeping) closedIssue() thread {
	issue := h.issue("one")
	h.untilIn("one", "backlog")
	issue.finish()
	h.untilIn("one", "done")
	return issue
}

func TestAClosedIssueGetsItsCommentAndThenItsLock(t *testing.T) {
	t.Parallel()
	keepHouse(t, locksClosedIssue, byPolls, byWebhooks)
}

func locksClosedIssue(t *testing.T, h *housekeeping) {
	h.editHook(func(hook *trigger.Hook) { hook.Attribution = new(false) })
	issue := h.closedIssue()
	require.NotContains(t, h.rule(lockOld+"3s"), "do.lock:", "a warning")
	h.until("the lock", issue.locked)
	require.Regexp(t, `^Locking\.(\s*<!--.*-->)+$`, strings.Join(issue.comments(), "|"))
	require.Equal(t, "too heated", strings.ToLower(issue.lockReason()))
	time.Sleep(h.echoes)
	require.Contains(t, h.call(http.MethodGet, "cards/"+h.card("one").ID, ""), `"locked":true,"lock_reason":"too heated"`)
	require.Contains(t, h.call(http.MethodGet, "subscriptions/lock/log", ""), "commented and locked the conversation as too heated")

	h.undo("lock")
	require.Regexp(t, "^written", h.lastWrite("one"))
	require.False(t, issue.locked())
	time.Sleep(h.echoes)
	require.False(t, h.card("one").Locked)
	require.Zero(t, h.reported(tracker.KindPlanningChanged)+h.reported(tracker.KindCommented), "echoes")
	require.Equal(t, 2, h.requiring(trigger.FeatureLocks))
}

func TestALockIsWrittenLastAndAnUnlockFirst(t *testing.T) {
	t.Parallel()
	keepHouse(t, func(t *testing.T, h *housekeeping) {
		issue := h.issue("one")
		h.untilIn("one", "backlog")
		h.failing.Store(&failingRequests{http.MethodPost, "/comments", http.StatusForbidden})
		require.Contains(t, h.sweep("", "{move: done, comment: Bye., lock: true, lock_reason: spam}"), "locks 1")
		require.True(t, issue.closed())
		require.False(t, issue.locked())
		h.retryFailed()
		h.until("the lock", issue.locked)

		h.failing.Store(&failingRequests{http.MethodDelete, "/lock", http.StatusServiceUnavailable})
		h.rule(`name: unlock, on: {board: conformance, to: backlog}, do: {comment: Hello., lock: false}`)
		issue.reopen()
		time.Sleep(soon)
		require.Len(t, issue.comments(), 1)
		h.failing.Store(nil)
		time.Sleep(engine.RetryCapDefault) // the backoff is random
		h.until("the comment", func() bool { return len(issue.comments()) == 2 })
		require.False(t, issue.locked())

		h.undo("unlock")
		h.until("the restored lock", issue.locked)
		require.Equal(t, "spam", strings.ToLower(issue.lockReason()))
	}, byWebhooks)
}

func TestACardFollowsItsLock(t *testing.T) {
	t.Parallel()
	keepHouse(t, followsLock, byPolls)
	keepHouseOn(t, "github", byWebhooks, followsLock)
}

func followsLock(t *testing.T, h *housekeeping) {
	for title, open := range map[string]func(string) thread{"issue": h.issue, "pull": h.pull} {
		opened := open(title)
		h.untilIn(title, "backlog")
		for _, locked := range []bool{true, false} {
			opened.setLock(locked)
			h.until("the card's lock", func() bool { return h.card(title).Locked == locked })
		}
	}
	time.Sleep(h.echoes)
	changes := 0
	for _, e := range h.Events(t) {
		if e.ChangesLock() {
			changes++
			require.True(t, e.ByPerson() && e.Actor.ID != "", "%+v", e.Actor)
			require.NotContains(t, e.Requires, trigger.FeatureLocks)
		}
	}
	require.Equal(t, 4, changes)
}

func TestW33_ALockLooksFirst(t *testing.T) {
	t.Parallel()
	keepHouse(t, func(t *testing.T, h *housekeeping) {
		issue := h.closedIssue()
		h.rule(lockOld + "60s")
		time.Sleep(soon)
		h.virtual.courier.setFate(lost)
		issue.comment("Still broken")
		time.Sleep(soon)
		require.False(t, h.card("one").Locked)

		h.failing.Store(&failingRequests{http.MethodPut, "/lock", http.StatusForbidden})
		require.Regexp(t, "^failed", h.lastWrite("one"))
		time.Sleep(soon)
		issue.comment("Really")
		h.retryFailed()
		time.Sleep(soon)
		require.False(t, issue.locked(), "the retry looks again")
		require.False(t, h.card("one").Locked)
	}, byWebhooks)
}

func TestAnOlderCardLearnsItsLockWithoutFiring(t *testing.T) {
	t.Parallel()
	keepHouse(t, func(t *testing.T, h *housekeeping) {
		issue := h.closedIssue()
		issue.setLock(true)
		time.Sleep(catchUp)
		board := engine.New(engine.Params{Store: h.Mem, Sealer: h.Sealer, Logger: zerolog.Nop()}).Board
		_, err := board.Change(t.Context(), tenantID, h.card("one").ID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			card.Locked = false
			delete(card.Upstream.Facts, "lock")
			return card, nil, nil
		})
		require.NoError(t, err)
		servertest.SkipSaveGrace(t, h.Mem, tenantID)
		h.rule(`name: seen, on: {board: conformance}, when: card.locked, do: {comment: Seen.}`)
		h.rule(lockOld + "3s")
		time.Sleep(soon)
		require.True(t, h.card("one").Locked)
		require.Empty(t, issue.comments())
	}, byPolls)
}

func TestLockingOnGiteaNeedsAnAdmin(t *testing.T) {
	t.Parallel()
	keepHouseOn(t, "gitea", byPolls, needsAdminToLock)
}

func needsAdminToLock(t *testing.T, h *housekeeping) {
	issue := h.closedIssue()
	h.grantRobot(t, "write")
	h.editHook(func(*trigger.Hook) {})
	servertest.SkipSaveGrace(t, h.Mem, tenantID)
	require.Contains(t, h.rule(lockOld+"3s"), "an admin of "+h.gitea.Name)
	require.Regexp(t, "^failed: .*an admin of", h.lastWrite("one"))
	h.grantRobot(t, "admin")
	h.retryFailed()
	h.until("the lock", issue.locked)
	require.Len(t, issue.comments(), 1)
}

func TestALockStaysOnTheBoardOfAServerWithoutTheAPI(t *testing.T) {
	t.Parallel()
	keepHouseOn(t, "gitea", byPolls, func(t *testing.T, h *housekeeping) {
		issue := h.closedIssue()
		h.failing.Store(&failingRequests{path: "/lock", status: http.StatusNotFound})
		h.editHook(func(*trigger.Hook) {})
		servertest.SkipSaveGrace(t, h.Mem, tenantID)
		const why = "this version of Gitea has no API for locking"
		require.Contains(t, h.rule(lockOld+"3s"), "changes only the card: "+why)
		require.Equal(t, "board_only: partly written to Gitea; the change of the lock is only on the board: "+why, h.lastWrite("one"))
		time.Sleep(catchUp)
		require.True(t, h.card("one").Locked)
		require.Len(t, issue.comments(), 1)
	})
}

func TestW32_ALockIsRetriedAfterAProxys404(t *testing.T) {
	t.Parallel()
	keepHouseOn(t, "gitea", byPolls, func(t *testing.T, h *housekeeping) {
		issue := h.closedIssue()
		h.failing.Store(&failingRequests{http.MethodPut, "/lock", http.StatusNotFound})
		h.rule(lockOld + "3s")
		h.until("the comment before the lock", func() bool { return len(issue.comments()) == 1 })
		time.Sleep(soon)
		require.False(t, issue.locked())
		h.failing.Store(nil)
		time.Sleep(engine.RetryCapDefault) // the backoff is random
		require.True(t, issue.locked())
	})
}
