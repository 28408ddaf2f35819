package smallfile_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/smallfile"
)

func TestReadDecodesText(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "body.txt")
	read := func(content string) (string, error) {
		require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
		text, err := smallfile.Read(path, 100)
		return string(text), err
	}
	for content, want := range map[string]string{
		"": "", "a": "a", "aü\n": "aü\n", "\ufeffaü": "aü", "\xff\xfea\x00\xfc\x00": "aü", "\xfe\xff\x00a\x00\xfc": "aü",
	} {
		text, err := read(content)
		require.NoError(t, err, "%q", content)
		assert.Equal(t, want, text, "%q", content)
	}
	for _, content := range []string{"Hello\nGr\xfc\xdfe", "\ufeffHello\nGr\xfc\xdfe", "Hello\nGr\xc3"} {
		_, err := read(content)
		require.EqualError(t, err, "read "+path+": line 2 is not UTF-8: save the file as UTF-8", "%q", content)
	}
}
