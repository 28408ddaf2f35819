package tenants

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/term"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/atomicfile"
	"github.com/triggerd/triggerd/internal/base/smallfile"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/storage"
	"github.com/triggerd/triggerd/internal/client"
)

// LoginCmd is `triggerd login`.
type LoginCmd struct {
	URL          string `arg:"" optional:"" help:"The server's URL, or the link of an invitation."`
	Server       string `help:"The server's URL, instead of the argument." placeholder:"URL"`
	Tenant       string `help:"The default tenant; by default the token's, or the only one." placeholder:"ID"`
	TokenFile    string `help:"File with the token." placeholder:"FILE"`
	InsecureHTTP bool   `name:"insecure-http" help:"Allow sending the token over plain http to another host."`
}

// Help implements kong.HelpProvider.
func (LoginCmd) Help() string {
	return `The token is read from TRIGGERD_TOKEN, --token-file or standard input. It is checked, and stored in a file that only you can read. Flags and variables take precedence over the stored values.

    triggerd login https://triggerd.example.com

With the link of an invitation, the command accepts that, and needs no token.

    triggerd login 'https://triggerd.example.com/sign-in/invitation?code=trg_…'`
}

// Run checks a token and stores the login.
func (c *LoginCmd) Run(ctx context.Context, std output.Streams) error {
	path, err := loginPath(ctx)
	if err != nil {
		return err
	}
	flags := call.APIFlags{Server: cmp.Or(c.URL, c.Server), TokenFile: c.TokenFile, InsecureHTTP: c.InsecureHTTP}
	if flags.Server == "" {
		return errors.New("the server's URL is required: triggerd login https://triggerd.example.com")
	}
	server, code, invited := strings.Cut(flags.Server, api.InvitationPath)
	flags.Server = withScheme(server)
	if invited {
		if flags.Fallback.Token, err = acceptInvitation(ctx, std, flags, code); err != nil {
			return err
		}
	} else if !flags.OwnToken() {
		if flags.Fallback.Token, err = readToken(ctx, std); err != nil {
			return err
		}
		if err := call.CheckToken("standard input", flags.Fallback.Token); err != nil {
			return err
		}
	}
	l := call.Login{Server: flags.Server, InsecureHTTP: c.InsecureHTTP}
	if l.Token, err = flags.Token(); err != nil {
		return err
	}
	var me api.Me
	err = flags.With(ctx, std, func(a *call.APIClient) error {
		if _, err := a.Get(ctx, client.Path("me"), nil, &me); err != nil || c.Tenant == "" {
			return err
		}
		return cmp.Or(call.CheckTenant(c.Tenant), a.TenantThere(ctx, call.TenantPath(c.Tenant, "cards")))
	})
	if err != nil {
		return err
	}
	if me.Role == "" {
		return fmt.Errorf("%s did not return a triggerd response: is it the URL of the API?", l.Server)
	}
	l.Tenant = cmp.Or(c.Tenant, me.Tenant)
	if err := writeLogin(path, l); err != nil {
		return fmt.Errorf("store the login: %w", err)
	}
	if _, err := os.Stat(storage.DataDefault); err == nil {
		std.Note("In this directory, commands use %s unless --server is set.", storage.DataDefault)
	}
	return std.Say("logged in to %s as %s (%s); stored in %s", l.Server, me.Name, me.Role, path)
}

// withScheme completes HOST or HOST:PORT to a URL: http for this machine, and https for any other.
func withScheme(server string) string {
	u, err := url.Parse("//" + server)
	switch {
	case err != nil || strings.Contains(server, ":/"):
		return server
	case input.Loopback(u.Hostname()):
		return "http://" + server
	}
	return "https://" + server
}

// readToken reads a token from standard input. A terminal does not echo it.
func readToken(ctx context.Context, std output.Streams) (string, error) {
	fd := int(os.Stdin.Fd())
	state, notTerminal := term.GetState(fd)
	if notTerminal == nil {
		fmt.Fprint(std.Err, "Token: ")
		defer fmt.Fprintln(std.Err)
		defer func() { _ = term.Restore(fd, state) }()
	}
	read := make(chan []byte, 1)
	go func() { // so that Ctrl-C ends the wait; a failed read gives "no token"
		var line []byte
		if notTerminal == nil {
			line, _ = term.ReadPassword(fd)
		} else {
			line, _ = bufio.NewReader(smallfile.NewReader(io.LimitReader(os.Stdin, input.BodyMaxBytes))).ReadBytes('\n')
		}
		read <- line
	}()
	select {
	case line := <-read:
		return strings.TrimSpace(string(line)), nil
	case <-ctx.Done():
		return "", context.Cause(ctx)
	}
}

// loginPath returns the file of `triggerd login`.
func loginPath(ctx context.Context) (string, error) {
	switch {
	case call.InRun():
		return "", errors.New(call.ReportURLEnv + " is set: a run neither uses nor changes the stored login")
	case call.ConfigDir(ctx) == "":
		return "", errors.New("there is no configuration directory: set HOME")
	}
	return filepath.Join(call.ConfigDir(ctx), call.LoginFile), nil
}

// writeLogin replaces a file atomically. The new file has mode 0600.
func writeLogin(path string, l call.Login) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return atomicfile.WriteJSON(path, l)
}

// LogoutCmd is `triggerd logout`.
type LogoutCmd struct{}

// Run removes the stored login.
func (LogoutCmd) Run(ctx context.Context, std output.Streams) error {
	path, err := loginPath(ctx)
	if err != nil {
		return err
	}
	switch err := os.Remove(path); {
	case errors.Is(err, fs.ErrNotExist):
		return std.Say("not logged in")
	case err != nil:
		return err
	}
	return std.Say("logged out; the token stays valid until `triggerd tokens revoke` revokes it")
}
