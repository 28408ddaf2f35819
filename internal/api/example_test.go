package api

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/example"
	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	examplePath = "/v1/tenants/acme/example"
	// sameBoard is a board that applying the example would not change.
	sameBoard = "boards: [{name: example, columns: [{id: reported, name: Reported}, {id: closed, name: Closed, terminal: true}]}]\n"
)

// withFile returns an API whose tenant has a file's resources and the bot echo, and an editor's token.
func withFile(t *testing.T, file string) (b *bundle, editor string) {
	t.Helper()
	b = setup(t)
	editor = b.role(t, trigger.RoleEditor, "acme", "e")
	file = strings.ReplaceAll("bots: [{name: echo, kind: echo}]\n"+file, "\n", `\n`)
	got := b.post(t, editor, "/v1/tenants/acme/apply", `{"file":"`+file+`","secrets":[{"env":"S","text":"the-secret-of-a-test-0123456789"}]}`)
	require.Equal(t, http.StatusOK, got.Status, got.Body)
	return b, editor
}

func TestExampleHasAPlanOfItsOwn(t *testing.T) {
	t.Parallel()
	b, editor := withFile(t, `boards: [{name: mine, columns: [{id: todo}]}]
triggers:
  - {name: own-board, on: {board: mine, kinds: [card.created]}, bot: echo}
  - {name: disabled, disabled: true, on: {kinds: [card.created]}, bot: echo}
  - {name: pulls, on: {cards: pull_requests, kinds: [card.created]}, bot: echo}
  - {name: alert, on: {kinds: [run.failed]}, bot: echo}
  - {name: command, on: {command: /fix}, bot: echo}
  - {name: daily, on: {schedule: '@daily'}, bot: echo}
  - {name: urgent, if: {labels_all: [urgent]}, do: {assign: [oncall]}}`)
	body[Card](t, b.post(t, editor, "/v1/tenants/acme/cards", `{"board":"mine","column":"todo","title":"Mine"}`), http.StatusCreated)
	body[Board](t, b.post(t, editor, examplePath, ""), http.StatusOK)

	steps := make(map[string][]string)
	for _, card := range body[plan.Plan](t, b.post(t, editor, "/v1/tenants/acme/plan", "{}"), http.StatusOK).Cards {
		for _, step := range card.Steps {
			steps[card.Title] = append(steps[card.Title], step.Trigger)
		}
	}
	require.Equal(t, map[string][]string{
		"Mine":                     {"own-board"},
		"How do I export my data?": {"example-warn-questions", "example-close"},
		"Crash on start":           {"example-close"},
		"Dark mode":                {"example-warn", "example-close"},
		"Wrong total on invoices":  {"example-warn", "example-close"},
	}, steps)
	for _, s := range body[Page[Subscription]](t, b.get(t, editor, "/v1/tenants/acme/subscriptions"), http.StatusOK).Items {
		if strings.HasPrefix(s.Name, "example-") {
			require.Equal(t, example.Board, s.On.BoardID)
			require.Equal(t, example.Policy, s.Policy)
			require.False(t, s.ManagedByFile)
			require.NotContains(t, b.post(t, editor, "/v1/tenants/acme/subscriptions/"+s.Name+"/dry-run", "").Body, `"warnings"`)
		}
	}
}

func TestExampleAddedAgainKeepsEdits(t *testing.T) {
	t.Parallel()
	b, editor := withFile(t, sameBoard) // as after an interrupted call
	body[Board](t, b.post(t, editor, examplePath, ""), http.StatusOK)
	require.Equal(t, http.StatusOK, b.post(t, editor, "/v1/tenants/acme/cards/example-1/move", `{"column":"closed"}`).Status)
	edit := `{"file":"triggers: [{name: example-warn, on: {board: example}, idle: 1d, do: {comment: Edited}}]"}`
	require.Equal(t, http.StatusOK, b.post(t, editor, "/v1/tenants/acme/apply", edit).Status)
	before := b.configAndCards(t, editor)
	body[Board](t, b.post(t, editor, examplePath, ""), http.StatusOK)
	require.Equal(t, before, b.configAndCards(t, editor))
}

func (b *bundle) configAndCards(t *testing.T, token string) []string {
	t.Helper()
	export := b.get(t, token, "/v1/tenants/acme/export")
	require.Equal(t, http.StatusOK, export.Status)
	all := []string{export.Body}
	for _, card := range body[Page[ListedCard]](t, b.get(t, token, "/v1/tenants/acme/cards"), http.StatusOK).Items {
		all = append(all, card.Name+" in "+card.Column)
	}
	return all
}

func TestExampleAffectsNothingElse(t *testing.T) {
	t.Parallel()
	const fires, inUse = "could fire the trigger mine", "the board example is in use"
	for name, c := range map[string]struct{ file, card, want string }{
		"a bot for new cards":  {file: "triggers: [{name: mine, on: {kinds: [card.created]}, bot: echo}]", want: fires},
		"a bot for later":      {file: "triggers: [{name: mine, if: {labels_all: [stale]}, for: 1d, bot: echo}]", want: fires},
		"a bot for the board":  {file: sameBoard + "triggers: [{name: mine, on: {board: example, to: closed}, bot: echo}]", want: fires},
		"a card elsewhere":     {file: "triggers: [{name: mine, on: {kinds: [card.moved]}, do: {create: {board: issues, title: New}}}]", want: fires},
		"the board's name":     {file: "boards: [{name: example, columns: [{id: todo}]}]", want: "something else: board example"},
		"a trigger's name":     {file: "triggers: [{name: example-close, if: {labels_all: [a]}, do: {comment: Mine}}]", want: "example-close"},
		"the policy's name":    {file: "policy: stale-example\ntriggers: [{name: mine, if: {labels_all: [a]}, do: {comment: Mine}}]", want: "mine"},
		"a board with a card":  {file: sameBoard, card: `{"board":"example","column":"reported","title":"Mine"}`, want: inUse},
		"a mirrored board":     {file: sameBoard + "projections: [{name: p, from: example, to: issues, columns: {closed: done}}]", want: inUse},
		"a connection's board": {file: sameBoard + "connections: [{name: c, provider: github, board: example, columns: {open: reported, closed: closed}, secret: {env: S}}]", want: inUse},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, editor := withFile(t, c.file)
			if c.card != "" {
				body[Card](t, b.post(t, editor, "/v1/tenants/acme/cards", c.card), http.StatusCreated)
			}
			before := b.configAndCards(t, editor)
			got := b.post(t, editor, examplePath, "")
			requireRefused(t, got, http.StatusConflict)
			require.Contains(t, got.Body, c.want)
			require.Equal(t, before, b.configAndCards(t, editor))
		})
	}
}
