package rows

import (
	"github.com/triggerd/triggerd/pkg/trigger"
)

// NamesRead returns a LookupError if a text of the row has ids only because their names could not be read. Such a text
// must be neither stored nor sent.
func NamesRead(row *trigger.Effect) error {
	if names, ok := row.Event.Names.(interface{ Err() error }); ok {
		return Lookup(names.Err())
	}
	return nil
}
