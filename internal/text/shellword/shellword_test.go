package shellword

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestQuote(t *testing.T) {
	t.Parallel()
	require.Equal(t, `''`, Quote(""))
	require.Equal(t, `'it'\''s $HOME'`, Quote("it's $HOME"))
}
