package exceptions

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/manual"
)

func count(tally *Tally, name string, applied, tested int) {
	for n := range tested {
		tally.Excepts(name, n < applied)
	}
}

func TestAnExceptionMayApplyUpToItsBound(t *testing.T) {
	t.Parallel()
	tally := New()
	count(tally, "cancelsOut", 340, 1000)
	count(tally, "traceless", 141, 1000)
	count(tally, "retitledAgain", 5, 5)
	require.Equal(t, []string{"exception traceless: applied in 141 of 1000 checks, and may apply in 10% plus 40"}, tally.Excesses())
}

// watched is a test that records its errors.
type watched struct {
	testing.TB
	failures []string
}

func (w *watched) Error(args ...any) { w.failures = append(w.failures, fmt.Sprint(args...)) }

func TestAnExcessFailsItsTestAtTheEnd(t *testing.T) {
	t.Parallel()
	w := &watched{TB: t}
	t.Cleanup(func() { require.Len(t, w.failures, 1) })
	count(Enforce(w), "traceless", 141, 1000)
	require.Empty(t, w.failures)
}

func TestExactlyTheCountedExceptionsHaveBounds(t *testing.T) {
	t.Parallel()
	call := regexp.MustCompile(`(?:countException|[eE]xcepts)\("(\w+)"`)
	sources := os.DirFS(manual.Root(t))
	var counted []string
	collect := func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") {
			return err
		}
		source, err := fs.ReadFile(sources, path)
		for _, m := range call.FindAllSubmatch(source, -1) {
			counted = append(counted, string(m[1]))
		}
		return err
	}
	for _, dir := range []string{"internal", "pkg"} {
		require.NoError(t, fs.WalkDir(sources, dir, collect))
	}
	require.ElementsMatch(t, slices.Collect(maps.Keys(percentMax)), counted)
}

func TestTheManualStatesTheSlack(t *testing.T) {
	t.Parallel()
	section := manual.Read(t, "docs/dev/testing.md").Section(t, "Bounds on exceptions")
	require.Contains(t, section, fmt.Sprintf("plus %d", slack))
}
