package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

const (
	// toolCommand is the first argument when the go command runs the compiler or the linker through this program.
	toolCommand = "tool"
	// envLinked names the directory that has the latest test binary of each package of a step.
	envLinked = "RUNTESTS_LINKED"
	linkedDir = "bin/test/linked"
)

// runTool runs a tool of the go command. Go caches no test binary, and most take longer to link than to run. So
// runTool keeps what the linker writes, under its build id, which is Go's hash of all inputs of the link.
func runTool(command []string) error {
	tool := newCommand(context.Background(), command...)
	tool.Stdout = os.Stdout
	tool.Stderr = os.Stderr
	output, buildID := linkArguments(command)
	if output == "" || buildID == "" {
		return tool.Run()
	}
	dir := filepath.Join(os.Getenv(envLinked), fileNameOf(os.Getenv("TOOLEXEC_IMPORTPATH")))
	kept := filepath.Join(dir, fileNameOf(buildID))
	if copyProgram(output, kept) == nil {
		return nil
	}
	if err := tool.Run(); err != nil {
		return err
	}
	_ = keep(kept, output) // after a failure, the next run links again
	return nil
}

// linkArguments returns the output file and the build id, if the command links a program.
func linkArguments(command []string) (output, buildID string) {
	if filepath.Base(command[0]) != "link" {
		return "", ""
	}
	if at := slices.Index(command, "-o"); at >= 0 {
		output = command[at+1]
	}
	for _, arg := range command {
		if id, ok := strings.CutPrefix(arg, "-buildid="); ok {
			buildID = id
		}
	}
	return output, buildID
}

func fileNameOf(text string) string { return fmt.Sprintf("%.16x", sha256.Sum256([]byte(text))) }

// keep makes a copy of the program the only file of its directory. No other run sees a partial copy.
func keep(path, program string) error {
	dir := filepath.Dir(path)
	if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o700)); err != nil {
		return err
	}
	partial := fmt.Sprint(path, ".", os.Getpid())
	if err := copyProgram(partial, program); err != nil {
		return errors.Join(err, os.Remove(partial))
	}
	return os.Rename(partial, path)
}

// copyProgram copies an executable file. A hard link would not do, because the go command rewrites the linker's output.
func copyProgram(to, from string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }()
	target, err := os.OpenFile(to, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o700)
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	return errors.Join(err, target.Close())
}
