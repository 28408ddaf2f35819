// Package shards has what triggerd needs to know about a store on a sharded cluster, where a part of the data can be
// unavailable.
package shards

import (
	"context"
	"sync/atomic"
)

// DownCode is the kind of the problem that ShardDown reveals.
const DownCode = "shard_down"

// Cluster is an internal port of a store that may be sharded.
type Cluster interface {
	// Routed reports whether the store sends its commands to a router. It sends none itself.
	Routed() bool
	// ShardDown reports whether a shard doesn't respond. It can take half of the store's timeout, and returns false if
	// it can't tell.
	ShardDown(ctx context.Context) bool
}

// Omission records that a read has left out the documents of a shard.
type Omission struct{ happened atomic.Bool }

// Record is called by the store.
func (o *Omission) Record() { o.happened.Store(true) }

// Happened reports whether any read with the Omission's context was incomplete.
func (o *Omission) Happened() bool { return o.happened.Load() }

type omissionKey struct{}

// AllowPartial returns a context whose searches leave out a shard that doesn't respond, instead of failing (T6).
// It is for a search for due work, which is repeated anyway. A caller that concludes anything from a missing document,
// such as a cleanup or the end of a problem, must not use it.
func AllowPartial(ctx context.Context) (context.Context, *Omission) {
	omission := new(Omission)
	return context.WithValue(ctx, omissionKey{}, omission), omission
}

// OmissionOf returns the Omission of a context, or nil if its searches must be complete.
func OmissionOf(ctx context.Context) *Omission {
	omission, _ := ctx.Value(omissionKey{}).(*Omission)
	return omission
}
