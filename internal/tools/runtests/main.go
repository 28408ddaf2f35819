// Command runtests is `make test` and `make test-all`. It checks what the tests need, installs what is missing, runs every
// step, and ends with a summary. It runs in the repository's root, and imports only the standard library,
// so that it starts before anything is downloaded.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"strings"
	"syscall"
)

var (
	// errReported means that the reason was printed already.
	errReported    = errors.New("reported")
	errInterrupted = errors.New("interrupted")
)

func main() {
	wrapIfAsked()
	var o options
	prepareOnly := flag.Bool("prepare", false, "install what the tests need, and run none")
	flag.StringVar(&o.scope, "scope", scopeCore, "rest runs all but the core, and all runs both")
	flag.StringVar(&o.step, "step", "", "run only this step")
	flag.StringVar(&o.packages, "packages", "", "run only these packages")
	flag.StringVar(&o.tests, "tests", "", "run only the tests with these names")
	flag.StringVar(&o.jitter, "jitter", "", "delay the servers' background work at random, with this seed")
	flag.StringVar(&o.cache, "cache", "", "off ignores Go's test cache")
	flag.StringVar(&o.variants, "variants", "", "all also runs the further variants of tests")
	flag.Parse()
	o.cores = runtime.GOMAXPROCS(0)

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	err := run(ctx, o, *prepareOnly)
	if ctx.Err() != nil {
		err = errInterrupted
	}
	stop()
	if err != nil {
		if !errors.Is(err, errReported) {
			fmt.Fprintln(os.Stderr, "make test:", err)
		}
		os.Exit(1)
	}
}

// wrapIfAsked runs a test binary or a tool for go test, and ends the process, if the arguments say so.
func wrapIfAsked() {
	if len(os.Args) < 3 {
		return
	}
	var err error
	switch os.Args[1] {
	case meterCommand:
		err = meter(os.Args[2], os.Args[3:])
	case toolCommand:
		err = runTool(os.Args[2:])
	default:
		return
	}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.Exited() {
		os.Exit(exit.ExitCode())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

func run(ctx context.Context, o options, prepareOnly bool) error {
	if err := o.check(); err != nil {
		return err
	}
	fmt.Println("== checking what the tests need")
	selected := o.selected()
	needed := needsOf(selected)
	if err := prepare(ctx, needed); err != nil || prepareOnly {
		return err
	}
	if err := o.complete(ctx); err != nil {
		return err
	}

	results := runSteps(ctx, o, selected, os.Stdout)
	fmt.Print(costTable(results), summary(o, results))
	if ctx.Err() == nil && needed == allNeeds && !hasSandbox(ctx) {
		fmt.Println("This machine can't have a sandbox, so only the refusal of --sandbox was tested.")
	}
	if !allPassed(results) {
		return errReported
	}
	isWholeCore := o.scope == scopeCore && o.step+o.packages+o.tests == ""
	if isWholeCore {
		fmt.Println("`make test-all` also tests the trackers, the command line, the runner and the web UI.")
	}
	return nil
}

// complete adds what the steps need to know about the machine and the sources.
func (o *options) complete(ctx context.Context) (err error) {
	o.toolsID = toolsID(ctx)
	if o.sourcesID, err = sourcesID(os.DirFS(".")); err != nil {
		return err
	}
	if strings.Contains(os.Getenv("GOFLAGS"), "-exec=") { // go test takes one wrapper, and the tool stall has its own
		return nil
	}
	o.self, err = os.Executable()
	return err
}
