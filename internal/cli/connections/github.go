package connections

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/term"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/connecting"
	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/manage/githubconnect"
	"github.com/triggerd/triggerd/internal/provider/github"
)

// GitHubCmd is `triggerd github`.
type GitHubCmd struct {
	Connect githubConnectCmd    `cmd:"" help:"Connect repositories, an organization or a project: their issues become cards."`
	Check   connecting.CheckCmd `cmd:"" help:"Check the connection step by step, and suggest fixes."`
}

type githubConnectCmd struct {
	Follow       []string    `arg:"" optional:"" help:"octo/hello, octo for all of an owner's repositories, or the URL of a project."`
	Board        string      `env:"-" help:"The board that receives the cards; by default one with the same name. It is created if it does not exist." placeholder:"BOARD"`
	Column       input.Names `env:"-" help:"A column of a new board, unless a project has statuses." placeholder:"NAME"`
	PullRequests bool        `env:"-" help:"Pull requests become cards, too."`
	ImportClosed bool        `env:"-" help:"Closed items that are not locked become cards, too. Only sweeps that lock see them."`
	Payload      bool        `env:"-" help:"Events that a webhook caused have its JSON as event.data."`
	Minimal      bool        `env:"-" help:"Turn on no blockers, links of pull requests or commands. An existing connection keeps those that it has."`
	// Wait is how long the command follows the import.
	Wait time.Duration `env:"-" help:"How long to wait for the import. The first webhook must arrive within 10 seconds." default:"2m"`
	call.TenantFlag
	call.APIFlags
}

func (*githubConnectCmd) CreatesTenant() {}

// Help implements kong.HelpProvider.
func (githubConnectCmd) Help() string {
	return `The token for github.com is read from GITHUB_TOKEN, and the one for a GitHub Enterprise Server from GH_ENTERPRISE_TOKEN. If it is not set, you are prompted for it. With a token the server needs no public address: it then polls GitHub. Without a token, triggerd only receives webhooks, and you add the webhook on GitHub yourself. The server's manual, at /manual/github, lists the permissions that a token needs.

The command is safe to repeat: it changes only what needs fixing.`
}

// Run connects GitHub.
func (c *githubConnectCmd) Run(ctx context.Context, std output.Streams) error {
	if len(c.Follow) == 0 && c.Board == "" {
		return errors.New("name what to connect: triggerd github connect octo/hello, or the URL of a project")
	}
	follow, err := c.whatToFollow()
	if err != nil {
		return err
	}
	token, err := gitHubToken(std, follow)
	if err != nil {
		return err
	}
	return c.Of(ctx, &c.APIFlags, std, func(a *call.APIClient) error {
		if !a.Remote {
			return errors.New("connecting GitHub requires a running server: set TRIGGERD_SERVER (--server) to its URL, and TRIGGERD_TOKEN to a token")
		}
		var made api.Connected
		err := a.Post(ctx, c.Path("github"), api.ConnectBody{
			Follow: c.Follow, PullRequests: c.PullRequests, Payload: c.Payload, Token: token, Board: c.Board, Columns: c.Column, Address: c.Server,
			Minimal: c.Minimal, ImportClosed: c.ImportClosed,
		}, &made)
		if err != nil {
			return call.NoTenant(c.Tenant, err)
		}
		return connecting.Progress{TenantFlag: c.TenantFlag, Wait: c.Wait, Pings: true}.Report(ctx, a, &made)
	})
}

// whatToFollow reads the arguments. What has no address is on the server that GH_HOST names, if it does.
func (c *githubConnectCmd) whatToFollow() (*githubconnect.Follow, error) {
	follow, err := githubconnect.ParseFollow(c.Follow)
	if host := os.Getenv(github.HostEnv); err == nil && host != "" && !follow.HasAddress {
		for i := range c.Follow {
			c.Follow[i] = "https://" + host + "/" + c.Follow[i]
		}
		follow, err = githubconnect.ParseFollow(c.Follow)
	}
	return &follow, err
}

// gitHubToken returns the token for the server of what is followed; "" if there is none. No other server
// may get it.
func gitHubToken(std output.Streams, follow *githubconnect.Follow) (string, error) {
	if len(follow.Owners()) == 0 {
		return "", nil // the board only gets webhooks
	}
	server, envs := "github.com", github.TokenEnvs
	if follow.Server != "" {
		server, envs = follow.Server, github.EnterpriseTokenEnvs
	}
	for _, env := range envs {
		if token := strings.TrimSpace(os.Getenv(env)); token != "" {
			return token, nil
		}
	}
	if !term.IsTerminal(int(os.Stdin.Fd())) {
		if follow.Server != "" && slices.ContainsFunc(github.TokenEnvs, func(env string) bool { return os.Getenv(env) != "" }) {
			std.Note("%s is for github.com only. The token for %s is in %s.", github.TokenEnvs[1], server, github.EnterpriseTokenEnvs[0])
		}
		return "", nil
	}
	std.Note("A token for %s (%s), or leave it empty to add the webhook yourself:", server, strings.Join(envs, " or "))
	return input.ReadHidden()
}
