// Package replicaname names a replica that was given no name.
package replicaname

import (
	"os"

	"github.com/google/uuid"
)

// OrNew returns name. If name is empty, it returns the host's name with a random suffix.
func OrNew(name string) string {
	if name != "" {
		return name
	}
	host, _ := os.Hostname()
	return host + "-" + uuid.NewString()[:8]
}
