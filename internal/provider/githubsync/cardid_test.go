package githubsync

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCardIDsNeverChange(t *testing.T) {
	t.Parallel()
	require.Equal(t, "ccc7a289-40aa-5a60-b213-b65dcbf32663", cardID("acme", "https://github.com/octo/hello", 5, 12))
	require.Equal(t, "2336678b-94f5-5539-a2c6-b14e05bdb4c9", cardID("acme", "http://GHE.example.com:8080/octo/hello", 5, 12))
}
