package agent

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/coder/acp-go-sdk"

	"github.com/triggerd/triggerd/internal/model/runlog"
	"github.com/triggerd/triggerd/internal/runner/job"
)

// The bounds of an agent's output.
const (
	messageMaxBytes = 8 << 20
	// garbageMaxBytes bounds the lines on standard output that are no messages, and outputMaxBytes all output.
	garbageMaxBytes = 1 << 20
	outputMaxBytes  = 1 << 30
	// These bound its requests that have no response yet.
	pendingMax      = 64
	pendingMaxBytes = 2 * messageMaxBytes
)

// client receives what an agent sends of its own accord.
type client interface {
	// update must not block.
	update(acp.SessionNotification)
	handle(ctx context.Context, method string, params json.RawMessage) (any, *acp.RequestError)
}

// process is a running agent. It has one call in progress at a time.
//
// The SDK has no back pressure: it closes the connection after a burst of notifications, starts a goroutine for
// each request, and takes any object with an id for a response. So it gets only the lines that Write has checked.
type process struct {
	// isTrial is set if the runner only checks the agent, without a run.
	isTrial bool

	say     func(string)
	runLog  *job.Log
	client  client
	conn    *acp.Connection
	stdin   *os.File
	checked *io.PipeWriter
	// kill ends alive, and with it the agent.
	alive context.Context
	kill  context.CancelCauseFunc
	// gone is closed when no process of the agent is left, and err says why.
	gone chan struct{}
	err  error

	// Only Write uses these.
	line    []byte
	garbage int

	mu                    sync.Mutex
	heardAt               time.Time
	response              *envelope // the one to the current call
	pending, pendingBytes int
	written               int
	tail                  job.Tail
}

// envelope is a JSON-RPC message.
type envelope struct {
	JSONRPC    string
	ID, Params json.RawMessage
	Method     string
	Error      *acp.RequestError
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(data []byte) (int, error) { return f(data) }

// startProcess starts an agent. It runs until close, so that a stop reaches it as a message before any signal does.
func startProcess(j *job.Job, program program, c client, say func(string), isTrial bool) (*process, error) {
	input, stdin, err := os.Pipe()
	if err != nil {
		return nil, fmt.Errorf("start the agent: %w", err)
	}
	ctx, kill := context.WithCancelCause(context.Background())
	fromAgent, checked := io.Pipe()
	p := &process{say: say, runLog: j.Log, client: c, stdin: stdin, checked: checked, alive: ctx, kill: kill, gone: make(chan struct{})}
	p.isTrial = isTrial
	p.conn = acp.NewConnection(c.handle, writerFunc(p.send), fromAgent)
	p.conn.SetLogger(slog.New(slog.DiscardHandler))
	go func() {
		defer close(p.gone)
		defer func() { _ = input.Close() }()
		line := job.Absolute(program.command) // the agent can edit the worktree's copy of a script that confines it
		err := j.Exec(ctx, job.Command{Line: line, Env: program.env, Stdin: input, Stdout: p, Stderr: writerFunc(p.log)})
		if len(p.line) > 0 {
			p.receive(append(p.line, '\n'))
		}
		if p.err = context.Cause(ctx); p.err == nil {
			p.err = fmt.Errorf("the agent exited before it had finished (%w)%s", cmp.Or(err, error(&job.ExitError{})), p.lastOutput())
		}
	}()
	return p, nil
}

// close ends the agent's input, gives it some time to exit, and then ends all of its processes.
func (p *process) close(patience time.Duration) {
	_ = p.stdin.Close()
	select {
	case <-p.gone:
	case <-time.After(patience):
	}
	p.kill(nil)
	_ = p.checked.Close()
	<-p.gone
	if diagnostics := p.tail.Lines(); strings.TrimSpace(diagnostics) != "" {
		p.runLog.Outcome(runlog.Runner, "The agent's program printed diagnostics.", diagnostics, failedBytes)
	}
}

// send writes one message to the agent.
func (p *process) send(message []byte) (int, error) {
	n, err := p.stdin.Write(message)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.pending = max(0, p.pending-1); p.pending == 0 { // all but a few messages are responses
		p.pendingBytes = 0
	}
	return n, err
}

// Write receives the agent's standard output.
func (p *process) Write(data []byte) (int, error) {
	for part := range bytes.Lines(data) {
		switch p.line = append(p.line, part...); {
		case len(p.line) > messageMaxBytes:
			p.kill(fmt.Errorf("the agent wrote a line of more than %d MiB, so it was ended", messageMaxBytes>>20))
			p.line = nil
		case bytes.HasSuffix(part, []byte("\n")):
			p.receive(p.line)
			p.line = nil
		}
	}
	p.count(len(data))
	return len(data), nil
}

// receive handles a line of the agent's standard output.
func (p *process) receive(line []byte) {
	if p.alive.Err() != nil {
		return
	}
	var m envelope
	if json.Unmarshal(line, &m) != nil || m.JSONRPC != "2.0" {
		p.receiveGarbage(line)
		return
	}
	p.mu.Lock()
	p.heardAt = time.Now()
	if m.ID != nil && m.Method == "" {
		p.response = &m
	} else if m.ID != nil && string(m.ID) != "null" {
		p.pending++
		p.pendingBytes += len(line)
	}
	flooded := p.pending > pendingMax || p.pendingBytes > pendingMaxBytes
	p.mu.Unlock()
	switch {
	case flooded:
		p.kill(errors.New("the agent sent too many requests at once, so it was ended"))
	case m.ID != nil, m.Method == "$/cancel_request":
		_, _ = p.checked.Write(line) // it fails only after close
	case m.Method == acp.ClientMethodSessionUpdate:
		var n acp.SessionNotification
		if json.Unmarshal(m.Params, &n) == nil { // a later version may have other updates
			p.client.update(n)
		}
	}
}

// receiveGarbage logs a line that is no message.
func (p *process) receiveGarbage(line []byte) {
	if len(bytes.TrimSpace(line)) == 0 {
		return
	}
	if p.garbage == 0 {
		p.say("The agent wrote something that is no ACP message. It is in the run's output.")
	}
	_, _ = p.log(line)
	if p.garbage += len(line); p.garbage > garbageMaxBytes {
		p.kill(fmt.Errorf("the agent wrote more than %d MiB that are no ACP messages, so it was ended%s", garbageMaxBytes>>20, p.lastOutput()))
	}
}

// log keeps the end of the agent's diagnostics.
func (p *process) log(data []byte) (int, error) {
	p.count(len(data))
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.tail.Write(data)
}

// count ends an agent that floods its output.
func (p *process) count(n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.written = min(p.written+n, outputMaxBytes); p.written == outputMaxBytes {
		p.kill(fmt.Errorf("the agent wrote more than %d GiB of output, so it was ended", outputMaxBytes>>30))
	}
}

// lastOutput returns the end of an error's text. A run's error reaches the card's tracker, so only a trial's quotes the
// agent's diagnostics.
func (p *process) lastOutput() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	diagnostics := p.tail.Suffix()
	if p.isTrial || diagnostics == "" {
		return diagnostics
	}
	return "; its output is in the run's log"
}

// silence returns the time since the agent's last message.
func (p *process) silence() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return time.Since(p.heardAt)
}

// rejection is an error with which the agent itself has responded.
type rejection struct{ *acp.RequestError }

func (e rejection) Error() string {
	if len(e.Data) == 0 || string(e.Data) == "null" {
		return e.Message
	}
	return e.Message + " " + string(e.Data)
}

// call sends a request and waits for the response, the agent's end, or the end of ctx.
func call[T any](ctx context.Context, p *process, method string, params any) (result T, err error) {
	p.mu.Lock()
	p.response = nil
	p.heardAt = time.Now()
	p.mu.Unlock()
	response := func() *envelope {
		p.mu.Lock()
		defer p.mu.Unlock()
		return p.response
	}
	var got T
	done := make(chan error, 1)
	go func() { // it blocks until close if the agent does not read
		var err error
		got, err = acp.SendRequest[T](p.conn, context.WithoutCancel(ctx), method, params)
		done <- err
	}()
	select {
	case err = <-done:
	case <-ctx.Done():
		return result, context.Cause(ctx)
	case <-p.gone:
		if response() == nil {
			return result, p.err
		}
		select { // it has exited right after a response
		case err = <-done:
		case <-time.After(5 * time.Second):
			return result, p.err
		}
	}
	switch last := response(); {
	case err == nil:
		return got, nil
	case last == nil: // the request could not be written
		p.close(time.Second)
		return result, p.err
	case last.Error != nil:
		return result, rejection{last.Error}
	}
	return result, fmt.Errorf("the agent's response to %s is not valid ACP: %w", method, err)
}

var errNoResponse = errors.New("the agent did not respond")

// callWithin is call with a timeout.
func callWithin[T any](ctx context.Context, p *process, timeout time.Duration, method string, params any) (T, error) {
	late := fmt.Errorf("%w to %s within %s", errNoResponse, method, timeout)
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, late)
	defer cancel()
	result, err := call[T](ctx, p, method, params)
	if errors.Is(err, late) {
		err = fmt.Errorf("%w%s", err, p.lastOutput())
	}
	return result, err
}
