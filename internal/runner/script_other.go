//go:build !unix

package runner

import "io"

// scriptTask fails: without sessions and signals, a script could outlive its runner.
func scriptTask(string, io.Writer) (task, error) { return nil, ErrNoScripts }
