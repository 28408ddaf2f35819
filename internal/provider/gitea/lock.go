package gitea

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// setLock locks or unlocks a conversation.
func (c *client) setLock(ctx context.Context, x *tracker.External, w provider.Write) (provider.Written, error) {
	method := http.MethodPut
	if w.Off {
		method = http.MethodDelete
	}
	resp, err := c.call(ctx, method, issuePath(x)+"/lock", map[string]string{"lock_reason": lockReason(w.Value)}, nil)
	switch {
	case hasStatus(err, http.StatusForbidden):
		err = rejected("%s refused to change the lock: make the token's account an admin of %s, and retry", c.Hook.Title(), x.Repo)
	case hasStatus(err, http.StatusNotFound, http.StatusMethodNotAllowed):
		if readErr := c.shortening().get(ctx, issuePath(x), &issue{}); readErr != nil {
			return provider.Written{}, readErr
		}
		if _, probeErr := c.MayLock(ctx, x.Repo); errors.Is(probeErr, provider.ErrNoLocks) { // otherwise a proxy has responded
			err = errors.Join(err, provider.ErrNoLocks)
		}
	}
	return provider.Written{At: resp.At}, err
}

// lockReason returns a reason as the server's own menu spells it.
func lockReason(reason string) string {
	if reason == "" {
		return ""
	}
	return strings.ToUpper(reason[:1]) + reason[1:]
}

// MayLock implements provider.LockChecker. A lock can't be read, so a server with the API rejects the method, and
// another one does not find the path.
func (c *client) MayLock(ctx context.Context, repo string) (bool, error) {
	var r struct{ Permissions struct{ Admin bool } }
	if err := c.get(ctx, "/repos/"+repo, &r); err != nil {
		return false, err
	}
	switch err := c.get(ctx, "/repos/"+repo+"/issues/1/lock", nil); {
	case hasStatus(err, http.StatusNotFound):
		return false, provider.ErrNoLocks
	case err != nil && !hasStatus(err, http.StatusMethodNotAllowed):
		return false, err
	}
	return r.Permissions.Admin, nil
}
