//go:build !unix

package main

import (
	"io"

	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// scriptWork fails: without sessions and signals, a script could outlive its runner.
func scriptWork(string, io.Writer) (botkit.Work, error) {
	return nil, tracker.Fieldf("--exec", "needs Linux or macOS: use WSL, or --forward")
}
