package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/term"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/github"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/server/github/connect"
)

type githubCmd struct {
	Connect githubConnectCmd `cmd:"" help:"Connect repositories, an organization or a project: their issues become cards."`
	Check   githubCheckCmd   `cmd:"" help:"Check the connection step by step, and suggest fixes."`
}

type githubConnectCmd struct {
	Follow       []string `arg:"" optional:"" help:"octo/hello, octo for all of an owner's repositories, or the URL of a project."`
	Board        string   `env:"-" help:"The board that receives the cards; by default one with the same name. It is created if it does not exist." placeholder:"BOARD"`
	Column       names    `env:"-" help:"A column of a new board, unless a project has statuses." placeholder:"NAME"`
	PullRequests bool     `env:"-" help:"Pull requests become cards, too."`
	Payload      bool     `env:"-" help:"Events that a webhook caused have its JSON as event.data."`
	// Wait is how long the command follows the import.
	Wait time.Duration `env:"-" help:"How long to wait for the import. The first webhook must arrive within 10 seconds." default:"2m"`
	tenantFlag
	apiFlags
}

// Help implements kong.HelpProvider.
func (githubConnectCmd) Help() string {
	return `The token for github.com is read from GITHUB_TOKEN, and the one for a GitHub Enterprise Server from GH_ENTERPRISE_TOKEN. If it is not set, you are prompted for it. With a token the server needs no public address: it then polls GitHub. Without a token, triggerd only receives webhooks, and you add the webhook on GitHub yourself. docs/github.md lists the permissions that a token needs.

The command is safe to repeat: it changes only what needs fixing.`
}

// Run connects GitHub.
func (c *githubConnectCmd) Run(ctx context.Context, std streams) error {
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
	return c.of(ctx, &c.apiFlags, std, func(a *apiClient) error {
		if !a.remote {
			return errors.New("connecting GitHub requires a running server: set TRIGGERD_SERVER (--server) to its URL, and TRIGGERD_TOKEN to a token")
		}
		var made api.Connected
		err := a.Post(ctx, c.path("github"), api.ConnectBody{
			Follow: c.Follow, PullRequests: c.PullRequests, Payload: c.Payload, Token: token, Board: c.Board, Columns: c.Column, Address: c.Server,
		}, &made)
		if err != nil {
			return noTenant(c.Tenant, err)
		}
		return connecting{tenantFlag: c.tenantFlag, wait: c.Wait, pings: true}.report(ctx, a, &made)
	})
}

// whatToFollow reads the arguments. What has no address is on the server that GH_HOST names, if it does.
func (c *githubConnectCmd) whatToFollow() (*connect.Follow, error) {
	follow, err := connect.ParseFollow(c.Follow)
	if host := os.Getenv(github.HostEnv); err == nil && host != "" && !follow.HasAddress {
		for i := range c.Follow {
			c.Follow[i] = "https://" + host + "/" + c.Follow[i]
		}
		follow, err = connect.ParseFollow(c.Follow)
	}
	return &follow, err
}

// gitHubToken returns the token for the server of what is followed; "" if there is none. No other server
// may get it.
func gitHubToken(std streams, follow *connect.Follow) (string, error) {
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
			std.note("%s is for github.com only. The token for %s is in %s.", github.TokenEnvs[1], server, github.EnterpriseTokenEnvs[0])
		}
		return "", nil
	}
	std.note("A token for %s (%s), or leave it empty to add the webhook yourself:", server, strings.Join(envs, " or "))
	return readHidden()
}

// pingWait is how long GitHub may take to send the first webhook.
const pingWait = 10 * time.Second

// connecting shows how a new connection proceeds.
type connecting struct {
	tenantFlag
	wait time.Duration
	// pings is set if the tracker sends a first webhook by itself.
	pings bool
}

// report prints a connection, the webhook that a person has to add, and then follows its steps.
func (c connecting) report(ctx context.Context, a *apiClient, made *api.Connected) error {
	lines := []string{"The connection " + made.Hook.Name + " creates cards on the board " + made.Hook.BoardID + "."}
	switch other, _ := providers.ConnectableNamed(made.Hook.Provider); {
	case !made.NeedsWebhook():
	case other != nil:
		lines = append(lines,
			"Add a webhook on "+made.Hook.Title()+" with "+provider.GuideOf(other).Webhook+". Its secret is not shown again.",
			"  URL     "+made.Address, "  Secret  "+made.Hook.Secret)
	default:
		lines = append(lines,
			"Add a webhook on GitHub. Its secret is not shown again.",
			"  Payload URL   "+made.Address, "  Content type  application/json", "  Secret        "+made.Hook.Secret, "  Events        "+connect.EventNames(&made.Hook.HookSpec))
	}
	if err := a.sayAll(lines); err != nil {
		return err
	}
	return c.follow(ctx, a, made.Hook.Name, made.Steps)
}

// sayAll prints each text on its own line.
func (s streams) sayAll(lines []string) error {
	for _, line := range lines {
		if err := s.say("%s", line); err != nil {
			return err
		}
	}
	return nil
}

// follow prints the steps, and how those go on that wait for something. If no webhook comes, it looks for the
// reason.
func (c connecting) follow(ctx context.Context, a *apiClient, hook string, steps []connect.Step) error {
	said := make(map[string]string)
	bad, waits, noWebhook := false, false, false
	show := func(steps []connect.Step, all bool) error {
		waits, noWebhook = false, false
		for _, s := range steps {
			pending := s.State == connect.Waits && (c.pings || s.Name != "deliveries")
			waits = waits || pending && s.Name != "webhook" && s.Name != "permissions"
			noWebhook = noWebhook || pending && s.Name == "deliveries"
			bad = bad || s.State == connect.Failed
			how := string(s.State)
			if s.State == connect.Waits {
				how += s.Text // how far it is
			}
			if all || said[s.Name] != how {
				said[s.Name] = how
				if err := printStep(a, &s); err != nil {
					return err
				}
			}
		}
		return nil
	}
	if err := show(steps, true); err != nil {
		return err
	}
	every := time.NewTicker(time.Second)
	defer every.Stop()
	look := func() error {
		a.note("No webhook has arrived from GitHub. Connection status:")
		bad, err := (&githubCheckCmd{Hook: hook, tenantFlag: c.tenantFlag, outputFlag: outputFlag{"table"}}).check(ctx, a, hook)
		if err == nil && bad {
			err = errTroubles
		}
		return err
	}
	ping := time.After(min(pingWait, c.wait))
	within, cancel := context.WithTimeout(ctx, c.wait)
	defer cancel()
	for waits && !bad {
		select {
		case <-ping:
			if noWebhook {
				return look()
			}
			continue
		case <-within.Done():
			if noWebhook && ctx.Err() == nil {
				return look()
			}
			a.note("This continues in the background: `triggerd connections check %s` shows the progress.", hook)
			return nil
		case <-every.C:
		}
		var now api.Checked
		if _, err := a.Get(within, c.path("hooks", hook, "check"), url.Values{"lately": {"true"}}, &now); err != nil {
			if within.Err() != nil {
				continue
			}
			return err
		}
		if err := show(now.Steps, false); err != nil {
			return err
		}
	}
	if bad {
		return errTroubles
	}
	return nil
}

// printStep prints a step, and what to do about it.
func printStep(a *apiClient, s *connect.Step) error {
	mark, colour := "✓", "32"
	switch s.State {
	case connect.Waits:
		mark, colour = "…", "33"
	case connect.Failed:
		mark, colour = "✗", "31"
	case connect.OK:
	}
	if colourful(a.out) {
		mark = "\x1b[" + colour + "m" + mark + "\x1b[0m"
	}
	var out strings.Builder
	if err := printTexts(&out, [][2]string{{"", s.Text + "."}, {"", s.Do}, {"", s.Link}}); err != nil {
		return err
	}
	lines := bufio.NewScanner(strings.NewReader(out.String()))
	for first := true; lines.Scan(); first = false {
		head := mark
		if !first {
			head = " "
		}
		if _, err := fmt.Fprintln(a.out, head+strings.TrimPrefix(lines.Text(), " ")); err != nil {
			return err
		}
	}
	return nil
}

type githubCheckCmd struct {
	Hook string `arg:"" name:"name" optional:"" help:"The connection; by default all."`
	tenantFlag
	outputFlag
	apiFlags
}

// Help implements kong.HelpProvider.
func (githubCheckCmd) Help() string {
	return `The exit code is 3 if something is wrong.`
}

// Run checks the hooks.
func (c *githubCheckCmd) Run(ctx context.Context, std streams) error {
	return c.of(ctx, &c.apiFlags, std, func(a *apiClient) error {
		hooks := []string{c.Hook}
		if c.Hook == "" {
			page, err := a.Pages(ctx, c.path("hooks"), nil, 100)
			if err != nil {
				return noTenant(c.Tenant, err)
			}
			if hooks = nil; len(page.Items) == 0 {
				a.note("No connections: `triggerd github connect` or `triggerd connect` creates one.")
			}
			for _, text := range page.Items {
				i, err := decodeItem(text)
				if err != nil {
					return err
				}
				hooks = append(hooks, i.str("name"))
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
			return errTroubles
		}
		return nil
	})
}

// check prints how a hook is, and reports whether something is wrong.
func (c *githubCheckCmd) check(ctx context.Context, a *apiClient, hook string) (bad bool, err error) {
	var text json.RawMessage
	if _, err = a.Get(ctx, c.path("hooks", hook, "check"), nil, &text); err != nil {
		return false, missing(err, "there is no connection %s: `triggerd connections ls` lists them", hook)
	}
	var checked api.Checked
	if err = json.Unmarshal(text, &checked); err != nil {
		return false, err
	}
	if !c.forPeople() {
		err = c.print(a.out, text)
	} else if c.Hook == "" {
		err = a.say("%s", hook)
	}
	for i := range checked.Steps {
		bad = bad || checked.Steps[i].State == connect.Failed
		if err == nil && c.forPeople() {
			err = printStep(a, &checked.Steps[i])
		}
	}
	return bad, err
}

// hasFailed reports whether a step with one of the names has failed; without names, any step.
func hasFailed(steps []connect.Step, names ...string) bool {
	return slices.ContainsFunc(steps, func(s connect.Step) bool {
		return s.State == connect.Failed && (names == nil || slices.Contains(names, s.Name))
	})
}
