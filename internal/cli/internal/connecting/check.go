package connecting

import (
	"context"
	"encoding/json"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/manage/githubconnect"
)

// CheckCmd is `triggerd connections check` and `triggerd github check`.
type CheckCmd struct {
	Hook string `arg:"" name:"name" optional:"" help:"The connection; by default all."`
	call.TenantFlag
	call.OutputFlag
	call.APIFlags
}

// Help implements kong.HelpProvider.
func (CheckCmd) Help() string {
	return `The exit code is 3 if something is wrong.`
}

// Run checks the hooks.
func (c *CheckCmd) Run(ctx context.Context, std output.Streams) error {
	return c.Of(ctx, &c.APIFlags, std, func(a *call.APIClient) error {
		hooks := []string{c.Hook}
		if c.Hook == "" {
			page, err := a.Pages(ctx, c.Path("hooks"), nil, 100)
			if err != nil {
				return call.NoTenant(c.Tenant, err)
			}
			if hooks = nil; len(page.Items) == 0 {
				a.Note("No connections: `triggerd github connect` or `triggerd connect` creates one.")
			}
			for _, text := range page.Items {
				i, err := output.DecodeItem(text)
				if err != nil {
					return err
				}
				hooks = append(hooks, i.Str("name"))
			}
		}
		bad := false
		for _, hook := range hooks {
			found, err := c.check(ctx, a, hook)
			if err != nil {
				return err
			}
			bad = bad || found
		}
		if bad {
			return exit.ErrTroubles
		}
		return nil
	})
}

// check prints how a hook is, and reports whether something is wrong.
func (c *CheckCmd) check(ctx context.Context, a *call.APIClient, hook string) (bad bool, err error) {
	var text json.RawMessage
	if _, err = a.Get(ctx, c.Path("hooks", hook, "check"), nil, &text); err != nil {
		return false, call.Missing(err, "there is no connection %s: `triggerd connections ls` lists them", hook)
	}
	var checked api.Checked
	if err = json.Unmarshal(text, &checked); err != nil {
		return false, err
	}
	if !c.ForPeople() {
		err = c.Print(a.Out, text)
	} else if c.Hook == "" {
		err = a.Say("%s", hook)
	}
	for i := range checked.Steps {
		bad = bad || checked.Steps[i].State == githubconnect.Failed
		if err == nil && c.ForPeople() {
			err = printStep(a, &checked.Steps[i])
		}
	}
	return bad, err
}
