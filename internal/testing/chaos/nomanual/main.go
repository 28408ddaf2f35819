// Command nomanual is triggerd without its embedded manual. Most tests of `make test` run this program, so that
// a changed page keeps their cached results.
package main

import (
	"os"

	"github.com/triggerd/triggerd/internal/cli"
)

func main() { os.Exit(cli.Main("dev", nil)) }
