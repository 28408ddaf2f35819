package apply

import (
	"testing"

	"github.com/stretchr/testify/require"
)

const restBots = `tenants:
  - id: acme
    bots:
      - name: close-ticket
        method: patch
        url: "https://desk.example.com/tickets/${card.number}?by=${actor.login}"
      - name: with-token
        url: "https://desk.example.com/${ card.name }?token=hunter2"
`

func TestMethodsAndURLExpressionsInAFile(t *testing.T) {
	t.Parallel()
	b := setup(t)
	stored := func(name string) string {
		bot, err := b.Bots().Get(t.Context(), "acme", name)
		require.NoError(t, err)
		return string(bot.Kind) + bot.Method
	}
	b.mustApply(t, restBots)
	require.False(t, b.mustApply(t, restBots).Changed())
	require.Equal(t, "http PATCH", stored("close-ticket"), "0.5.0 sends nothing to this kind")
	require.Equal(t, "http POST", stored("with-token"))

	exported := b.export(t).File
	require.Contains(t, exported, "method: PATCH")
	require.Contains(t, exported, "/tickets/${card.number}?by=${actor.login}")
	require.NotContains(t, exported, "kind:")
	require.NotContains(t, exported, "hunter2")
	require.False(t, b.mustApply(t, exported).Changed())

	r := b.mustApply(t, edit(t, restBots, "patch", "PUT"))
	require.Equal(t, []string{"method: PATCH → PUT"}, line(t, r, "bot", "close-ticket").Details)
	b.mustApply(t, `tenants: [{id: acme, bots: [{name: close-ticket, method: POST, url: "https://desk.example.com", body: text}]}]`)
	require.Empty(t, stored("close-ticket"), "0.5.0 can launch it again")

	_, err := b.apply(t, edit(t, restBots, "actor.login", "actor.nick"))
	require.ErrorContains(t, err, "bots[0].url: has an error in expression 2: undefined field 'nick'")
	_, err = b.apply(t, restBots+`        body: '{"labels": ${json(card.labels)}}'`)
	require.ErrorContains(t, err, "put quotes around each expression")
}
