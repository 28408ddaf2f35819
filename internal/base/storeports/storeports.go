// Package storeports has the ports of the MongoDB store that only triggerd itself uses. They are behind one accessor,
// because each exported method of the store is a promise to other programs.
package storeports

import (
	"github.com/triggerd/triggerd/internal/base/cardoutbox"
	"github.com/triggerd/triggerd/internal/base/shards"
)

// Accessor is a store with internal ports. Package capability finds them.
type Accessor interface {
	InternalPorts() Ports
}

// Ports are the internal ports of a store.
type Ports interface {
	cardoutbox.BacklogReader
	shards.Cluster
}
