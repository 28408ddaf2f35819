package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// suspend stops a process and its descendants, and returns them, parents first. It leaves out a process
// that a test has stopped, because only that test may resume it.
func suspend(ctx context.Context, p *os.Process) []*os.Process {
	before := statusOf(p.Pid)
	if before.stopped || before.stopPending || p.Signal(syscall.SIGSTOP) != nil {
		return nil
	}
	// Until the process has stopped, it can start and reap children.
	now := statusOf(p.Pid)
	for now.stopPending && !now.ended && sleep(ctx, time.Millisecond) {
		now = statusOf(p.Pid)
	}
	if now.ended {
		return nil
	}
	suspended := []*os.Process{p}
	for _, child := range children(p.Pid) {
		suspended = append(suspended, suspend(ctx, child)...)
	}
	return suspended
}

// resume continues children before their parents, so that no shell finds its job stopped.
func resume(suspended []*os.Process) {
	for _, p := range slices.Backward(suspended) {
		_ = p.Signal(syscall.SIGCONT) // it may have been killed meanwhile
	}
}

type status struct{ stopped, stopPending, ended bool }

func statusOf(pid int) (s status) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return status{ended: true}
	}
	for line := range strings.Lines(string(text)) {
		switch name, value, _ := strings.Cut(strings.TrimSpace(line), ":\t"); name {
		case "State":
			s.stopped = strings.HasPrefix(value, "T")
			s.ended = strings.HasPrefix(value, "Z")
		case "ShdPnd":
			pending, _ := strconv.ParseUint(value, 16, 64)
			s.stopPending = pending&(1<<(syscall.SIGSTOP-1)) != 0
		}
	}
	return s
}

// children returns the children of all threads of a process.
func children(pid int) (found []*os.Process) {
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid)) // the pattern is valid
	for _, path := range lists {
		list, _ := os.ReadFile(path) // the thread may have ended
		for word := range strings.FieldsSeq(string(list)) {
			id, err := strconv.Atoi(word)
			if err != nil {
				continue
			}
			if child, err := os.FindProcess(id); err == nil {
				found = append(found, child)
			}
		}
	}
	return found
}
