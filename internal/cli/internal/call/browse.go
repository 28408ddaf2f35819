package call

import (
	"context"
	"os"
	"os/exec"
	"runtime"
	"strings"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// WebFlag opens a card or a launch in the web UI.
type WebFlag struct {
	Web bool `short:"w" env:"-" help:"Open it in the web UI, with the program in BROWSER if that is set."`
}

// Browse prints the address of the page for an API path of a tenant's card or launch, and opens it.
func (c *APIFlags) Browse(ctx context.Context, a *APIClient, path string) error {
	if !a.Remote {
		return tracker.Fieldf("--web", "requires a running server")
	}
	tenant, page, _ := strings.Cut(strings.TrimPrefix(path, client.Path("tenants")+"/"), "/")
	if launch, ok := strings.CutPrefix(page, "effects/"); ok {
		page = "runs/" + launch
	}
	address := strings.TrimRight(c.Server, "/") + "/w/" + tenant + "/" + page
	if err := a.Say("%s", address); err != nil {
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
		a.Note("Open that address in a browser: %s did not (%v).", browser[0], err)
	}
	return nil
}
