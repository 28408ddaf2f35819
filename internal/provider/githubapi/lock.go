package githubapi

import (
	"context"
	"net/http"
	"time"
)

// Lock locks the conversation of an issue, and returns the time. The reason may be empty.
func (c *Client) Lock(ctx context.Context, repo string, number int64, reason string) (time.Time, error) {
	body := struct {
		Reason string `json:"lock_reason,omitempty"`
	}{reason}
	_, header, err := do[struct{}](ctx, c, listMaxBytes, http.MethodPut, issuePath(repo, number)+"/lock", body)
	return answeredAt(header), unlessAccepted(err)
}

// Unlock reverts Lock.
func (c *Client) Unlock(ctx context.Context, repo string, number int64) (time.Time, error) {
	_, header, err := do[struct{}](ctx, c, listMaxBytes, http.MethodDelete, issuePath(repo, number)+"/lock", nil)
	return answeredAt(header), unlessAccepted(err)
}
