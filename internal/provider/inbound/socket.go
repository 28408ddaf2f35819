package inbound

import (
	"context"
	"fmt"
	"net/http"

	"github.com/triggerd/triggerd/internal/provider/webhook"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Deliver handles the payload of an envelope from a hook's connection to Slack, as ServeHTTP handles a signed
// request. It succeeds only after the event was stored or ignored. response is nil unless Slack expects one.
func (h *Handler) Deliver(ctx context.Context, ref trigger.HookRef, body []byte) (response []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, deliveryTimeout)
	defer cancel()
	d := &Request{Body: body, signed: true, Log: h.Logger.With().Str("tenant", ref.TenantID).Str("hook", ref.ID).Logger()}
	if d.Hook, err = h.Store.Hooks().Get(ctx, ref.TenantID, ref.ID); err != nil {
		return nil, d.NotStored(err)
	}
	if !d.Hook.IsSocket() { // an edit has removed the token
		return nil, tracker.ErrNotFound
	}
	var slack webhook.Provider
	var answer *Answer
	if limit := slack.Envelope(d.Hook, nil).Limit; int64(len(body)) > limit {
		err = &Rejection{Status: http.StatusRequestEntityTooLarge, Why: fmt.Sprintf("the payload must not exceed %d MiB", limit>>20)}
	} else {
		answer, err = h.translate(ctx, slack, d)
	}
	h.note(d.Hook, d.summary(answer, err))
	return d.response, err
}
