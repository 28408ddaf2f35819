package deliver

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSearchFindsASecretAcrossChunks(t *testing.T) {
	c := content{leaks: make(map[string]string)}
	text := strings.Repeat("x", 1<<20-3) + "hunter2"
	require.NoError(t, c.search(strings.NewReader(text), "a.log", []string{"hunter2", "swordfish"}))
	require.Equal(t, map[string]string{"hunter2": "a.log"}, c.leaks)
}
