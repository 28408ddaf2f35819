package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"os/user"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/base/smallfile"
	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/internal/service/seal"
	"github.com/triggerd/triggerd/internal/text/spelling"
	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// tokenEnv has the token of calls to a server. There is no flag for it: others
// on the machine see command lines.
const tokenEnv = "TRIGGERD_TOKEN"

// apiFlags choose whose API a command calls: a server's, or one in this process on a
// database or a file.
type apiFlags struct {
	Server    string `group:"where" help:"A server's URL; its token is in TRIGGERD_TOKEN." placeholder:"URL"`
	TokenFile string `group:"where" help:"With --server: file with the token; TRIGGERD_TOKEN takes precedence." placeholder:"FILE"`
	// InsecureHTTP is for private networks.
	InsecureHTTP bool   `name:"insecure-http" group:"where" help:"With --server: allow sending the token over plain http to another host."`
	By           string `group:"where" help:"Without --server: the name to record in the audit log; the OS user by default." placeholder:"NAME"`

	Data         string        `group:"where" help:"Instead of --server: the data file of a stopped server; by default triggerd.db in the working directory, if it exists." placeholder:"FILE"`
	MongoURI     string        `name:"mongo-uri" group:"where" help:"Instead of --server: MongoDB connection string." placeholder:"URI"`
	Database     string        `group:"where" help:"Database name; by default that of the URI, or triggerd." placeholder:"NAME"`
	StoreTimeout time.Duration `group:"where" help:"Timeout of one database operation." default:"10s"`
	sealFlags    `group:"where"`

	// fallback is the login for Server, from outside the flags and variables (resolve).
	fallback login
	// deprecatedFields is client.Params.DeprecatedFields (applyDeprecated).
	deprecatedFields bool
	// tenantIfNone is the tenant to create if there is none at all (firstCommand).
	tenantIfNone string
}

// apiClient is what commands call.
type apiClient struct {
	*client.Client
	streams
	close []func()
	// remote: a server answers, which knows callers by their tokens.
	remote bool
}

func (a *apiClient) Close() {
	a.Client.Close()
	for _, f := range a.close {
		f()
	}
}

// with opens the API that the flags choose, and calls f with it.
func (c *apiFlags) with(ctx context.Context, std streams, f func(*apiClient) error) error {
	a, err := c.open(ctx, std, false)
	if err != nil {
		return err
	}
	defer a.Close()
	err = f(a)
	if gone, ok := errors.AsType[*missingError](err); ok && gone.list != "" {
		if name := a.closest(ctx, gone); name != "" && name != gone.name {
			gone.what += ". Did you mean " + name + "?"
		}
	}
	return c.runRefusal(err)
}

// closest returns the name of what is there that is most like a name that is not; "" if none
// is.
func (a *apiClient) closest(ctx context.Context, gone *missingError) (name string) {
	page, err := a.Pages(ctx, gone.list, nil, 1000)
	if err != nil {
		return ""
	}
	best := len(gone.name)/3 + 1
	for _, text := range page.Items {
		i, err := decodeItem(text)
		if err != nil {
			return ""
		}
		if d := spelling.Distance(gone.name, i.str("name")); d <= best {
			name, best = i.str("name"), d-1
		}
	}
	return name
}

// open opens the API that the flags choose; of a database with its schema
// applied, if the command may be the first one there.
func (c *apiFlags) open(ctx context.Context, std streams, schema bool) (*apiClient, error) {
	a, err := c.openTarget(ctx, std, schema)
	if err != nil {
		return nil, err
	}
	if err := c.createFirstTenant(ctx, a); err != nil {
		a.Close()
		return nil, err
	}
	return a, nil
}

func (c *apiFlags) openTarget(ctx context.Context, std streams, schema bool) (*apiClient, error) {
	var set []string
	for _, f := range []struct{ name, value string }{
		{"--server (TRIGGERD_SERVER)", c.Server}, {"--mongo-uri (TRIGGERD_MONGO_URI)", c.MongoURI}, {"--data (TRIGGERD_DATA)", c.Data},
	} {
		if f.value != "" {
			set = append(set, f.name)
		}
	}
	switch {
	case len(set) > 1:
		return nil, fmt.Errorf("%s are set: a command uses a server, a database or a file; unset all but one", strings.Join(set, " and "))
	case c.Server != "":
		return c.remote(std)
	case c.TokenFile != "":
		return nil, tracker.Fieldf("--token-file", "requires --server: a database or a file needs no token")
	}
	var store trigger.Store
	var sealer trigger.Sealer
	var closeFn func()
	var err error
	if c.MongoURI != "" {
		store, sealer, closeFn, err = c.database(ctx, std, schema)
	} else {
		store, sealer, closeFn, err = c.file(std)
	}
	if err != nil {
		return nil, err
	}
	a, err := inProcess(store, seal.ForCommand(ctx, store, sealer), c.by(), c.deprecatedFields, std)
	if err != nil {
		closeFn()
		return nil, err
	}
	a.close = append(a.close, closeFn)
	return a, nil
}

func (c *apiFlags) database(ctx context.Context, std streams, schema bool) (trigger.Store, trigger.Sealer, func(), error) {
	sealer, err := c.sealer()
	if err != nil {
		return nil, nil, nil, err
	}
	mongo := requiredMongo{c.MongoURI, c.Database, c.StoreTimeout}
	if schema {
		store, closeFn, err := mongo.open(ctx, warnings(std))
		return store, sealer, closeFn, err
	}
	store, err := mongo.connect(ctx, warnings(std))
	return store, sealer, func() { closeStore(store) }, err
}

// file opens the file of a server that does not run.
func (c *apiFlags) file(std streams) (trigger.Store, trigger.Sealer, func(), error) {
	path := cmp.Or(c.Data, dataDefault)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		if c.Data != "" {
			return nil, nil, nil, tracker.Fieldf("--data", "there is no file %s: `triggerd serve` creates it", path)
		}
		return nil, nil, nil, errors.New("no server or database is specified: start a server with `triggerd serve`, run `triggerd login`, or set TRIGGERD_SERVER (--server) to a server's URL and TRIGGERD_TOKEN to a token, or TRIGGERD_MONGO_URI (--mongo-uri) to a connection string, or TRIGGERD_DATA (--data) to a data file")
	}
	if c.Data == "" {
		std.note("(in %s, because no server is specified)", path)
	}
	return openFile(path, c.sealFlags, "If that is a server, stop it first, or connect to it: set TRIGGERD_SERVER to its URL and TRIGGERD_TOKEN to a token")
}

// inProcess is the API of a store, as an admin of that name calls it.
func inProcess(store trigger.Store, sealer trigger.Sealer, by string, deprecatedFields bool, std streams) (*apiClient, error) {
	handler := api.New(api.Params{
		Store: store, Sealer: sealer, Logger: warnings(std), As: &trigger.Token{Name: by, Role: trigger.RoleAdmin},
	})
	c, err := client.New(client.Params{Handler: handler, DeprecatedFields: deprecatedFields})
	if err != nil {
		return nil, err
	}
	return &apiClient{Client: c, streams: std}, nil
}

// tenantThere fails if the path is one of a tenant that is not there: a misspelt
// one must not look like one where all is well.
func (a *apiClient) tenantThere(ctx context.Context, path string) error {
	rest, ok := strings.CutPrefix(path, "/v1/tenants/")
	tenant, _, below := strings.Cut(rest, "/")
	if !ok || !below {
		return nil
	}
	_, err := a.Get(ctx, tenantPath(tenant), nil, nil)
	if isStatus(err, http.StatusForbidden) { // it is there, and a bot's token may not read it
		return nil
	}
	return noTenant(tenant, err)
}

// noTenant says of a 404 what is not there.
func noTenant(tenant string, err error) error {
	return missing(err, "there is no tenant %s, or the token has no access to it: `triggerd tenants ls` lists them, and `triggerd tenants create` creates one", tenant)
}

// missingError says that what a command names is not there.
type missingError struct {
	what string
	// name is what it is called, and list the path of those that are there, if there is one.
	name, list string
}

func (e *missingError) Error() string { return e.what }

// missing says of a 404 what is not there, and how to find what is. Other
// errors stay.
func missing(err error, format string, args ...any) error {
	if isStatus(err, http.StatusNotFound) {
		if rejected, _ := errors.AsType[*client.Error](err); len(rejected.Fields) > 0 { // the server says what is missing
			return &missingError{what: rejected.Detail}
		}
		return &missingError{what: fmt.Sprintf(format, args...)}
	}
	return err
}

func isStatus(err error, status int) bool {
	refused, ok := errors.AsType[*client.Error](err)
	return ok && refused.Problem && refused.Status == status
}

func (c *apiFlags) remote(std streams) (*apiClient, error) {
	if c.By != "" {
		return nil, tracker.Fieldf("--by", "is not allowed with --server: a server identifies the caller by the token")
	}
	if u, err := url.Parse(c.Server); err == nil && u.Scheme == "http" && !loopback(u.Hostname()) && !c.InsecureHTTP {
		return nil, tracker.Fieldf("--server", "must be https for a remote host, because the token would be sent in plain text; --insecure-http allows http in a private network")
	}
	token, err := c.token()
	if err != nil {
		return nil, err
	}
	cl, err := client.New(client.Params{URL: c.Server, Token: token, UserAgent: "triggerd/" + version, DeprecatedFields: c.deprecatedFields})
	if err != nil {
		return nil, fmt.Errorf("--server: %w", err)
	}
	return &apiClient{Client: cl, streams: std, remote: true}, nil
}

// token returns the token for the server.
func (c *apiFlags) token() (string, error) {
	token, from := os.Getenv(tokenEnv), tokenEnv
	if token == "" && c.TokenFile != "" {
		text, err := smallfile.Read(c.TokenFile, smallfile.CredentialMaxBytes)
		if err != nil {
			return "", fmt.Errorf("--token-file: %w", err)
		}
		token, from = string(bytes.TrimSpace(text)), "--token-file"
	}
	switch {
	case !c.ownToken() && c.fallback.Token != "":
		return c.fallback.Token, c.fallback.checkServer()
	case token == "":
		return "", errors.New("no token: run `triggerd login`, or set TRIGGERD_TOKEN, or --token-file to a file with one; `triggerd tokens create` creates one")
	}
	return token, checkToken(from, token)
}

// checkToken checks the form of a token that was read from somewhere.
func checkToken(from, token string) error {
	if !strings.HasPrefix(token, api.TokenPrefix) || strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return fmt.Errorf("%s: must contain a token: %s and 43 characters", from, api.TokenPrefix)
	}
	return nil
}

// by is who works on a database.
func (c *apiFlags) by() string {
	if c.By != "" {
		return c.By
	}
	name := "unknown"
	if u, err := user.Current(); err == nil {
		name = u.Username
	}
	return "cli:" + name
}

// noteFlag says why something is done.
type noteFlag struct {
	Note string `env:"-" help:"The reason; it is stored with the change." placeholder:"TEXT"`
}

// tenantFlag names the tenant.
type tenantFlag struct {
	Tenant string `help:"The tenant; by default that of the login or the token, or the only one." placeholder:"ID"`
}

func checkTenant(id string) error {
	if !tracker.ValidName(id) {
		return tracker.Fieldf("--tenant", "must match [a-z0-9][a-z0-9-]{0,62}")
	}
	return nil
}

// of opens the API, once the tenant's id is well formed.
func (f *tenantFlag) of(ctx context.Context, c *apiFlags, std streams, do func(*apiClient) error) error {
	if err := checkTenant(f.Tenant); err != nil {
		return err
	}
	return c.with(ctx, std, do)
}

// path is that of something of the tenant's.
func (f *tenantFlag) path(segments ...string) string { return tenantPath(f.Tenant, segments...) }

func tenantPath(tenant string, segments ...string) string {
	return client.Path(append([]string{"tenants", tenant}, segments...)...)
}
