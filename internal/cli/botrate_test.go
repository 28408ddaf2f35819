package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
)

func TestRateFlag(t *testing.T) {
	t.Parallel()
	s := newWaitScene(t)
	s.bot.Secret = "sealed"
	s.start()
	edit := func(typed string) api.Bot {
		return parsed[api.Bot](t, s.cli.ok(t, "bots", "edit", "crm", "--rate", typed, "-o", "json"))
	}
	require.Equal(t, "5/s", edit("5/second").Rate)
	require.Equal(t, "300/m", edit("300 / min").Rate)
	for _, typed := range []string{"0/s", "fast"} {
		require.Regexp(t, "rate.* must", s.cli.run(t, "bots", "edit", "crm", "--rate", typed).err)
	}
	require.Contains(t, s.cli.ok(t, "bots", "show", "crm"), "300/m")

	stored, err := s.Mem.Bots().Get(t.Context(), "acme", "crm")
	require.NoError(t, err)
	require.EqualValues(t, "http+rate POST", stored.Kind, "a replica of 0.9.0 sends nothing to an unknown kind")
	require.Empty(t, edit("").Rate)
}

func TestRateInAFile(t *testing.T) {
	t.Parallel()
	s := newWaitScene(t)
	s.bot.Secret = "sealed"
	s.start()
	apply := func(text string) string {
		got := s.cli.run(t, "apply", "-f", queueFile(t, text))
		return withoutWraps(got.out + got.err)
	}
	const limited = `
bots: [{name: crm, url: "http://127.0.0.1:1", rate: 300 / min}]
triggers:
  - {name: bill, on: {kinds: [order.paid]}, bot: crm}
`
	apply(limited)
	s.cli.ok(t, "apply", "--check", "-f", queueFile(t, limited))
	require.Contains(t, s.cli.ok(t, "export"), "rate: 300/m")
	require.Regexp(t, "rate.* is only for bots of the kind http", apply(`bots: [{name: agent, kind: pull, rate: 1/s}]`))
	require.Contains(t, apply(`bots: [{name: crm, url: "http://127.0.0.1:1"}]`), "removes the limit of 300/m")
}
