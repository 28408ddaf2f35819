package cards

import (
	"context"
	"errors"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
)

// BrowseCmd is `triggerd browse`.
type BrowseCmd struct {
	Card string `arg:"" optional:"" help:"A card to open, instead of the board."`
	call.TenantFlag
	call.APIFlags
}

// Run opens the web UI.
func (c *BrowseCmd) Run(ctx context.Context, std output.Streams) error {
	return c.Of(ctx, &c.APIFlags, std, func(a *call.APIClient) error {
		if !a.Remote {
			return errors.New("browse requires a running server: start one with `triggerd serve`")
		}
		if c.Card == "" {
			return c.Browse(ctx, a, c.Path("boards"))
		}
		if _, err := a.Get(ctx, c.Path("cards", c.Card), nil, nil); err != nil {
			return call.NoCard(c.Tenant, c.Card, err)
		}
		return c.Browse(ctx, a, c.Path("cards", c.Card))
	})
}
