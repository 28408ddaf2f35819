// Package model has the domain's tables without I/O, such as the causes of waits, the kinds of problems, the types
// of rules, display names, and the ports of an application's outboxes. pkg/trigger may import them.
//
// The room is in layer 2 of docs/dev/architecture.md. Its packages may import base, text and pkg/tracker.
package model
