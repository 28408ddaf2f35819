// Package build holds the version of the running program.
package build

// Version is the program's version. cli.Main sets it before any command runs.
var Version = "dev"
