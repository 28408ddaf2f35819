package words

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyTheTemplatesExpressionsHaveWords(t *testing.T) {
	t.Parallel()
	const due = `card.due==date( event.at+duration("24h"), "%F", 'Asia/Tokyo')`
	require.Equal(t, "the due date is tomorrow", Expression(due+" // soon"))
	for _, other := range []string{"", due + " || (true)", "!(" + due + ")", strings.Replace(due, "24h", "48h", 1)} {
		require.Empty(t, Expression(other), other)
	}
	require.Equal(t, []string{"a, b", "c]"}, rotation(`${ ['a, b', "c]"][card.number%2] }`))
	for _, other := range []string{"ana", `${['a', 'b'][card.number % 1]}`, `${['a', card.author][card.number % 2]}`, `x${['a'][card.number % 1]}`} {
		require.Nil(t, rotation(other), other)
	}
}
