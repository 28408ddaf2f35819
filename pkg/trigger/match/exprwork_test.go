package match

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cel.dev/cel-go/common/types/ref"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
)

func onCards(t *testing.T, source string) *expression {
	t.Helper()
	x, fault := compileExpression(envOfLaunch, source, whenMaxBytes)
	require.Nil(t, fault, source)
	return x
}

// sized returns data with a text and a list of n items.
func sized(n int) ref.Val {
	return parseData(fmt.Appendf(nil, `{"text": %q, "list": [%s0]}`, strings.Repeat("a", n), strings.Repeat("0,", n-1)))
}

func TestASlowLoopHasTheSameResult(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		slowly := func() ref.Val {
			time.Sleep(time.Hour)
			return sized(500)
		}
		got, err := onCards(t, `cards.list.all(n, n == 0)`).eval(map[string]any{"cards": slowly})
		require.NoError(t, err)
		require.Equal(t, true, got.Value())
	})
}

func TestCallsOnLargeValuesCostMoreInALoop(t *testing.T) {
	t.Parallel()
	tiny, ordinary, large := sized(1), sized(200), sized(60_000)
	for _, call := range []string{
		`size(cards.text) > 0`,
		`cards.text != "b"`,
		`int(cards.text) > 0`,
		`[cards.text + cards.text] != []`,
		`[cards.list + cards.list] != []`,
		`cards == cards`,
		`[{1: cards}] == [{1: cards}]`,
		`1 in cards.list`,
		`cards in [cards]`,
	} {
		x := onCards(t, `["a".trim()].all(i, `+call+`)`) // trim makes it metered
		cost := func(data ref.Val) uint64 {
			_, details, _ := x.program.Eval(map[string]any{"cards": data}) // a call that fails is charged too
			return *details.ActualCost()
		}
		assert.Equal(t, cost(tiny), cost(ordinary), call)
		assert.Greater(t, cost(large), cost(tiny), call)
	}
}

func TestARejectedPatternIsChargedInALoop(t *testing.T) {
	t.Parallel()
	vars := map[string]any{"cards": sized(100), "key": strings.Repeat("a{1000}", 500)}
	_, err := onCards(t, `cards.list.exists(n, "a".matches(key))`).eval(vars)
	require.ErrorContains(t, err, "cost limit exceeded")
}

func TestIterationsWithoutCostAreLimited(t *testing.T) {
	t.Parallel()
	tier.Slow(t)
	_, err := onCards(t, `cards.list.all(n, cards.list.filter(m, false) == [])`).eval(map[string]any{"cards": sized(20_000)})
	require.ErrorContains(t, err, "too many iterations")
}
