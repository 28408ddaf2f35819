// Package majority is the optional port of a replicated store, whose writes wait for a majority of its members.
//
// Without a majority, the primary still applies writes, but reads return the state before them. If the
// members return, those writes take effect. So a read alone can't show that a request has nothing to change.
package majority

import (
	"context"
	"errors"
)

// ErrMissing says that too few members are running or replicating.
var ErrMissing = errors.New("the database has no majority, so it can't confirm writes")

const (
	// Code identifies ErrMissing in the API.
	Code = "no_majority"
	// Advice says what to do about ErrMissing.
	Advice = "Run rs.status() in mongosh, and restore the members that are down or lagging."
)

// Store is an extra of the MongoDB store. Package storeports finds it.
type Store interface {
	// MajorityAwait waits until a majority has all earlier writes of a tenant's cards.
	MajorityAwait(ctx context.Context, tenantID string) error
	// MajorityMissing reports whether most members are unreachable or don't replicate. It writes nothing, and can
	// take a few seconds. It returns false if it can't tell.
	MajorityMissing(ctx context.Context) bool
	// MajorityUnreachable reports whether only a minority of members responds. It sends no command.
	MajorityUnreachable() bool
}
