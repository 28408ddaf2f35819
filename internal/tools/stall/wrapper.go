package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// wrap runs a test binary once for each seed, so that it is linked only once. It fails if any run fails.
func wrap(ctx context.Context, encoded string, command []string) error {
	var s settings
	if err := json.Unmarshal([]byte(encoded), &s); err != nil {
		return fmt.Errorf("%s: %w", envSettings, err)
	}
	// The go commands of a test are suspended with it, and need no wrappers of their own.
	goFlags := strings.Replace(os.Getenv("GOFLAGS"), s.GoFlags, "", 1)
	if err := errors.Join(os.Setenv("GOFLAGS", goFlags), os.Unsetenv(envSettings)); err != nil {
		return err
	}
	name := filepath.Base(command[0])
	if !strings.HasSuffix(name, ".test") { // go run also obeys -exec
		return newCommand(ctx, command).Run()
	}
	report, err := os.OpenFile(s.Report, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	var failures []error
	for _, seed := range s.Seeds {
		suspensions, err := runStalled(ctx, newCommand(ctx, command), gaps(seed, name), s.Pause)
		if err != nil {
			failures = append(failures, fmt.Errorf("seed %d, after %d suspensions: %w", seed, suspensions, err))
		}
		if _, err := fmt.Fprintln(report, suspensions); err != nil {
			failures = append(failures, err)
		}
	}
	return errors.Join(append(failures, report.Close())...)
}

// gaps returns a generator of the times for which a binary runs between suspensions. The gaps grow with the
// time that it has run, so a binary that needs only milliseconds is hit too, and a long one still finishes.
func gaps(seed uint64, binary string) func() time.Duration {
	const (
		firstMax = 2 * time.Millisecond
		longest  = 8 * time.Second
		growth   = 4
	)
	random := rand.New(rand.NewPCG(seed, uint64(crc32.ChecksumIEEE([]byte(binary))))) //nolint:gosec // the seed must repeat the gaps
	var ran time.Duration
	return func() time.Duration {
		gap := time.Duration(random.Int64N(int64(min(firstMax+growth*ran, longest))))
		ran += gap
		return gap
	}
}

// runStalled runs a command, and suspends it after each gap. It leaves no process suspended.
func runStalled(ctx context.Context, cmd *exec.Cmd, nextGap func() time.Duration, pause time.Duration) (suspensions int, err error) {
	if err := cmd.Start(); err != nil {
		return 0, err
	}
	running, end := context.WithCancel(ctx)
	defer end()
	result := make(chan error, 1)
	go func() {
		result <- cmd.Wait()
		end()
	}()
	for sleep(running, nextGap()) {
		if suspended := suspend(running, cmd.Process); len(suspended) > 0 {
			suspensions++
			sleep(running, pause)
			resume(suspended)
		}
	}
	return suspensions, <-result
}

// sleep returns false if the context ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
