package connection

import (
	"context"

	"github.com/triggerd/triggerd/internal/provider"
)

// socket is the Inspector of a hook that connects to Slack in Socket Mode.
type socket struct{ *Check }

// Ask implements Inspector. It opens no connection of its own, which would take events from the real one.
func (socket) Ask(context.Context) {}

// Activity implements Inspector.
func (k socket) Activity(ctx context.Context) error {
	follow, err := provider.Conn{Hook: k.Hook, Store: k.Store}.Follow(ctx)
	if err != nil {
		return err
	}
	switch current := follow.Revision == k.Hook.Revision; {
	case current && follow.Problem != "":
		k.Add("socket", provider.Failed, follow.Problem, "", "")
	case current && !follow.AskedAt.IsZero() && follow.Until.After(k.Store.Now()):
		k.Add("socket", provider.OK, "Connected to Slack in Socket Mode, which needs no public address", "", "")
	default:
		k.Add("socket", provider.Waits, "Connecting to Slack", "", "")
	}
	deliveries, err := k.Deliveries(ctx)
	if err != nil {
		return err
	}
	if len(deliveries.Deliveries) == 0 {
		k.Add("deliveries", provider.Waits, "No event has arrived yet", "Invite the app to a channel and mention it, or use its slash command", "")
	} else {
		k.AddDeliveries(deliveries, "")
	}
	return nil
}
