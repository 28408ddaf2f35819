package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Invalid actions are rejected, and the error names the field.
func TestInvalidActionsAreRejected(t *testing.T) {
	t.Parallel()
	s := setup(t)
	token := s.token(t, trigger.RoleEditor)
	const on, bot = `"on":{"board":"issues","to":"todo"},`, `"bot":"implementer",`
	for spec, field := range map[string]string{
		on + `"rank":1`:                                                 "bot",
		on + bot + `"do":{"comment":"x"}`:                               "do",
		on + `"do":{}`:                                                  "do",
		on + `"do":{"move":"Nowhere"}`:                                  "do.move",
		on + `"do":{"comment":"${card.nope}"}`:                          "do.comment",
		on + `"do":{"add_labels":["a","${run.url"]}`:                    "do.add_labels[1]",
		on + `"do":{"add_labels":[" "]}`:                                "do.add_labels[0]",
		on + `"do":{"add_labels":["a"],"remove_labels":["A"]}`:          "do.remove_labels",
		on + `"do":{"create":{"title":"x","board":"nope"}}`:             "do.create.board",
		on + `"do":{"create":{"title":"x","column":"nope"}}`:            "do.create.column",
		on + `"do":{"comment":"x"},"then":{"started":{"comment":"x"}}`:  "then",
		on + bot + `"then":{"started":{}}`:                              "then.started",
		on + bot + `"then":{"succeeded":{"comment":"x"}}`:               "then.succeeded",
		on + bot + `"then":{"needs_input":{"comment":"x"}}`:             "then.needs_input",
		on + bot + `"then":{"stopped":{"comment":"x"}}`:                 "then.stopped",
		on + bot + `"mode":"promote","then":{"failed":{"comment":"x"}}`: "then",
		`"on":{"schedule":"@daily"},"do":{"move":"todo"}`:               "do.move",
		`"on":{"schedule":"@daily"},"do":{"create":{"title":"x"}}`:      "do.create.board",
		`"on":{"kinds":["bot.paused"]},"do":{"comment":"x"}`:            "do.comment",
		`"on":{"kinds":["card.created"]},"do":{"move":"todo"}`:          "on.board",
	} {
		got := s.Send(t, token, http.MethodPost, "/v1/tenants/acme/subscriptions", "", `{"name":"x",`+spec+`}`)
		require.Equal(t, http.StatusUnprocessableEntity, got.Status, spec)
		require.Contains(t, got.Body, `"body.`+field+`"`, spec)
	}
}

// Triggers with actions are built in the web UI, and the card says what each did, or why it did not.
func TestActionsInTheWebUI(t *testing.T) {
	t.Parallel()
	s := setup(t)
	editorPage, token := s.as(t, trigger.RoleEditor), s.token(t, trigger.RoleEditor)
	board, err := s.Mem.Boards().Get(t.Context(), "acme", "issues")
	require.NoError(t, err)
	board.Columns = append(board.Columns, tracker.Column{ID: "doing", Name: "Doing"})
	board.Revision++
	require.NoError(t, s.Mem.Boards().Save(t.Context(), board))
	build := func(fields ...string) string {
		got := editorPage.post(t, "/w/acme/triggers/new", append([]string{"event", "enters", "on.to", "todo"}, fields...)...)
		require.Equal(t, http.StatusOK, got.Status)
		return editorPage.get(t, "/w/acme/triggers").Body
	}
	require.Contains(t, build("name", "greet", "bot", noBot, "do.add_labels", "new, seen", "do.comment", "Hello <b>${card.title}"),
		"add the labels new, seen and comment “Hello &lt;b&gt;‹title›”")
	require.Contains(t, build("name", "work", "bot", servertest.BotID, "on_leave", "keep", "then.started.move", "doing", "then.started.assign", "@mona"),
		"; when it starts, move the card to Doing and assign mona")
	require.Contains(t, editorPage.get(t, "/w/acme/triggers/new").Body, `name="max_per_card" value=""`, "the default depends on do")

	s.createCard(t, token, "doing", "Card", "")
	api := func(method, path, body string) string {
		got := s.Send(t, token, method, "/v1/tenants/acme/"+path, "", body)
		require.Equal(t, http.StatusOK, got.Status, got.Body)
		return got.Body
	}
	preview := api(http.MethodPost, "cards/issues-1/preview", `{}`)
	require.Contains(t, preview, "and comment “Hello <b>Card”")
	require.Contains(t, preview, `"then":[{"then":"started","does":"move the card to Doing and assign mona"}]`)
	require.Contains(t, editorPage.get(t, "/w/acme/cards/issues-1/move").Body, "Launches implementer, and will add the labels new, seen")

	api(http.MethodPost, "cards/issues-1/move", `{"column":"todo"}`)
	api(http.MethodPost, "cards/issues-1/move", `{"column":"done"}`)
	s.run(t)
	for range 3 {
		servertest.Recv(t, s.Settled)
	}
	const skipped = "the move to Doing was skipped because mona moved the card to Done"
	page := editorPage.get(t, "/w/acme/cards/issues-1").Body
	require.Contains(t, page, "when it starts: "+skipped)
	require.Regexp(t, `<b>greet</b> added <span class="label hue11">new</span> and <span class="label hue10 deep">seen</span> and commented: “Hello &lt;b&gt;Card”`, page)
	require.Contains(t, api(http.MethodGet, "cards/issues-1/explain", ""), `"outcome":"move_skipped","short":"`+skipped)
	require.Contains(t, api(http.MethodGet, "effects/2,work:started-0-0", ""), `"then":"started","skipped":{"to":"Doing","reason":"person_moved"`)
	require.NotContains(t, api(http.MethodGet, "effects/2,work", ""), `"kind":"action"`)
	require.NotContains(t, api(http.MethodGet, "subscriptions/work/log", ""), "started-0-0")
	require.Contains(t, api(http.MethodGet, "subscriptions/work/log?limit=1", ""), "the bot accepted")
}

func TestATriggerShowsItsSkippedMove(t *testing.T) {
	t.Parallel()
	s := setup(t)
	token := s.token(t, trigger.RoleEditor)
	post := func(path, body string) {
		got := s.Send(t, token, http.MethodPost, "/v1/tenants/acme/"+path, "", body)
		require.Less(t, got.Status, http.StatusMultipleChoices, got.Body)
	}
	post("subscriptions", `{"name":"greet","on":{"board":"issues","kinds":["card.created"]},"do":{"move":"todo","comment":"Hello"}}`)
	s.createCard(t, token, "todo", "Card", "")
	post("cards/issues-1/move", `{"column":"done"}`)
	s.run(t)
	servertest.Recv(t, s.Settled)

	page := s.as(t, trigger.RoleEditor)
	require.Contains(t, page.get(t, "/w/acme/triggers").Body, "1 of 1 not moved")
	require.Regexp(t, "Commented, but the move to .* was skipped because mona", page.get(t, "/w/acme/triggers/greet").Body)
}
