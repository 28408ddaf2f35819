package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

const (
	// meterCommand is the first argument when go test runs a test binary through this program.
	meterCommand = "meter"
	// envCosts names the file to which the meter appends a cost.
	envCosts = "RUNTESTS_COSTS"

	dearestShown = 10
)

// cost is the CPU time of a package's test binary, with its child processes.
type cost struct {
	Dir string        `json:"dir"`
	CPU time.Duration `json:"cpu"`

	step string
}

// meter runs a test binary, and records its cost.
func meter(binary string, args []string) error {
	// go test caches a result only if it finds this log of the test's inputs, which it does not request with -exec.
	inputsLog := "-test.testlogfile=" + filepath.Join(filepath.Dir(binary), "testlog.txt")
	cmd := newCommand(context.Background(), append([]string{binary, inputsLog}, args...)...)
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM, syscall.SIGQUIT)
	if err := cmd.Start(); err != nil {
		return err
	}
	go func() {
		for s := range signals {
			_ = cmd.Process.Signal(s) // it fails only after the binary has ended
		}
	}()
	err := cmd.Wait()
	return errors.Join(err, appendCost(childrenCPU()))
}

func appendCost(cpu time.Duration) error {
	dir, err := os.Getwd()
	if err != nil {
		return err
	}
	file, err := os.OpenFile(os.Getenv(envCosts), os.O_WRONLY|os.O_APPEND, 0) //nolint:gosec // the parent process names the file
	if err != nil {
		return err
	}
	return errors.Join(json.NewEncoder(file).Encode(cost{Dir: dir, CPU: cpu}), file.Close())
}

// childrenCPU returns the user and system time of all child processes that have ended, with their descendants.
func childrenCPU() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_CHILDREN, &usage) // it fails only for wrong arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// followMetered is follow, and also collects what the meter records.
func (r *runner) followMetered(cmd *exec.Cmd, packages []string, res *result) error {
	root, err := os.Getwd()
	if err != nil {
		return err
	}
	file, err := os.CreateTemp("", "costs")
	if err != nil {
		return err
	}
	defer func() {
		_ = file.Close()
		_ = os.Remove(file.Name())
	}()
	cmd.Env = append(cmd.Env, envCosts+"="+file.Name())
	outcome := r.follow(cmd, packages, res)
	for records := json.NewDecoder(file); records.More(); {
		c := cost{step: res.step.name}
		if err := records.Decode(&c); err != nil {
			return errors.Join(outcome, fmt.Errorf("read the CPU times: %w", err))
		}
		c.Dir = "." + strings.TrimPrefix(c.Dir, root)
		res.costs = append(res.costs, c)
	}
	return outcome
}

// costTable lists the dearest packages, and where the rest of the CPU time went.
func costTable(results []result) string {
	var costs []cost
	var total time.Duration
	for _, r := range results {
		costs = append(costs, r.costs...)
		total += r.cpu
	}
	if len(costs) == 0 {
		return ""
	}
	slices.SortStableFunc(costs, func(a, b cost) int { return cmp.Compare(b.CPU, a.CPU) })
	shown := min(len(costs), dearestShown)

	var text strings.Builder
	line := func(cpu time.Duration, what string) { fmt.Fprintf(&text, "%7.1f s  %s\n", cpu.Seconds(), what) }
	text.WriteString("\n== the packages with the most CPU time, including their child processes\n")
	for _, c := range costs[:shown] {
		line(c.CPU, c.Dir+" ("+c.step+")")
	}
	if others := costs[shown:]; len(others) > 0 {
		line(sumOf(others), fmt.Sprintf("other packages: %d", len(others)))
	}
	line(total-sumOf(costs), "compiling, linking and the shared database")
	line(total, "in all")
	return text.String()
}

func sumOf(costs []cost) (sum time.Duration) {
	for _, c := range costs {
		sum += c.CPU
	}
	return sum
}
