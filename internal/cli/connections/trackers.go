package connections

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"golang.org/x/term"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/connecting"
	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// ConnectCmd is `triggerd connect`.
type ConnectCmd struct {
	Tracker       string        `arg:"" help:"The tracker, such as gitea or forgejo."`
	Follow        []string      `arg:"" optional:"" help:"The URLs of repositories, or the keys of teams or projects."`
	Board         string        `env:"-" help:"The board that receives the cards; by default one with the same name. It is created if it does not exist." placeholder:"BOARD"`
	Column        input.Names   `env:"-" help:"A column of a new board; by default the tracker's statuses." placeholder:"NAME"`
	TrackerServer string        `env:"-" help:"The URL of the tracker, unless it has a default or the repositories' URLs have it." placeholder:"URL"`
	StatusLabels  string        `env:"-" help:"Gitea and Forgejo: the scope of the exclusive labels that stand for the columns; status by default." placeholder:"SCOPE"`
	PullRequests  bool          `env:"-" help:"Gitea and Forgejo: pull requests become cards, too."`
	ImportClosed  bool          `env:"-" help:"Gitea and Forgejo: closed items that are not locked become cards, too. Only sweeps that lock see them."`
	Payload       bool          `env:"-" help:"Events that a webhook caused have its JSON as event.data."`
	Minimal       bool          `env:"-" help:"A new connection gets no blockers, links of pull requests, commands or default status labels."`
	Wait          time.Duration `env:"-" help:"How long to wait for the import." default:"2m"`
	call.TenantFlag
	call.APIFlags
}

// CreatesTenant lets the command create the first tenant.
func (*ConnectCmd) CreatesTenant() {}

// Help implements kong.HelpProvider.
func (ConnectCmd) Help() string {
	return `The token is read from a variable that is named after the tracker, such as GITEA_TOKEN. If it is not set, you are prompted for it. With a token the server needs no public address: it then polls. Without one, triggerd only receives webhooks. The server's manual, at /manual/trackers, leads to the scopes that a token needs. For GitHub, use triggerd github connect.

The command is safe to repeat. With only --board, it fixes that board's connection.`
}

// Run connects a tracker.
func (c *ConnectCmd) Run(ctx context.Context, std output.Streams) error {
	p, known := providers.ConnectableNamed(strings.ToLower(c.Tracker))
	if p == nil {
		return fmt.Errorf("the tracker must be one of %s. For GitHub, use `triggerd github connect`", strings.Join(known, ", "))
	}
	name := p.Info().Name
	if len(c.Follow) == 0 && c.Board == "" {
		return fmt.Errorf("name what to connect: triggerd connect %s %s", name, provider.GuideOf(p).Example)
	}
	token, err := trackerToken(std, p)
	if err != nil {
		return err
	}
	return c.Of(ctx, &c.APIFlags, std, func(a *call.APIClient) error {
		if !a.Remote {
			return errors.New("connecting a tracker requires a running server: set TRIGGERD_SERVER (--server) to its URL, and TRIGGERD_TOKEN to a token")
		}
		var made api.Connected
		err := a.Post(ctx, c.Path("connect"), api.TrackerBody{
			Provider: name, Follow: c.Follow, Server: c.TrackerServer, Token: token, Board: c.Board, Columns: c.Column, StatusLabels: c.StatusLabels, Address: c.Server,
			Payload: c.Payload, PullRequests: c.PullRequests, Minimal: c.Minimal, ImportClosed: c.ImportClosed,
		}, &made)
		if rejected, ok := errors.AsType[*client.Error](err); ok && len(rejected.Fields) == 1 && client.HasCode(err, tracker.CodeAddressDenied) {
			return errors.New(rejected.Fields[0].Message)
		}
		if err != nil {
			return call.NoTenant(c.Tenant, err)
		}
		return connecting.Progress{TenantFlag: c.TenantFlag, Wait: c.Wait}.Report(ctx, a, &made)
	})
}

// trackerToken returns the token for a tracker; "" if there is none.
func trackerToken(std output.Streams, p provider.Provider) (string, error) {
	if _, ok := p.(provider.Tracker); !ok {
		return "", nil
	}
	env := p.Info().TokenEnvs[0]
	if token := strings.TrimSpace(os.Getenv(env)); token != "" || !term.IsTerminal(int(os.Stdin.Fd())) {
		return token, nil
	}
	std.Note("On %s, create %s. Enter it (%s), or nothing to keep the stored token or use none:", p.Info().Title, provider.GuideOf(p).Token, env)
	return input.ReadHidden()
}
