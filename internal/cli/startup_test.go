//go:build unix

package cli

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// The command imports every package of the product that declares an expression.
func TestAllRegularExpressionsCompile(t *testing.T) {
	t.Parallel()
	require.NoError(t, lazyregexp.CompileAll())
}

// Every command pays for the initialization of all packages. A regular expression costs about 150 allocations,
// and the schema of triggers.yaml several thousand.
func TestStartAllocatesLittle(t *testing.T) {
	t.Parallel()
	const allocationsMax = 3500
	cmd, out := spawn(t, "export GODEBUG=inittrace=1", "version")
	require.NoError(t, cmd.Wait())

	total := 0
	var ours []string
	for line := range strings.Lines(out.String()) {
		// Test support is left out, and so is this package, whose variables include those of its tests.
		isProduct := strings.HasPrefix(line, "init github.com/triggerd/triggerd/") && !strings.Contains(line, "/testing/")
		if !isProduct || strings.Contains(line, "/internal/cli ") {
			continue
		}
		var allocations int
		_, err := fmt.Sscanf(line[strings.LastIndex(line, ","):], ", %d allocs", &allocations)
		require.NoError(t, err, line)
		total += allocations
		ours = append(ours, line)
	}
	require.NotEmpty(t, ours, out.String())
	require.Less(t, total, allocationsMax, "use lazyregexp or sync.OnceValue for package variables:\n%s", strings.Join(ours, ""))
}
