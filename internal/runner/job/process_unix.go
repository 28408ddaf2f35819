//go:build unix

package job

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"
)

// Supported says that this platform can execute commands.
const Supported = true

// stopGrace is the time between SIGTERM and SIGKILL, and how long output is awaited after a command has exited.
const stopGrace = 10 * time.Second

// execute runs a command below a reaper, and terminates what it leaves.
func (j *Job) execute(ctx context.Context, c Command) error {
	var out outputs
	defer out.close()
	cmd := reaperCommand(c.Line)
	cmd.Env = c.Env
	cmd.Dir = j.Dir
	cmd.Stdin = c.Stdin
	cmd.WaitDelay = time.Second // a detached process may hold standard input without reading it
	status, err := out.start(cmd, c, j.watchdog.pipe)
	if err != nil {
		return err
	}
	defer func() {
		j.watchdog.forget()
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}()
	processes := tree{reaper: cmd.Process.Pid}
	if _, err := fmt.Fscanln(status, &processes.session); err != nil {
		return fmt.Errorf("start a shell: %w", err)
	}
	exited := make(chan error, 1)
	go func() { exited <- readExit(status) }()
	select {
	case err = <-exited:
		if !j.EndDetached { // such as tee, which still has to write the end of the output
			out.await(ctx)
		}
	case <-ctx.Done():
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	} else if !j.EndDetached {
		processes.reaper = 0
	}
	processes.terminate(stopGrace)
	if c.WholeOutput && ctx.Err() == nil {
		out.copying.Wait()
	}
	return err
}

// readExit waits for the wait status that a reaper writes, and returns the command's error.
func readExit(r io.Reader) error {
	var status syscall.WaitStatus
	switch _, err := fmt.Fscanln(r, &status); {
	case err != nil:
		return errors.New("the command's parent process was killed")
	case status.Signaled():
		return &ExitError{Signal: status.Signal()}
	case status.ExitStatus() != 0:
		return &ExitError{Code: status.ExitStatus()}
	}
	return nil
}

// outputs has the pipes from a command to this process. Those of os/exec would be awaited only after the reaper's exit.
type outputs struct {
	readers []*os.File
	copying sync.WaitGroup
}

// start connects a reaper's pipes and starts it. It returns the one on which the reaper writes the command's status.
func (o *outputs) start(cmd *exec.Cmd, c Command, watchdog *os.File) (status *os.File, err error) {
	var writers []*os.File
	for _, to := range []io.Writer{nil, c.Stdout, c.Stderr} {
		r, w, err := os.Pipe()
		if err != nil {
			return nil, err
		}
		defer func() { _ = w.Close() }()
		o.readers = append(o.readers, r)
		writers = append(writers, w)
		if to != nil {
			o.copying.Go(func() {
				_, _ = io.Copy(to, r)
				_, _ = io.Copy(io.Discard, r) // a failed writer must not block the command
			})
		}
	}
	cmd.ExtraFiles = []*os.File{watchdog, writers[0]}
	if c.Stdout != nil {
		cmd.Stdout = writers[1]
	}
	if cmd.Stderr = cmd.Stdout; c.Stderr != nil {
		cmd.Stderr = writers[2]
	}
	return o.readers[0], cmd.Start()
}

// await waits until no process holds the output open, for at most stopGrace.
func (o *outputs) await(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, stopGrace)
	defer cancel()
	go func() {
		o.copying.Wait()
		cancel()
	}()
	<-ctx.Done()
}

// close copies the rest of the output. It does not wait for a detached process that holds it open.
func (o *outputs) close() {
	for _, r := range o.readers {
		_ = r.SetReadDeadline(time.Now().Add(time.Second))
	}
	o.copying.Wait()
	for _, r := range o.readers {
		_ = r.Close()
	}
}
