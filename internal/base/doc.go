// Package base has plumbing without knowledge of triggers: retries, batches, caches, loops, cron, signatures and
// files.
//
// The room is in layer 1 of docs/dev/architecture.md. Its packages may import each other, the room text and
// pkg/tracker.
package base
