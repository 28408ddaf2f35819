package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	testdbPackage = "./internal/testing/testdb/start"
	testdbPath    = "bin/test/testdb"
	// testdbPort is the same in each run, because the database's URI is part of the key of Go's test cache.
	testdbPort = "27118"
	binaryPath = "bin/test/triggerd"

	progressEvery = 30 * time.Second
)

// runner runs steps, and prints their output and progress.
type runner struct {
	options
	out io.Writer
	// binary builds triggerd on first use, and returns its path.
	binary func() (string, error)
}

// runSteps runs every selected step, also after one has failed.
func runSteps(ctx context.Context, o options, selected []step, out io.Writer) (results []result) {
	r := &runner{options: o, out: out}
	r.binary = sync.OnceValues(func() (string, error) { return r.buildBinary(ctx) })
	for i, s := range selected {
		if ctx.Err() != nil {
			break
		}
		fmt.Fprintf(out, "\n== step %d of %d, %s: %s\n", i+1, len(selected), s.name, s.about)
		began := time.Now()
		cpuBefore := childrenCPU()
		res := result{step: s}
		res.err = r.runStep(ctx, &res)
		if ctx.Err() != nil {
			res.err = errInterrupted
		} else if res.err != nil {
			fmt.Fprintf(out, "== %s failed: %v\n", s.name, res.err)
		}
		res.took = time.Since(began)
		res.cpu = childrenCPU() - cpuBefore
		results = append(results, res)
	}
	return results
}

func (r *runner) runStep(ctx context.Context, res *result) error {
	s := res.step
	packages, err := r.list(ctx, s)
	if err != nil {
		return err
	}
	linked, err := filepath.Abs(filepath.Join(linkedDir, cmp.Or(s.partOf, s.name)))
	if err != nil {
		return err
	}
	env := slices.Concat(r.testEnv(), s.env, []string{envLinked + "=" + linked})
	if s.binary {
		// If the build fails, the packages that need it fail too, and the others still run.
		if path, err := r.binary(); err == nil {
			env = append(env, "TRIGGERD_TEST_BINARY="+path)
		}
	}
	if s.database && ctx.Err() == nil {
		if err := r.build(ctx, testdbPath, testdbPackage); err != nil {
			return err
		}
	}
	cmd := r.newCommand(ctx, s.dir, r.command(s, packages)...)
	cmd.Env = append(cmd.Env, env...)
	if err := r.followMetered(cmd, packages, res); err != nil {
		return err
	}
	for name := range strings.FieldsSeq(r.tests) {
		if !slices.Contains(res.started, name) {
			return fmt.Errorf("there is no test %s: check STEP, PACKAGES and TESTS", name)
		}
	}
	if res.tested == 0 {
		return errors.New("no test ran: check STEP and PACKAGES")
	}
	return nil
}

func (r *runner) newCommand(ctx context.Context, dir string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, args[0], args[1:]...) //nolint:gosec // the steps' own commands
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), "GOFLAGS="+r.goFlags(os.Getenv("GOFLAGS")))
	cmd.Stderr = r.out
	return cmd
}

// list returns the import paths of a step's packages, in the order in which go test reports them.
func (r *runner) list(ctx context.Context, s step) ([]string, error) {
	args := []string{"go", "list", "-find"}
	if r.packages == "" { // a package that is broken must not keep the others from running
		args = append(args, "-e")
	}
	out, err := r.newCommand(ctx, s.dir, append(args, s.packages...)...).Output()
	if err != nil {
		return nil, fmt.Errorf("list the packages: %w", err)
	}
	packages := strings.Fields(string(out))
	if s.except != nil {
		packages = slices.DeleteFunc(packages, s.except)
	}
	if len(packages) == 0 {
		return nil, fmt.Errorf("no package matches %s", strings.Join(s.packages, " "))
	}
	return packages, nil
}

func (r *runner) build(ctx context.Context, path, pkg string) error {
	fmt.Fprintln(r.out, "-- building", pkg)
	if err := r.newCommand(ctx, "", "go", "build", "-o", path, pkg).Run(); err != nil {
		return fmt.Errorf("build %s: %w", pkg, err)
	}
	return nil
}

// buildBinary builds triggerd for all packages that run it.
func (r *runner) buildBinary(ctx context.Context) (string, error) {
	built := binaryPath + ".new"
	if err := r.build(ctx, built, "./internal/testing/chaos/nomanual"); err != nil {
		return "", err
	}
	if err := replaceIfChanged(binaryPath, built); err != nil {
		return "", err
	}
	return filepath.Abs(binaryPath)
}

// replaceIfChanged moves a new file to path, unless both have the same content. Go's test cache knows
// a file by its size and time, and go build renews the time of a file that is up to date.
func replaceIfChanged(path, newPath string) error {
	content, err := os.ReadFile(newPath)
	if err != nil {
		return err
	}
	if old, err := os.ReadFile(path); err == nil && bytes.Equal(old, content) {
		return os.Remove(newPath)
	}
	return os.Rename(newPath, path)
}

// follow runs go test, copies its output, records the outcomes in it, and prints the progress meanwhile.
func (r *runner) follow(cmd *exec.Cmd, packages []string, res *result) error {
	output, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		return err
	}
	lines := make(chan string)
	go readLines(output, lines)
	began := time.Now()
	progress := time.NewTicker(progressEvery)
	defer progress.Stop()
	for {
		select {
		case line, more := <-lines:
			if !more {
				return cmd.Wait()
			}
			fmt.Fprint(r.out, line)
			res.record(line)
		case <-progress.C:
			fmt.Fprintln(r.out, res.progress(packages, time.Since(began)))
		}
	}
}

func readLines(from io.Reader, lines chan<- string) {
	defer close(lines)
	reader := bufio.NewReader(from) // a Scanner would stop at a long line of a failed test
	for {
		line, err := reader.ReadString('\n')
		lines <- line
		if err != nil {
			return
		}
	}
}
