package bots

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/api/workflow"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/connecting"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// connect connects the repository unless that is done, and returns its board. The error is exit.ErrTroubles
// if only a step has failed.
func (c *InitCmd) connect(ctx context.Context, a *call.APIClient, r *repository) (board string, _ error) {
	show := connecting.Progress{TenantFlag: call.TenantFlag{Tenant: c.Tenant}, Wait: c.Wait, Pings: r.forge.Info().Forge.OwnRoute}
	follow := []string{r.page}
	if r.project != "" {
		follow = []string{r.project} // with the repository, issues that are not on the project would get cards too
	}
	if r.hook != nil {
		if c.Board != "" && c.Board != r.hook.BoardID {
			return "", fmt.Errorf("the connection %s already puts the issues of %s on the board %s, and an issue has one card: omit --board", r.hook.Name, r.name, r.hook.BoardID)
		}
		c.Board = r.hook.BoardID
		follow = nil
		var checked api.Checked
		if _, err := a.Get(ctx, show.Path("hooks", r.hook.Name, "check"), nil, &checked); err != nil {
			return "", err
		}
		connecting.RequireWrites(checked.Steps)
		if r.hook.HasToken && !connecting.HasFailed(checked.Steps) {
			return c.Board, a.SayAll(keptConnection(r.hook, a.TenantHint(ctx, c.Tenant)))
		}
	}
	hooks, err := workflow.Hooks(ctx, a.Client, c.Tenant)
	if err != nil {
		return "", err
	}
	// A stored token is replaced if it does not work. Adding a repository requires a token too, unless an App signs in.
	var made api.Connected
	stored := slices.IndexFunc(hooks, func(h api.Hook) bool { return h.BoardID == c.Board && h.HasToken })
	triesStored := stored >= 0 && (r.hook != nil || hooks[stored].AppID != 0)
	if triesStored {
		made, err = c.post(ctx, a, r, follow, "")
	}
	if err == nil && r.forge.Token().Value() != "" && (!triesStored || connecting.HasFailed(made.Steps, "token", "permissions", "repositories")) {
		if follow == nil { // a token needs something to follow
			follow = []string{cmp.Or(r.hook.Project, r.page)}
		}
		switch made, err = c.post(ctx, a, r, follow, r.forge.Token().Value()); {
		case err != nil:
		case triesStored:
			a.Note("The connection's token did not work, so it now has the one from %s.", r.forge.Token().Source())
		case stored >= 0:
			a.Note("The connection now has the token from %s, because adding a repository requires a token.", r.forge.Token().Source())
		}
	}
	if err != nil {
		return "", unreachable(ctx, r, err)
	}
	return made.Hook.BoardID, show.Report(ctx, a, &made)
}

// post sends the request that connects the forge.
func (c *InitCmd) post(ctx context.Context, a *call.APIClient, r *repository, follow []string, token string) (made api.Connected, err error) {
	if r.forge.Info().Forge.OwnRoute {
		err = a.Post(ctx, call.TenantPath(c.Tenant, r.forge.Info().Name), api.ConnectBody{Follow: follow, Token: token, Board: c.Board, Columns: c.Column, Address: c.Server}, &made)
		connecting.RequireWrites(made.Steps)
		return made, err
	}
	body := api.TrackerBody{Provider: r.forge.Info().Name, Token: token, Board: c.Board, Columns: c.Column, Address: c.Server}
	for _, page := range follow {
		own, _ := address.ParseClone(page)
		body.Follow = append(body.Follow, own.CloneURL())
	}
	if r.hook != nil {
		body.Provider = r.hook.Provider
	} else {
		body.StatusLabels = c.StatusLabels
	}
	if body.Columns == nil {
		body.Columns = workflow.Columns()
	}
	err = a.Post(ctx, call.TenantPath(c.Tenant, "connect"), body, &made)
	connecting.RequireWrites(made.Steps)
	return made, err
}

// keptConnection says that a connection stays as it is, and what of the workflow it can't do.
func keptConnection(h *api.Hook, tenantHint string) []string {
	lines := []string{"Kept the connection " + h.Name + ", which creates cards on the board " + h.BoardID + "."}
	var flags []string
	for _, field := range []struct {
		set  bool
		flag string
	}{{h.SyncsComments(), "comments"}, {h.TakesCommands(), "commands"}, {h.SyncsBlockers(), "blockers"}, {h.LinkPullRequests, "link-pull-requests"}} {
		if !field.set {
			flags = append(flags, "--"+field.flag)
		}
	}
	if len(flags) > 0 {
		lines = append(lines, "For the whole workflow, run `triggerd connections edit "+h.Name+" "+strings.Join(flags, " ")+tenantHint+"`.")
	}
	return lines
}

// unreachable adds the setting that lets the server call a forge in a private network, if it has denied that.
func unreachable(ctx context.Context, r *repository, err error) error {
	if !client.HasCode(err, tracker.CodeAddressDenied) {
		return err
	}
	addresses, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", git.ParseURL(r.page).Host())
	var networks []string
	for _, address := range addresses {
		if address = address.Unmap(); address.IsLoopback() || address.IsPrivate() {
			networks = append(networks, netip.PrefixFrom(address, address.BitLen()).String())
		}
	}
	if networks == nil {
		return err
	}
	return fmt.Errorf("nothing was connected or written, because the server could not read %s (%w).\n\n"+
		"%s has a private address, which the server calls only if you allow it. Restart the server with one of these, and run `triggerd init` again:\n"+
		"  triggerd serve --bot-networks %[4]s\n  TRIGGERD_BOT_NETWORKS=%[4]s make start", r.page, err, r.forge.Info().Title, strings.Join(networks, ","))
}
