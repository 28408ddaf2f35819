package botkit

import (
	"context"
	"fmt"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Sender sends custom events to a tenant.
type Sender struct {
	// Server is triggerd's URL, which has to be https beyond this machine. Token is an editor's.
	Server, Token string
	Tenant        string
}

// Send sends an event, and retries a few times if the server is unavailable. After an error it is safe
// to send the same event again: it counts once.
func (s Sender) Send(ctx context.Context, event trigger.CustomEvent) (*trigger.SentEvent, error) {
	if err := event.Normalize(); err != nil {
		return nil, fmt.Errorf("send an event: %w", err)
	}
	api, err := client.New(client.Params{URL: s.Server, Token: s.Token, UserAgent: "triggerd-botkit"})
	if err != nil {
		return nil, fmt.Errorf("send an event: %w", err)
	}
	defer api.Close()
	var sent trigger.SentEvent
	if err := api.Create(ctx, client.Path("tenants", s.Tenant, "events"), event, &sent); err != nil {
		return nil, fmt.Errorf("send the event %s: %w", event.ID, err)
	}
	return &sent, nil
}
