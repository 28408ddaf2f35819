package api

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A second call changes nothing, and the first move of the card launches the bot.
func TestPractice(t *testing.T) {
	t.Parallel()
	b := start(t)
	acme, err := b.Mem.Tenants().Get(t.Context(), "", "acme")
	require.NoError(t, err)
	acme.Name, acme.Revision = `Ac"me: ü`, acme.Revision+1
	acme.LaunchesPerDay = 20
	require.NoError(t, b.Mem.Tenants().Save(t.Context(), acme))
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	first := body[Practice](t, b.post(t, editor, "/v1/tenants/acme/practice", ""), http.StatusOK)
	require.Equal(t, practiceBoard, first.Board)
	dry := b.post(t, editor, "/v1/tenants/acme/subscriptions/"+practiceTrigger+"/dry-run", "")
	require.Equal(t, http.StatusOK, dry.Status)
	require.NotContains(t, dry.Body, `"warnings"`)
	require.Equal(t, http.StatusOK, b.ask(t, editor, http.MethodPost, "acme/cards/"+first.Card+"/move", `{"column":"ready"}`, "").Status)
	launched := servertest.Recv(t, b.Launched)
	require.Equal(t, trigger.BotEcho, launched.Bot.Kind)

	board, err := b.Mem.Boards().Get(t.Context(), "acme", practiceBoard)
	require.NoError(t, err)
	board.Columns, board.Revision = append(board.Columns, tracker.Column{ID: "mine"}), board.Revision+1
	require.NoError(t, b.Mem.Boards().Save(t.Context(), board))
	require.Equal(t, first, body[Practice](t, b.post(t, editor, "/v1/tenants/acme/practice", ""), http.StatusOK))
	cards := body[Page[ListedCard]](t, b.get(t, editor, "/v1/tenants/acme/cards?board="+practiceBoard), http.StatusOK)
	require.Len(t, cards.Items, 1)
	require.NotEqual(t, "backlog", cards.Items[0].Column)
	board, err = b.Mem.Boards().Get(t.Context(), "acme", practiceBoard)
	require.NoError(t, err)
	require.Len(t, board.Columns, 6, "an edit of the board stays")
}

func TestPracticeTakesNothingAway(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	b.post(t, editor, "/v1/tenants/acme/bots", `{"name":"echo","kind":"slack","url":"https://hooks.slack.com/x"}`)
	got := b.post(t, editor, "/v1/tenants/acme/practice", "")
	requireRefused(t, got, http.StatusConflict)
	require.Contains(t, got.Body, "bot echo")
	_, err := b.Mem.Boards().Get(t.Context(), "acme", practiceBoard)
	require.ErrorIs(t, err, tracker.ErrNotFound)
}
