// Package engine has the parts from which pkg/trigger/engine is built: rows, the gate and its limits, timers,
// actions, runs, write-back and maintenance.
//
// The room is in layer 6 of docs/dev/architecture.md. Its packages may import the layers up to rule, but not app or
// pkg/trigger/engine.
package engine
