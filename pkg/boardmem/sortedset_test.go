package boardmem

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// Runs of strings are added and removed, so that blocks split and disappear.
func TestSortedSetIsLikeASortedSlice(t *testing.T) {
	t.Parallel()
	prefixes := rapid.SampledFrom([]string{"", "a", "a\x00", strings.Repeat("long", 80)})
	numbers := rapid.IntRange(0, 4*blockMax)
	text := func(prefix string, n int) string { return fmt.Sprint(prefix, n) }
	rapid.Check(t, func(t *rapid.T) {
		var set sortedSet
		model := make(map[string]bool)
		for range rapid.IntRange(1, 12).Draw(t, "steps") {
			prefix, from, add := prefixes.Draw(t, "prefix"), numbers.Draw(t, "from"), rapid.IntRange(0, 2).Draw(t, "add") > 0
			for n := range 4*blockMax - numbers.Draw(t, "fewer") {
				s := text(prefix, from+n)
				require.Equal(t, model[s], set.has(s))
				if add {
					set.add(s)
					model[s] = true
				} else {
					set.remove(s)
					delete(model, s)
				}
			}
			require.Equal(t, len(model), set.len)
			part := span{text(prefixes.Draw(t, "from"), numbers.Draw(t, "from")), text(prefixes.Draw(t, "to"), numbers.Draw(t, "to"))}
			for _, s := range []span{everything, part} {
				want := slices.DeleteFunc(slices.Sorted(maps.Keys(model)), func(m string) bool { return m < s.from || m >= s.to })
				require.Equal(t, len(want), set.count(s))
				require.True(t, slices.Equal(want, slices.Collect(set.ascend(s))))
				var checked []string
				for found := range set.ascend(s) {
					require.False(t, set.has("other"))
					checked = append(checked, found)
				}
				require.True(t, slices.Equal(want, checked), "with reads during the scan")
				slices.Reverse(want)
				require.True(t, slices.Equal(want, slices.Collect(set.descend(s))))
			}
		}
	})
}
