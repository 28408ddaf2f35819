package main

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

	"github.com/triggerd/triggerd/internal/base/atomicfile"
	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/pkg/server/api"
)

type loginCmd struct {
	URL          string `arg:"" optional:"" help:"The server's URL, or the link of an invitation."`
	Server       string `help:"The server's URL, instead of the argument." placeholder:"URL"`
	Tenant       string `help:"The default tenant; by default the token's, or the only one." placeholder:"ID"`
	TokenFile    string `help:"File with the token." placeholder:"FILE"`
	InsecureHTTP bool   `name:"insecure-http" help:"Allow sending the token over plain http to another host."`
}

// Help implements kong.HelpProvider.
func (loginCmd) Help() string {
	return `The token is read from TRIGGERD_TOKEN, --token-file or standard input. It is checked, and stored in a file that only you can read. Flags and variables take precedence over the stored values.

    triggerd login https://triggerd.example.com

With the link of an invitation, the command accepts that, and needs no token.

    triggerd login 'https://triggerd.example.com/sign-in/invitation?code=trg_…'`
}

// Run checks a token and stores the login.
func (c *loginCmd) Run(ctx context.Context, std streams) error {
	path, err := loginPath(ctx)
	if err != nil {
		return err
	}
	flags := apiFlags{Server: cmp.Or(c.URL, c.Server), TokenFile: c.TokenFile, InsecureHTTP: c.InsecureHTTP}
	if flags.Server == "" {
		return errors.New("the server's URL is required: triggerd login https://triggerd.example.com")
	}
	server, code, invited := strings.Cut(flags.Server, api.InvitationPath)
	flags.Server = withScheme(server)
	if invited {
		if flags.fallback.Token, err = acceptInvitation(ctx, std, flags, code); err != nil {
			return err
		}
	} else if !flags.ownToken() {
		if flags.fallback.Token, err = readToken(ctx, std); err != nil {
			return err
		}
		if err := checkToken("standard input", flags.fallback.Token); err != nil {
			return err
		}
	}
	l := login{Server: flags.Server, InsecureHTTP: c.InsecureHTTP}
	if l.Token, err = flags.token(); err != nil {
		return err
	}
	var me api.Me
	err = flags.with(ctx, std, func(a *apiClient) error {
		if _, err := a.Get(ctx, client.Path("me"), nil, &me); err != nil || c.Tenant == "" {
			return err
		}
		return cmp.Or(checkTenant(c.Tenant), a.tenantThere(ctx, tenantPath(c.Tenant, "cards")))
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
	if _, err := os.Stat(dataDefault); err == nil {
		std.note("In this directory, commands use %s unless --server is set.", dataDefault)
	}
	return std.say("logged in to %s as %s (%s); stored in %s", l.Server, me.Name, me.Role, path)
}

// withScheme completes HOST or HOST:PORT to a URL: http for this machine, and https for any other.
func withScheme(server string) string {
	u, err := url.Parse("//" + server)
	switch {
	case err != nil || strings.Contains(server, ":/"):
		return server
	case loopback(u.Hostname()):
		return "http://" + server
	}
	return "https://" + server
}

// readToken reads a token from standard input. A terminal does not echo it.
func readToken(ctx context.Context, std streams) (string, error) {
	fd := int(os.Stdin.Fd())
	state, notTerminal := term.GetState(fd)
	if notTerminal == nil {
		fmt.Fprint(std.err, "Token: ")
		defer fmt.Fprintln(std.err)
		defer func() { _ = term.Restore(fd, state) }()
	}
	read := make(chan []byte, 1)
	go func() { // so that Ctrl-C ends the wait; a failed read gives "no token"
		var line []byte
		if notTerminal == nil {
			line, _ = term.ReadPassword(fd)
		} else {
			line, _ = bufio.NewReader(io.LimitReader(os.Stdin, bodyMaxBytes)).ReadBytes('\n')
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
	case inRun():
		return "", errors.New(reportURLEnv + " is set: a run neither uses nor changes the stored login")
	case configDir(ctx) == "":
		return "", errors.New("there is no configuration directory: set HOME")
	}
	return filepath.Join(configDir(ctx), loginFile), nil
}

// writeLogin replaces a file atomically. The new file has mode 0600.
func writeLogin(path string, l login) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return atomicfile.WriteJSON(path, l)
}

type logoutCmd struct{}

// Run removes the stored login.
func (logoutCmd) Run(ctx context.Context, std streams) error {
	path, err := loginPath(ctx)
	if err != nil {
		return err
	}
	switch err := os.Remove(path); {
	case errors.Is(err, fs.ErrNotExist):
		return std.say("not logged in")
	case err != nil:
		return err
	}
	return std.say("logged out; the token stays valid until `triggerd tokens revoke` revokes it")
}
