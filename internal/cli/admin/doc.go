// Package admin has the commands that work directly on a store: doctor, fsck, backup, restore, reseal,
// schema, migrate and bench.
package admin
