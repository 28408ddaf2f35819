package provider

import "context"

// Identifier is the Client of a tracker that limits the requests of each account.
type Identifier interface {
	// AccountID returns the id of the token's account.
	AccountID(ctx context.Context) (string, error)
}
