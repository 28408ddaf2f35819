package provider

import (
	"context"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// WriteProber is an optional interface of a Client.
type WriteProber interface {
	// DeniedWrites finds out what the token may not change in a repository, and changes nothing there. An archived
	// repository has no denials, because no token would help.
	DeniedWrites(ctx context.Context, repo string) (trigger.HookDenial, error)
}
