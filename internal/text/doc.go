// Package text has one parser or formatter for each kind of text that people type or read: durations, dates,
// addresses, YAML, placeholders and secrets.
//
// The room is in layer 1 of docs/dev/architecture.md. Its packages may import each other, the room base and
// pkg/tracker.
package text
