package resource

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
)

func TestAnEmptySecretFileIsRefused(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(file, []byte("\n"), 0o600))
	require.ErrorContains(t, SecretFrom(file, output.Item{}, "token"), "is empty")
	require.NoError(t, os.WriteFile(file, []byte("ghp_1\n"), 0o600))
	body := output.Item{}
	require.NoError(t, SecretFrom(file, body, "token"))
	require.Equal(t, "ghp_1", body["token"])
}

func TestASecretFileMayHaveSpacesAndAByteOrderMark(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "token")
	for _, text := range []string{"xapp-1 \r\n", " xapp-1\n \n", "\ufeffxapp-1\r\n", "\xff\xfex\x00a\x00p\x00p\x00-\x001\x00\r\x00\n\x00"} {
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		body := output.Item{}
		require.NoError(t, SecretFrom(file, body, "token"))
		require.Equal(t, "xapp-1", body["token"])
		require.NoError(t, SecretFrom(file, body, "secret"))
		require.Equal(t, "xapp-1", body["secret"])
	}
}
