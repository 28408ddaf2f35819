package provider

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// EndsPoll reports whether the error of one part of a poll, such as an issue, would also fail the others:
// the poll's time is over, the token is rejected or rate limited, or the store has failed.
func EndsPoll(ctx context.Context, err error) bool {
	if err == nil {
		return false
	}
	failure, ok := errors.AsType[*trigger.LaunchError](err)
	return !ok || ctx.Err() != nil || failure.Busy || failure.Status == http.StatusUnauthorized
}

// Share returns the context for one part of a poll. It has a third of the remaining time, so that a request
// that hangs leaves time for the other parts.
func Share(ctx context.Context) (context.Context, context.CancelFunc) {
	deadline, ok := ctx.Deadline()
	if !ok {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, time.Until(deadline)/3)
}
