package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/clitest"
)

// What is wrong with the file is said without a database: neither apply nor
// serve asks one first.
func TestAFileWithATypo(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ from, to, says string }{
		"a field":            {"provider: github", "provder: github", `:12: tenants[0].hooks[0].provder: unknown field (allowed: `},
		"a missing field":    {"bot: implementer", "rank: 1", `:17: tenants[0].subscriptions[0].bot: is required`},
		"a nested one":       {"kinds: [card.created]", "kind: [card.created]", `:18: tenants[0].subscriptions[0].on.kind: unknown field`},
		"a value":            {"provider: github", "provider: gitlab", `:12: tenants[0].hooks[0].provider: must be one of: github`},
		"a secret's value":   {"{file: secrets/bot}", "s3cret", `:9: tenants[0].bots[0].secret: a secret's value must not be written in this file`},
		"no YAML":            {"tenants:", "tenants: [", `not YAML`},
		"a name taken twice": {"[{id: open}, {id: done}]", "[{id: open}, {id: open}]", `:5: tenants[0].boards[0].columns[1].id: `},
	} {
		file := clitest.WriteTriggers(t, clitest.Edit(t, clitest.GoodTriggers, c.from, c.to))
		for _, args := range [][]string{{"apply", "-f", file}, {"apply", "--dry-run", "--file", file}, {"serve", "--apply", file}} {
			r := command(t, append(args, "--mongo-uri", nobody)...)
			require.Equal(t, 1, r.code, name)
			require.Empty(t, r.out, name)
			require.Contains(t, r.err, file+":", name)
			require.Contains(t, r.err, c.says, name)
			require.NotContains(t, r.err, "MongoDB", name)
		}
	}
}
