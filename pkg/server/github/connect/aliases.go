package connect

import (
	"context"

	"github.com/triggerd/triggerd/internal/provider/connection"
	"github.com/triggerd/triggerd/pkg/server/github"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file forwards released names to package connection.

// Checker returns the connection.Checker to which c forwards, for the current values of its fields.
func (c *Connector) Checker() *connection.Checker {
	return &connection.Checker{
		Store: c.Store, Sealer: c.Sealer, Transport: c.Transport, PublicURL: c.PublicURL, PollEvery: c.PollEvery, Cache: &c.cache,
		Own: map[string]func(*connection.Check) connection.Inspector{github.Provider: Inspector(c.Access)},
	}
}

// Address returns where the tracker has to send the hook's webhooks. base is as in Connect.
func (c *Connector) Address(hook *trigger.Hook, base string) string {
	return c.Checker().Address(hook, base)
}

// Check checks the connection of a hook, and changes nothing. An error is one of the store.
func (c *Connector) Check(ctx context.Context, hook *trigger.Hook) ([]Step, error) {
	steps, err := c.Checker().Check(ctx, hook)
	return Steps(steps), err
}

// Connect is Check, and also creates or corrects the hook's webhooks if its token may. Without a PublicURL it
// says what to do manually instead: base is the address of this server as the caller knows it.
func (c *Connector) Connect(ctx context.Context, hook *trigger.Hook, base string) ([]Step, error) {
	steps, err := c.Checker().Connect(ctx, hook, base)
	return Steps(steps), err
}

// Lately returns the steps for which the tracker is not called: what it has sent, and how far the import is.
func (c *Connector) Lately(ctx context.Context, hook *trigger.Hook) ([]Step, error) {
	steps, err := c.Checker().Activity(ctx, hook)
	return Steps(steps), err
}

// Reaches reports whether a GitHub server ("" for github.com) may be able to send webhooks to an address.
// public says that the address is the --public-url.
func Reaches(server, address string, public bool) bool {
	return connection.Reaches(server, address, public)
}

// Unreachable says why github.com can't reach an address; "" if it may.
func Unreachable(address string) string { return connection.Unreachable(address) }
