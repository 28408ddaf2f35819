// Package exit has the exit codes, and the errors with which a command selects one.
package exit

import "errors"

// The exit codes. docs/reference/cli.md tells of them.
const (
	Done = iota
	Failed
	Differs
	Troubles
	Missing
	Usage = 64 // EX_USAGE of sysexits.h
)

// CommandExit is the exit code of a user's command, which has printed its own error.
type CommandExit int

func (CommandExit) Error() string { return ErrSilent.Error() }
func (CommandExit) Unwrap() error { return ErrSilent }

var (
	// ErrSilent fails a command that has said why itself.
	ErrSilent = errors.New("")
	// ErrDiffers says that `apply --check` found a difference.
	ErrDiffers = errors.New("the current configuration differs from the file")
)

// UsageError is a mistake in the command line that kong does not find.
type UsageError struct{ Err error }

func (e UsageError) Error() string { return e.Err.Error() }

// ErrTroubles says that `status` found something.
var ErrTroubles = errors.New("problems were found")
