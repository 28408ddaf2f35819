package providertest

import (
	"encoding/json"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// editStories run on Gitea's stand-in, and in the soak on Gitea.
var editStories = map[string]housekeepingStory{
	"a status label closes and reopens":    movesByLabel,
	"a column that can't be shown reopens": reopensWithoutColumn,
	"the closed column is not terminal":    keepsClosedColumnTerminal,
}

func TestW32_WhatAnEditDoesIsSaidBeforeAndAfter(t *testing.T) {
	t.Parallel()
	for name, story := range editStories {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			keepHouseOn(t, "gitea", byWebhooks, story)
		})
	}
}

func movesByLabel(t *testing.T, h *housekeeping) {
	h.gitea.Label(t, "Status/Need More Info")
	h.editHook(func(hook *trigger.Hook) {
		hook.StatusLabels = "status"
		hook.Writes.Labels = trigger.Off
	})
	issue := h.issue("one")
	h.untilIn("one", "backlog")
	h.rule(`name: farewell, on: {board: conformance, cards: issues, to: dropped}, do: {comment: Sorry.}`)

	said := h.sweep(trigger.CardsIssues, "{add_labels: [status/dropped]}")
	require.Contains(t, said, "moves 1 to Dropped; closes 1 issue")
	require.Contains(t, said, "can fire: farewell")
	require.NotRegexp(t, "never reaches|only on the board", said)
	h.until("the close and the reaction", func() bool { return issue.closed() && len(issue.comments()) == 1 })

	said = h.sweep(trigger.CardsIssues, "{add_labels: [status/review]}, when: card.finished")
	require.Contains(t, said, "moves 1 to Review; reopens 1 issue")
	h.until("the reopening", func() bool { return !issue.closed() })

	require.Contains(t, h.sweep(trigger.CardsIssues, "{remove_labels: [status/review]}"), "moves 1 to Backlog")
	h.untilIn("one", "backlog")

	said = h.rule(`name: ask, on: {board: conformance, cards: issues}, if: {labels_all: [Kind/Bug]}, do: {add_labels: [Status/Need More Info]}`)
	require.Contains(t, said, "also moves finished cards, which reopens them")
}

func reopensWithoutColumn(t *testing.T, h *housekeeping) {
	const note = "the move reopens the issue, but the tracker can't show the column: no status on Gitea stands for this column"
	issue := h.issue("one")
	h.untilIn("one", "backlog")
	issue.finish()
	h.untilIn("one", "done")
	require.Equal(t, note, h.noticeOf("one", "move", `{"column": "review"}`))
	require.Equal(t, "board_only: partly written to Gitea; "+note, h.lastWrite("one"))
	require.False(t, issue.closed())

	require.Empty(t, h.noticeOf("one", "move", `{"column": "done"}`))
	require.Equal(t, "written: written to Gitea", h.lastWrite("one"))
	said := h.sweep(trigger.CardsIssues, "{move: review, comment: Again.}, when: card.finished")
	require.Contains(t, said, "reopens 1 issue")
	require.Contains(t, said, note)
	require.NotContains(t, said, "only on the board")
	h.settle()
	require.Equal(t, "board_only: partly written to Gitea; "+note, h.loggedWrite("sweep"))
	require.False(t, issue.closed())
}

func keepsClosedColumnTerminal(t *testing.T, h *housekeeping) {
	issue := h.issue("one")
	h.untilIn("one", "backlog")
	issue.finish()
	h.untilIn("one", "done")
	const board = "boards: [{name: conformance, columns: [{id: backlog}, {id: ready}, {id: done, name: Done}, {id: dropped, terminal: true}]}]"
	body, err := json.Marshal(api.ApplyBody{File: board})
	require.NoError(t, err)
	h.call(http.MethodPost, "apply", string(body))
	require.Contains(t, h.sweep(trigger.CardsIssues, "{comment: Hello.}"), "0 of 0 open cards")
	require.Empty(t, issue.comments())
}
