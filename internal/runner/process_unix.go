//go:build unix

package runner

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	// stopGrace is the time between SIGTERM and SIGKILL.
	stopGrace = 10 * time.Second
	// runnerDiedCommand is the hidden command with which a watchdog starts this program.
	runnerDiedCommand = "__runner-died"
	// watchdogScript reads the script's process id from a pipe, and waits until the pipe closes. The
	// kernel closes it when the runner ends, however that ends. The watchdog is a shell, so that it
	// survives `killall -9 triggerd`, and can kill the script even if this program has been removed.
	watchdogScript = `trap 'rm -rf "$PRIVATE"' EXIT; read -r pid || exit; read -r _; "$RUNNER" ` + runnerDiedCommand + ` "$pid" || kill -KILL "-$pid"`
	// orphanGrace replaces stopGrace after the runner has died.
	orphanGrace = 2 * time.Second
	// orphanReportFor is how long the report of that failure is retried. Without it, the run times out.
	orphanReportFor = 30 * time.Second
)

// The hidden command is handled before main, so that it works in every binary that can run a script.
func init() {
	if len(os.Args) == 3 && os.Args[1] == runnerDiedCommand {
		os.Exit(runnerDied(os.Args[2], os.Getenv(ReportURLEnv)))
	}
}

// waitSession waits for a command that leads a session, and terminates what is left of the session. If ctx ends
// first, the error is the cause.
func waitSession(ctx context.Context, cmd *exec.Cmd) (err error) {
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	select {
	case err = <-exited:
		terminate(cmd.Process.Pid, stopGrace)
	case <-ctx.Done():
		terminate(cmd.Process.Pid, stopGrace)
		<-exited
		return context.Cause(ctx)
	}
	if errors.Is(err, exec.ErrWaitDelay) { // it has succeeded, and left a process that held its output
		return nil
	}
	return err
}

// terminate sends SIGTERM to all processes of a session, and SIGKILL to those that are left after the
// grace period.
func terminate(session int, grace time.Duration) {
	groups := processGroups(session)
	for _, group := range groups {
		_ = syscall.Kill(-group, syscall.SIGTERM)
	}
	for deadline := time.Now().Add(grace); len(groups) > 0 && time.Now().Before(deadline); groups = processGroups(session) {
		time.Sleep(50 * time.Millisecond)
	}
	for _, group := range append(groups, session) {
		_ = syscall.Kill(-group, syscall.SIGKILL)
	}
}

// processGroups returns the groups of a session that have a live process. Programs such as timeout(1)
// start a group of their own. Without Linux's /proc, only the session's first group is found.
func processGroups(session int) (groups []int) {
	if _, err := os.Stat("/proc/self/stat"); err != nil {
		if syscall.Kill(-session, 0) != nil {
			return nil
		}
		return []int{session}
	}
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		stat, _ := os.ReadFile("/proc/" + entry.Name() + "/stat")
		afterName := string(stat[bytes.LastIndexByte(stat, ')')+1:])
		var state string
		var parent, group, sid int
		_, err := fmt.Sscan(afterName, &state, &parent, &group, &sid)
		if err == nil && sid == session && state != "Z" && !slices.Contains(groups, group) {
			groups = append(groups, group)
		}
	}
	return groups
}

// startWatchdog starts the process that ends a script if this process dies. The script writes its
// process id to the pipe. The watchdog then also removes the script's private directory. stop ends
// the watchdog.
func startWatchdog(env []string, private string) (pipe *os.File, stop func(), err error) {
	self, err := os.Executable()
	if err != nil {
		return nil, nil, err
	}
	read, write, err := os.Pipe()
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = read.Close() }()
	cmd := exec.Command("sh", "-c", watchdogScript) //nolint:noctx // it has to outlive this process
	cmd.Env = append(slices.Clone(env), "RUNNER="+self, "PRIVATE="+private)
	cmd.Stdin = read
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // signals for the runner's group don't reach it
	if err := cmd.Start(); err != nil {
		_ = write.Close()
		return nil, nil, err
	}
	return write, func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		_ = write.Close()
	}, nil
}

// runnerDied ends a script whose runner has died, and then reports its run as failed. In this order,
// a replay can't start beside it. It returns an exit code.
func runnerDied(pid, reportURL string) int {
	session, err := strconv.Atoi(pid)
	if err != nil || session <= 1 {
		return 64 // EX_USAGE
	}
	terminate(session, orphanGrace)
	const report = `{"state": "failed", "text": "the runner (triggerd bots run) was killed or crashed, so its script was ended"}`
	client := http.Client{Timeout: orphanReportFor}
	for deadline := time.Now().Add(orphanReportFor); time.Now().Before(deadline); time.Sleep(time.Second) {
		resp, err := client.Post(reportURL, "application/json", strings.NewReader(report)) //nolint:gosec,noctx // the runner names the URL, and the client has a timeout
		if err != nil {
			continue
		}
		_ = resp.Body.Close()
		if resp.StatusCode == http.StatusOK {
			break
		}
	}
	return 0
}
