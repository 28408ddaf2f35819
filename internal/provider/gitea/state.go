package gitea

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// setState closes or reopens an issue. A busy server responds seconds after the change. The result then has the
// issue's own time, so that the entry in the timeline is not taken for a person's.
func (c *client) setState(ctx context.Context, x *tracker.External, state string) (provider.Written, error) {
	if state == provider.StateNotPlanned {
		state = stateClosed
	}
	var changed struct {
		ClosedAt  time.Time `json:"closed_at"`
		UpdatedAt time.Time `json:"updated_at"`
	}
	asked := time.Now()
	resp, err := c.shortening().call(ctx, http.MethodPatch, issuePath(x), map[string]string{"state": state}, &changed)
	at := cmp.Or(changed.ClosedAt, changed.UpdatedAt).UTC()
	delay := resp.At.Sub(at)
	duringRequest := delay <= time.Since(asked)+time.Second // both times are whole seconds
	if delay >= window.Skew && duringRequest {
		return provider.Written{At: at}, err
	}
	return provider.Written{At: resp.At}, err
}
