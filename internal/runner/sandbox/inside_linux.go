package sandbox

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// exitNotStarted is a shell's code for a command that it can't execute. A signal's number is added to exitSignaled.
	exitNotStarted = 126
	exitSignaled   = 128
	// leftoverGrace is how long the processes that a command has left may take to end.
	leftoverGrace = 10 * time.Second
	// profile restores the PATH, which Debian resets in a login shell. Codex runs its commands in one.
	profile = "PATH=${SANDBOX_PATH:-$PATH}\n"
)

// The hidden command is handled before main, so that it works in every binary that can start a sandbox.
func init() {
	if len(os.Args) >= 4 && os.Args[1] == insideArg && os.Getpid() == 1 {
		closeInherited()
		furnishHome(os.Args[3], os.Args[4:])
		code, err := runInside(os.Args[2])
		if err != nil {
			fmt.Fprintln(os.Stderr, "triggerd's sandbox:", err)
		}
		os.Exit(code)
	}
}

// closeInherited closes the files that the runner's own parent has left open. An open directory would lead outside.
func closeInherited() {
	entries, _ := os.ReadDir("/proc/self/fd")
	for _, entry := range entries {
		fd, _ := strconv.Atoi(entry.Name())
		flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0)
		if err == nil && fd > unix.Stderr && flags&unix.FD_CLOEXEC == 0 { // those of Go's runtime have that flag
			_ = unix.Close(fd)
		}
	}
}

// furnishHome gives the bot's home a profile and links into the user's, unless it has files of those names.
func furnishHome(userHome string, links []string) {
	for _, name := range links {
		_ = os.MkdirAll(filepath.Dir(filepath.Join(Home, name)), 0o700) //nolint:gosec // this runs inside
		_ = os.Symlink(filepath.Join(userHome, name), filepath.Join(Home, name))
	}
	if file, err := os.OpenFile(filepath.Join(Home, ".profile"), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600); err == nil {
		fmt.Fprint(file, profile)
		_ = file.Close()
	}
}

// runInside runs a shell command, and returns its exit code. When this process exits, the kernel kills all others.
func runInside(line string) (int, error) {
	terminated := make(chan os.Signal, 1)
	signal.Notify(terminated, syscall.SIGTERM)
	if err := offerPorts(); err != nil {
		return exitNotStarted, err
	}
	cmd := exec.Command("/bin/sh", "-c", line) //nolint:gosec,noctx // the user's own command, which the runner ends
	cmd.Env = append(os.Environ(), "SANDBOX_PATH="+os.Getenv("PATH"))
	cmd.Stdin = os.Stdin
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return exitNotStarted, err
	}
	status := reapUntil(cmd.Process.Pid)
	if len(terminated) == 0 { // otherwise the runner has signaled all of them
		_ = syscall.Kill(-1, syscall.SIGTERM)
	}
	time.AfterFunc(leftoverGrace, func() { _ = syscall.Kill(-1, syscall.SIGKILL) })
	reapUntil(0)
	if status.Signaled() {
		return exitSignaled + int(status.Signal()), nil
	}
	return status.ExitStatus(), nil
}

// reapUntil waits for children until one with an id has ended, or none is left.
func reapUntil(pid int) (status syscall.WaitStatus) {
	for {
		if ended, err := syscall.Wait4(-1, &status, 0, nil); ended == pid || errors.Is(err, syscall.ECHILD) {
			return status
		}
	}
}

// offerPorts listens at the address after which each socket is named.
func offerPorts() error {
	ctx := context.Background()
	sockets, err := os.ReadDir(socketsDir)
	for _, socket := range sockets {
		listener, err := new(net.ListenConfig).Listen(ctx, "tcp", socket.Name())
		if err != nil && strings.HasPrefix(socket.Name(), "[") { // the kernel may have no IPv6
			continue
		}
		if err != nil {
			return err
		}
		go forward(ctx, listener, func() (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", filepath.Join(socketsDir, socket.Name()))
		})
	}
	return err
}
