package main

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"runtime"
	"strings"

	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/pkg/tracker"
)

type webFlag struct {
	Web bool `short:"w" env:"-" help:"Open it in the web UI, with the program in BROWSER if that is set."`
}

// browse prints the address of the page for an API path of a tenant's card or launch, and opens it.
func (c *apiFlags) browse(ctx context.Context, a *apiClient, path string) error {
	if !a.remote {
		return tracker.Fieldf("--web", "requires a running server")
	}
	tenant, page, _ := strings.Cut(strings.TrimPrefix(path, client.Path("tenants")+"/"), "/")
	if launch, ok := strings.CutPrefix(page, "effects/"); ok {
		page = "runs/" + launch
	}
	address := strings.TrimRight(c.Server, "/") + "/w/" + tenant + "/" + page
	if err := a.say("%s", address); err != nil {
		return err
	}
	browser := strings.Fields(os.Getenv("BROWSER"))
	switch {
	case len(browser) > 0:
	case runtime.GOOS == "darwin":
		browser = []string{"open"}
	case runtime.GOOS == "windows":
		browser = []string{"rundll32", "url.dll,FileProtocolHandler"}
	default:
		browser = []string{"xdg-open"}
	}
	if err := exec.CommandContext(ctx, browser[0], append(browser[1:], address)...).Run(); err != nil { //nolint:gosec // the user's own choice
		a.note("Open that address in a browser: %s did not (%v).", browser[0], err)
	}
	return nil
}

type browseCmd struct {
	Card string `arg:"" optional:"" help:"A card to open, instead of the board."`
	tenantFlag
	apiFlags
}

// Run opens the web UI.
func (c *browseCmd) Run(ctx context.Context, std streams) error {
	return c.of(ctx, &c.apiFlags, std, func(a *apiClient) error {
		if !a.remote {
			return errors.New("browse requires a running server: start one with `triggerd serve`")
		}
		if c.Card == "" {
			return c.browse(ctx, a, c.path("boards"))
		}
		if _, err := a.Get(ctx, c.path("cards", c.Card), nil, nil); err != nil {
			return noCard(c.Tenant, c.Card, err)
		}
		return c.browse(ctx, a, c.path("cards", c.Card))
	})
}
