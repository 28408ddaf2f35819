// Package cli is triggerd's command line: it parses a call, runs the command, and turns its error into an exit code.
//
// The commands are in the packages below, in groups that don't import each other and share those in
// internal. Only mcp and completion are here, because they use several groups. The tests of this package
// drive the whole command line, so that they link the program once.
//
// The packages bench, convert, migrate and tracing are libraries that only commands use. The room is in layer 11 of
// docs/dev/architecture.md. Its packages may import every other room.
package cli
