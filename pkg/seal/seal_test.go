package seal_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	command "github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/pkg/seal"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestOpensWhatTheCommandSealed(t *testing.T) {
	t.Parallel()
	old, current := seal.NewKey(), seal.NewKey()
	owner := trigger.BotOwner("home", "coder")
	mine, err := seal.New(current + "\n" + old + "\n")
	require.NoError(t, err)
	require.Implements(t, (*trigger.Signer)(nil), mine)

	for _, key := range []string{old, current} {
		theirs, err := command.Load(key, "")
		require.NoError(t, err)
		sealed, err := theirs.Seal(owner, []byte("a secret"))
		require.NoError(t, err)
		secret, err := mine.Open(owner, sealed)
		require.NoError(t, err)
		require.Equal(t, "a secret", string(secret))

		sealed, err = mine.Seal(owner, secret)
		require.NoError(t, err)
		_, err = theirs.Open(owner, sealed)
		require.Equal(t, key == current, err == nil, "the first key seals")
	}
}

func TestRejectsWhatIsNoKey(t *testing.T) {
	t.Parallel()
	for _, keys := range []string{"", " \n", "hunter2", seal.NewKey() + " hunter2"} {
		sealer, err := seal.New(keys)
		require.ErrorContains(t, err, "32 bytes")
		require.NotContains(t, err.Error(), "hunter2")
		require.Nil(t, sealer)
	}
}
