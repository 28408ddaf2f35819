package boardmongo

import "github.com/triggerd/triggerd/pkg/trigger"

// internalPorts has the store's methods, and those that only package storeports may find.
type internalPorts struct{ *Store }

// InternalPorts implements trigger.Store. The methods of its result may change in any release.
func (s *Store) InternalPorts() trigger.InternalPorts { return internalPorts{s} }
