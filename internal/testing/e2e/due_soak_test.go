//go:build soak

package e2e_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/service/seal"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/testdb"
)

func TestSoakDueDateBesideThePreviousRelease(t *testing.T) {
	t.Parallel()
	previous := chaos.BuildRelease(t, "a9df64bb") // 0.5.0, the last release without due dates
	env := []string{"TRIGGERD_SEAL_KEY=" + seal.NewKey()}
	store := []string{"--mongo-uri", testdb.URI(t), "--database", testdb.Name(t)}
	run := func(binary, command string) string {
		out, errOut, code := chaos.RunBinary(t, binary, env, slices.Concat(strings.Fields(command), store)...)
		require.Zero(t, code, "%s: %s", command, errOut)
		return out
	}
	for _, command := range []string{"schema apply", "tenants create home", "boards create work --column todo,done", "cards create Old"} {
		run(previous, command)
	}
	run(chaos.Binary, "cards edit work-1 --due 2037-03-31")
	run(previous, "cards edit work-1 --title Renamed")
	run(previous, "cards move work-1 done")
	require.Regexp(t, `Renamed +done +2037-03-31`, run(chaos.Binary, "cards ls"))
}
