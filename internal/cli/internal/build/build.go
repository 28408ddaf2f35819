// Package build holds the version and the manual of the running program.
package build

import "io/fs"

// Version is the program's version. cli.Main sets it before any command runs.
var Version = "dev"

// Manual has the files of docs/, or is nil. cli.Main sets it before any command runs.
var Manual fs.FS
