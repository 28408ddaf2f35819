package output

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A shell inserts what is printed, and would execute a part of these.
func TestCompletionOfAHostileName(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"o/x;id#1", "o/$(id)#1", "o/`id`#1", "o/x&id", "o/*", "a b", "a\nb", ""} {
		require.False(t, Completable.MatchString(name), name)
	}
	for _, name := range []string{"octo/hello.world_2#12", "work-7", "12/ship", "--to-column"} {
		require.True(t, Completable.MatchString(name), name)
	}
}

func TestTerminal(t *testing.T) {
	t.Parallel()
	require.False(t, Terminal(new(strings.Builder)))
	f, err := os.Create(t.TempDir() + "/log")
	require.NoError(t, err)
	defer func() { _ = f.Close() }()
	require.False(t, Terminal(f), "a file is read by machines")
	device, err := os.Open(os.DevNull)
	require.NoError(t, err)
	defer func() { _ = device.Close() }()
	require.True(t, Terminal(device), "as a terminal is, it is a character device")
}

func TestPlainKeepsJoiners(t *testing.T) {
	t.Parallel()
	require.Equal(t, "👩\u200d💻 می\u200cروم a b", Plain("👩\u200d💻 می\u200cروم a\u202eb"))
}
