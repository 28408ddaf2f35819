// Command stall runs a command, such as `make quick`, and suspends each of its Go test binaries at random
// moments, as a starved machine would. It needs Linux.
//
//	stall -seeds "1 2 3" go test ./pkg/launch
//
// Through GOFLAGS, it has go test start each test binary with a second stall process, the wrapper.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// envSettings passes the settings to the wrappers, as JSON.
const envSettings = "TRIGGERD_STALL_SETTINGS"

type settings struct {
	Seeds []uint64
	Pause time.Duration
	// Report is a file to which each run of a test binary appends its number of suspensions.
	Report string
	// GoFlags is what stall has added to GOFLAGS.
	GoFlags string
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT)
	var err error
	if encoded := os.Getenv(envSettings); encoded != "" {
		err = wrap(ctx, encoded, os.Args[1:])
	} else {
		err = run(ctx, os.Args[1:])
	}
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "stall:", err)
		os.Exit(1)
	}
}

func parseFlags(args []string) (s settings, command []string, err error) {
	flags := flag.NewFlagSet("stall", flag.ExitOnError)
	seeds := flags.String("seeds", "1", "run each test binary once for each of these numbers")
	flags.DurationVar(&s.Pause, "pause", 2*time.Second, "the length of a suspension")
	_ = flags.Parse(args) // exits after an error
	for word := range strings.FieldsSeq(*seeds) {
		seed, err := strconv.ParseUint(word, 10, 64)
		if err != nil {
			return s, nil, fmt.Errorf("-seeds: %q is not a whole number", word)
		}
		s.Seeds = append(s.Seeds, seed)
	}
	switch {
	case len(s.Seeds) == 0:
		err = errors.New("-seeds: give at least one number")
	case s.Pause <= 0:
		err = errors.New("-pause: must be above 0")
	case flags.NArg() == 0:
		err = errors.New("give a command that runs go test")
	}
	return s, flags.Args(), err
}

// run runs the user's command, and prints how often the wrappers suspended a test binary.
func run(ctx context.Context, args []string) error {
	s, command, err := parseFlags(args)
	if err != nil {
		return err
	}
	if _, err := os.Stat("/proc/thread-self/children"); err != nil {
		return fmt.Errorf("finding child processes needs Linux: %w", err)
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	report, err := os.CreateTemp("", "stall")
	if err != nil {
		return err
	}
	defer func() {
		_ = report.Close()
		_ = os.Remove(report.Name())
	}()
	s.Report = report.Name()
	s.GoFlags = `-count=1 '-exec="` + self + `"'`
	encoded, err := json.Marshal(s)
	if err != nil {
		return err
	}
	cmd := newCommand(ctx, command)
	cmd.Env = append(os.Environ(), envSettings+"="+string(encoded), "GOFLAGS="+os.Getenv("GOFLAGS")+" "+s.GoFlags)
	err = cmd.Run()
	return errors.Join(err, summarize(report))
}

func summarize(report io.Reader) error {
	var runs, hit, total int
	for {
		var suspensions int
		if _, err := fmt.Fscan(report, &suspensions); err != nil {
			break
		}
		runs++
		hit += min(suspensions, 1)
		total += suspensions
	}
	if total == 0 {
		return errors.New("no test binary was suspended")
	}
	fmt.Printf("stall: %d suspensions, in %d of %d runs of a test binary\n", total, hit, runs)
	return nil
}

func newCommand(ctx context.Context, args []string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, args[0], args[1:]...) //nolint:gosec // the user's own command
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.Stdin = os.Stdin
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	return cmd
}
