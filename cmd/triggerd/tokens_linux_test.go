package main

import (
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// terminalWith returns the path of a terminal at which somebody has typed a text.
func terminalWith(t *testing.T, text string) string {
	t.Helper()
	keyboard, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	require.NoError(t, err)
	t.Cleanup(func() { _ = keyboard.Close() })
	require.NoError(t, unix.IoctlSetPointerInt(int(keyboard.Fd()), unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetUint32(int(keyboard.Fd()), unix.TIOCGPTN)
	require.NoError(t, err)
	_, err = keyboard.WriteString(text)
	require.NoError(t, err)
	return fmt.Sprint("/dev/pts/", number)
}

func TestRevokeAsksAtATerminal(t *testing.T) {
	t.Parallel()
	m := machine{t, t.TempDir()}
	_, out := spawn(t, "export HOME="+m.home+"; cd", "serve", "--listen", "127.0.0.1:0", "--sign-in-link")
	out.await(t, "open this link")
	m.run("$T tokens create ci --role admin; $T tokens create old --role admin")
	require.Regexp(t, `(?s)Revoke it\?.*nothing was revoked.*ci +admin +active`, m.run("$T tokens revoke ci <"+terminalWith(t, "\n")+"; $T tokens ls"))
	require.Contains(t, m.run("$T tokens revoke ci <"+terminalWith(t, "Y\n")), "token ci revoked")
	require.Equal(t, "token old revoked\n", m.run("$T tokens revoke old --yes <"+terminalWith(t, "\n")))
}
