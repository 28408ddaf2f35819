package providertest

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	warnPulls  = `name: warn, on: {board: conformance, cards: pull_requests}, if: {labels_none: [stale]}, idle: 3s, do: {add_labels: [stale], comment: Quiet.}`
	closePulls = `name: close, on: {board: conformance, cards: pull_requests}, if: {labels_all: [stale]}, do: {move: done}, idle: `
)

func TestAQuietPullRequestIsWarnedClosedAndReopenedByUndo(t *testing.T) {
	t.Parallel()
	keepHouse(t, closesQuietPull, byPolls, byWebhooks)
}

func closesQuietPull(t *testing.T, h *housekeeping) {
	pull := h.pull("quiet")
	h.rule(`name: closed, on: {board: conformance, cards: all, kinds: [pull_request.closed]}, do: {add_labels: ["${actor.kind}"]}`)
	h.rule(warnPulls)
	require.NotContains(t, h.rule(closePulls+"3s"), "leaves a pull request open")
	h.until("the close", pull.closed)
	require.Len(t, pull.comments(), 1)
	time.Sleep(h.echoes)
	require.Equal(t, "done", h.card("quiet").ColumnID, "the trigger's close is not a person's")
	require.Equal(t, []string{"stale", "system"}, h.card("quiet").Labels)

	h.undo("close")
	require.Regexp(t, "^written", h.lastWrite("quiet"))
	require.False(t, pull.closed())
	time.Sleep(h.echoes)
	require.Zero(t, h.reported(tracker.KindMoved))

	pull.finish()
	h.untilIn("quiet", "dropped")
	pull.reopen()
	h.untilIn("quiet", "backlog")
}

func TestA5_UndoFollowsTheCloseOfAPullRequest(t *testing.T) {
	t.Parallel()
	keepHouse(t, func(t *testing.T, h *housekeeping) {
		undone, confirmed := h.pull("undone"), h.pull("confirmed")
		h.untilIn("confirmed", "backlog")
		h.rule(`name: closed, on: {board: conformance, cards: all, kinds: [pull_request.closed]}, do: {add_labels: [abandoned]}`)
		h.sweep(trigger.CardsAll, "{move: done}")
		h.until("the reaction", func() bool {
			return h.card("undone").HasLabel("abandoned") && h.card("confirmed").HasLabel("abandoned")
		})
		h.move("confirmed", "dropped")
		h.call(http.MethodPost, "subscriptions/sweep/undo", `{"since": "1h", "reactions": true}`)
		time.Sleep(h.echoes)
		require.False(t, undone.closed())
		require.Empty(t, h.card("undone").Labels)
		require.True(t, confirmed.closed())
		require.Equal(t, []string{"abandoned"}, h.card("confirmed").Labels, "the reaction to a close that stays")
	}, byPolls, byWebhooks)
}

func TestALoopThroughTheCloseOfAPullRequestEnds(t *testing.T) {
	t.Parallel()
	keepHouse(t, func(t *testing.T, h *housekeeping) {
		h.pull("one")
		h.untilIn("one", "backlog")
		h.rule(`name: reopen, on: {board: conformance, cards: all, kinds: [pull_request.closed]}, do: {move: backlog}`)
		h.rule(`name: close, on: {board: conformance, cards: all}, if: {columns: [backlog]}, for: 5s, do: {move: done}`)
		time.Sleep(catchUp)
		require.Equal(t, 1, h.reported(tracker.KindPullClosed))
	}, byWebhooks)
}

func TestARefusedReopeningIsReported(t *testing.T) {
	t.Parallel()
	keepHouseOn(t, "github", byWebhooks, func(t *testing.T, h *housekeeping) {
		pull := h.pull("one")
		h.untilIn("one", "backlog")
		h.sweep(trigger.CardsAll, "{move: done}")
		pull.forcePush()
		h.undo("sweep")
		require.Regexp(t, "^failed: .*force-pushed", h.lastWrite("one"))
		require.True(t, pull.closed())
	})
}

func TestAMergedPullRequestIsNeverChanged(t *testing.T) {
	t.Parallel()
	keepHouse(t, sparesMergedPull, byPolls, byWebhooks)
}

func sparesMergedPull(t *testing.T, h *housekeeping) {
	pull := h.pull("merged")
	h.untilIn("merged", "backlog")
	pull.merge()
	h.untilIn("merged", "done")
	require.Equal(t, 1, h.reported(tracker.KindMoved), "it does not pass the column of abandoned work")
	const stays = "board_only: the move is only on the board: the pull request is merged"
	require.NotContains(t, h.sweep(trigger.CardsAll, "{move: backlog}, when: card.finished"), "reopens 1")
	require.Equal(t, stays, h.lastWrite("merged"))
	h.move("merged", "dropped")
	require.Equal(t, stays, h.lastWrite("merged"))
	require.True(t, pull.closed())
}

func TestClosingAPullRequestNeedsTheOptionAndOnCards(t *testing.T) {
	t.Parallel()
	keepHouse(t, needsRightToClose, byPolls, byWebhooks)
}

func TestClosingPullRequestsWithStatusLabels(t *testing.T) {
	t.Parallel()
	for _, story := range []housekeepingStory{closesQuietPull, sparesMergedPull, needsRightToClose} {
		keepHouseOn(t, "gitea", byPolls, func(t *testing.T, h *housekeeping) {
			h.gitea.Label(t, "status/Dropped")
			h.editHook(func(hook *trigger.Hook) { hook.StatusLabels = "status" })
			story(t, h)
		})
	}
}

func needsRightToClose(t *testing.T, h *housekeeping) {
	pull := h.pull("one")
	h.untilIn("one", "backlog")
	staysOpen := func(cards trigger.Cards, why string) {
		said := h.sweep(cards, "{move: dropped}")
		require.Contains(t, said, "leaves a pull request open")
		require.NotContains(t, said, "closes 1")
		require.Regexp(t, "^board_only: .*"+why, h.lastWrite("one"))
		require.False(t, pull.closed())
		h.move("one", "backlog")
	}
	require.NotContains(t, h.sweep("", "{move: dropped}"), "closes 1")
	require.Equal(t, "backlog", h.card("one").ColumnID, "a sweep without on.cards sees only issues")
	require.False(t, pull.closed())
	require.Contains(t, h.sweep(trigger.CardsAll, "{move: dropped}"), "closes 1 pull request")
	for _, column := range []string{"dropped", "done", "dropped", "backlog"} {
		h.move("one", column)
		time.Sleep(soon)
		require.Regexp(t, "^written", h.lastWrite("one"))
		require.Equal(t, column != "backlog", pull.closed())
	}
	require.Zero(t, h.reported(tracker.KindMoved))

	h.editHook(func(hook *trigger.Hook) { hook.Writes.ClosePullRequests = "" })
	staysOpen(trigger.CardsPullRequests, "close_pull_requests: off")
	pull.finish()
	h.untilIn("one", "dropped")
}

func TestAPersonsMoveLendsNoRightToATrigger(t *testing.T) {
	t.Parallel()
	keepHouse(t, func(t *testing.T, h *housekeeping) {
		pull := h.pull("one")
		h.untilIn("one", "backlog")
		pull.finish()
		h.untilIn("one", "dropped")
		h.failing.Store(&failingRequests{method: http.MethodPatch, status: http.StatusForbidden})
		h.move("one", "backlog")
		time.Sleep(soon)
		pull.reopen()
		time.Sleep(soon)
		h.sweep("", "{move: done}")
		h.retryFailed()
		time.Sleep(soon)
		require.False(t, pull.closed())
	}, byWebhooks)
}

func TestW33_APullRequestIsClosedOnlyAfterItsWarningAndALook(t *testing.T) {
	t.Parallel()
	keepHouse(t, func(t *testing.T, h *housekeeping) {
		pull := h.pull("one")
		h.failing.Store(&failingRequests{http.MethodPost, "/comments", http.StatusForbidden})
		h.rule(warnPulls)
		h.rule(closePulls + "60s")
		time.Sleep(2 * quietWait)
		require.False(t, pull.closed(), "without its warning")

		h.retryFailed()
		time.Sleep(soon)
		h.virtual.courier.setFate(lost)
		pull.comment("Still working on it")
		time.Sleep(soon)
		require.False(t, pull.closed(), "after a reply whose webhook was lost")
		h.until("the close", pull.closed)
	}, byWebhooks)
}
