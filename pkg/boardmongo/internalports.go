package boardmongo

import "github.com/triggerd/triggerd/internal/base/storeports"

// internalPorts implements storeports.Ports.
type internalPorts struct{ store *Store }

// InternalPorts is for triggerd's own packages. The methods of its result may change in any release.
func (s *Store) InternalPorts() storeports.Ports { return internalPorts{store: s} }
