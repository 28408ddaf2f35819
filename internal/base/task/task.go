// Package task confines a panic to the background task in which it happens. It is the only place where a replica
// recovers from one, so that each is logged and counted once.
//
// A task releases what it holds with defer, or treats the panic as the error of the call that it has wrapped.
package task

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/text/redact"
)

const (
	// Pause is how long to wait before repeating work that has panicked, and will probably panic again.
	Pause = 2 * time.Second
	// framesMax limits a logged stack.
	framesMax = 64
)

// ErrPanic is wrapped by the error that replaces a panic.
var ErrPanic = errors.New("panic")

var (
	panics atomic.Int64

	loggersMu sync.Mutex
	loggers   []*zerolog.Logger
)

// Run calls f, and turns a panic into an error. It counts the panic, and logs it with its stack. If log is nil, the
// line goes to the loggers of LogTo.
func Run(log *zerolog.Logger, f func() error) (err error) {
	defer func() {
		if value := recover(); value != nil {
			err = report(log, value)
		}
	}()
	return f()
}

// Guard returns a function that is Run for f. Pass it to a go statement, a WaitGroup or a timer.
func Guard(log *zerolog.Logger, f func()) func() {
	return func() {
		_ = Run(log, func() error {
			f()
			return nil
		})
	}
}

// Restart calls a long-running function, and calls it again after each panic, until it returns or ctx ends.
func Restart(ctx context.Context, log *zerolog.Logger, run func(ctx context.Context)) {
	once := func() error {
		run(ctx)
		return nil
	}
	for Run(log, once) != nil {
		select {
		case <-ctx.Done():
			return
		case <-time.After(Pause):
		}
	}
}

// Panics counts the panics of this process.
func Panics() int64 { return panics.Load() }

// LogTo logs the panics of the tasks that have no logger, until stop is called. Such a task doesn't know its
// replica, so each replica of the process logs the panic.
func LogTo(log zerolog.Logger) (stop func()) {
	loggersMu.Lock()
	defer loggersMu.Unlock()
	loggers = append(loggers, &log)
	return func() {
		loggersMu.Lock()
		defer loggersMu.Unlock()
		loggers = slices.DeleteFunc(loggers, func(other *zerolog.Logger) bool { return other == &log })
	}
}

func loggersFor(own *zerolog.Logger) []*zerolog.Logger {
	if own != nil {
		return []*zerolog.Logger{own}
	}
	loggersMu.Lock()
	defer loggersMu.Unlock()
	return slices.Clone(loggers)
}

func report(own *zerolog.Logger, value any) error {
	panics.Add(1)
	text := describe(value)
	frames := stack()
	for _, log := range loggersFor(own) {
		log.Error().Str("panic", text).Str("stack", frames).Msg("a task panicked; the replica continues")
	}
	return fmt.Errorf("%w: %s", ErrPanic, text)
}

// describe masks the secrets in a panic's message. Of any other value it names only the type, because a field
// may hold a secret.
func describe(value any) string {
	switch value.(type) {
	case string, error:
		return redact.Secrets(fmt.Sprint(value)) // Sprint survives an Error method that panics
	}
	return fmt.Sprintf("a value of type %T", value)
}

// stack returns the frames from the panic outward. Unlike debug.Stack, it omits the arguments, such as a key's bytes.
func stack() string {
	const ownFrames = 4 // runtime.Callers, stack, report and the deferred function
	callers := make([]uintptr, framesMax)
	frames := runtime.CallersFrames(callers[:runtime.Callers(ownFrames, callers)])
	var text strings.Builder
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		fmt.Fprintf(&text, "%s\n\t%s:%d\n", frame.Function, frame.File, frame.Line)
	}
	return text.String()
}
