package call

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

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/smallfile"
	"github.com/triggerd/triggerd/internal/cli/internal/build"
	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/storage"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/text/spelling"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TokenEnv has the token of calls to a server. There is no flag for it: others
// on the machine see command lines.
const TokenEnv = "TRIGGERD_TOKEN"

// APIFlags choose whose API a command calls: a server's, or one in this process on a
// database or a file.
type APIFlags struct {
	Server    string `group:"where" help:"A server's URL; its token is in TRIGGERD_TOKEN." placeholder:"URL"`
	TokenFile string `group:"where" help:"With --server: file with the token; TRIGGERD_TOKEN takes precedence." placeholder:"FILE"`
	// InsecureHTTP is for private networks.
	InsecureHTTP bool   `name:"insecure-http" group:"where" help:"With --server: allow sending the token over plain http to another host."`
	By           string `group:"where" help:"Without --server: the name to record in the audit log; the OS user by default." placeholder:"NAME"`

	Data              string        `group:"where" help:"Instead of --server: the data file of a stopped server; by default triggerd.db in the working directory, if it exists." placeholder:"FILE"`
	MongoURI          string        `name:"mongo-uri" group:"where" help:"Instead of --server: MongoDB connection string." placeholder:"URI"`
	Database          string        `group:"where" help:"Database name; by default that of the URI, or triggerd." placeholder:"NAME"`
	StoreTimeout      time.Duration `group:"where" help:"Timeout of one database operation." default:"10s"`
	storage.SealFlags `group:"where"`
	storage.AuditFlag `group:"where"`

	// Fallback is the login for Server, from outside the flags and variables (resolve).
	Fallback Login `kong:"-"`
	// Extend, if set, completes the parameters of an API that runs in this process. stop is called before the store closes.
	Extend func(p *api.Params) (stop func(), err error) `kong:"-"`
	// tenantIfNone is the tenant to create if there is none at all (firstCommand).
	tenantIfNone string
}

// APIClient is what commands call.
type APIClient struct {
	*client.Client
	output.Streams
	close []func()
	// Remote: a server answers, which knows callers by their tokens.
	Remote bool
	// loginTenant is the tenant of the fallback login, if any.
	loginTenant string
}

// Close closes the client, and the store if the API runs in this process.
func (a *APIClient) Close() {
	a.Client.Close()
	for _, f := range a.close {
		f()
	}
}

// With opens the API that the flags choose, and calls f with it.
func (c *APIFlags) With(ctx context.Context, std output.Streams, f func(*APIClient) error) error {
	a, err := c.Open(ctx, std, false)
	if err != nil {
		return err
	}
	defer a.Close()
	err = f(a)
	if gone, ok := errors.AsType[*MissingError](err); ok && gone.List != "" {
		if name := a.closest(ctx, gone); name != "" && name != gone.Name {
			gone.What += ". Did you mean " + name + "?"
		}
	}
	return c.runRefusal(err)
}

// closest returns the name of what is there whose name or title is most like a name that is
// not; "" if none is.
func (a *APIClient) closest(ctx context.Context, gone *MissingError) (name string) {
	page, err := a.Pages(ctx, gone.List, nil, 1000)
	if err != nil {
		return ""
	}
	best := len(gone.Name)/3 + 1
	for _, text := range page.Items {
		i, err := output.DecodeItem(text)
		if err != nil {
			return ""
		}
		d := spelling.Distance(gone.Name, i.Str("name"))
		if title := i.Str("title"); title != "" {
			d = min(d, spelling.Distance(tracker.Fold(gone.Name), tracker.Fold(title)))
		}
		if d <= best {
			name, best = i.Str("name"), d-1
		}
	}
	return name
}

// Open opens the API that the flags choose; of a database with its schema
// applied, if the command may be the first one there.
func (c *APIFlags) Open(ctx context.Context, std output.Streams, schema bool) (*APIClient, error) {
	a, err := c.openTarget(ctx, std, schema)
	if err != nil {
		return nil, err
	}
	a.loginTenant = c.Fallback.Tenant
	if err := c.createFirstTenant(ctx, a); err != nil {
		a.Close()
		return nil, err
	}
	return a, nil
}

func (c *APIFlags) openTarget(ctx context.Context, std output.Streams, schema bool) (*APIClient, error) {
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
		return c.OpenRemote(std)
	case c.TokenFile != "":
		return nil, tracker.Fieldf("--token-file", "requires --server: a database or a file needs no token")
	}
	retention, err := c.EntryRetention()
	if err != nil {
		return nil, err
	}
	var store trigger.Store
	var sealer trigger.Sealer
	var closeFn func()
	if c.MongoURI != "" {
		store, sealer, closeFn, err = c.OpenDatabase(ctx, std, schema)
	} else {
		store, sealer, closeFn, err = c.OpenDataFile(std)
	}
	if err != nil {
		return nil, err
	}
	params := api.Params{Store: store, Sealer: seal.ForCommand(ctx, store, sealer), AuditRetention: retention}
	if c.Extend != nil {
		closeStore := closeFn
		stop, err := c.Extend(&params)
		if err != nil {
			closeStore()
			return nil, err
		}
		closeFn = func() {
			stop()
			closeStore()
		}
	}
	a, err := InProcess(params, c.by(), std)
	if err != nil {
		closeFn()
		return nil, err
	}
	a.close = append(a.close, closeFn)
	return a, nil
}

// OpenDatabase opens MongoDB and the seal key, and returns how to close the store. It applies the schema if asked to.
func (c *APIFlags) OpenDatabase(ctx context.Context, std output.Streams, schema bool) (trigger.Store, trigger.Sealer, func(), error) {
	sealer, err := c.Sealer()
	if err != nil {
		return nil, nil, nil, err
	}
	mongo := storage.RequiredMongo{MongoURI: c.MongoURI, Database: c.Database, StoreTimeout: c.StoreTimeout}
	if schema {
		store, closeFn, err := mongo.Open(ctx, storage.Warnings(std))
		return store, sealer, closeFn, err
	}
	store, err := mongo.Connect(ctx, storage.Warnings(std))
	return store, sealer, func() { storage.CloseStore(store) }, err
}

// OpenDataFile opens the file of a server that does not run.
func (c *APIFlags) OpenDataFile(std output.Streams) (trigger.Store, trigger.Sealer, func(), error) {
	path := cmp.Or(c.Data, storage.DataDefault)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		if c.Data != "" {
			return nil, nil, nil, tracker.Fieldf("--data", "there is no file %s: `triggerd serve` creates it", path)
		}
		return nil, nil, nil, errors.New("no server or database is specified: start a server with `triggerd serve`, run `triggerd login`, or set TRIGGERD_SERVER (--server) to a server's URL and TRIGGERD_TOKEN to a token, or TRIGGERD_MONGO_URI (--mongo-uri) to a connection string, or TRIGGERD_DATA (--data) to a data file")
	}
	if c.Data == "" {
		std.Note("(in %s, because no server is specified)", path)
	}
	return storage.OpenFile(path, c.SealFlags, "If that is a server, stop it first, or connect to it: set TRIGGERD_SERVER to its URL and TRIGGERD_TOKEN to a token")
}

// notingBoardOnly returns a client that says on standard error which of its changes stay on the board.
func notingBoardOnly(c *client.Client, std output.Streams) *client.Client {
	return c.OnBoardOnly(func(note string) { std.Note("%s.", wording.Capital(note)) })
}

// InProcess is the API of a store, as an admin of that name calls it. p needs a store and a sealer.
func InProcess(p api.Params, by string, std output.Streams) (*APIClient, error) {
	p.Logger = storage.Warnings(std)
	p.As = &trigger.Token{Name: by, Role: trigger.RoleAdmin}
	p.Version = build.Version
	c, err := client.New(client.Params{Handler: api.New(p)})
	if err != nil {
		return nil, err
	}
	return &APIClient{Client: notingBoardOnly(c, std), Streams: std}, nil
}

// TenantThere fails if the path is one of a tenant that is not there: a misspelt
// one must not look like one where all is well.
func (a *APIClient) TenantThere(ctx context.Context, path string) error {
	rest, ok := strings.CutPrefix(path, "/v1/tenants/")
	tenant, _, below := strings.Cut(rest, "/")
	if !ok || !below {
		return nil
	}
	_, err := a.Get(ctx, TenantPath(tenant), nil, nil)
	if IsStatus(err, http.StatusForbidden) { // it is there, and a bot's token may not read it
		return nil
	}
	return NoTenant(tenant, err)
}

// NoTenant says of a 404 what is not there.
func NoTenant(tenant string, err error) error {
	return Missing(err, "there is no tenant %s, or the token has no access to it: `triggerd tenants ls` lists them, and `triggerd tenants create` creates one", tenant)
}

// MissingError says that what a command names is not there.
type MissingError struct {
	What string
	// Name is what it is called, and list the path of those that are there, if there is one.
	Name, List string
	// Malformed is set if nothing can have the name. The command then exits as for other invalid input.
	Malformed bool
}

func (e *MissingError) Error() string { return e.What }

// Missing says of a 404 what is not there, and how to find what is. Other
// errors stay.
func Missing(err error, format string, args ...any) error {
	if IsStatus(err, http.StatusNotFound) {
		if rejected, _ := errors.AsType[*client.Error](err); len(rejected.Fields) > 0 { // the server says what is missing
			return &MissingError{What: rejected.Detail}
		}
		return &MissingError{What: fmt.Sprintf(format, args...)}
	}
	return err
}

// IsStatus reports whether err is a response of the API with that status.
func IsStatus(err error, status int) bool {
	refused, ok := errors.AsType[*client.Error](err)
	return ok && refused.Problem && refused.Status == status
}

// OpenRemote returns a client of the server in --server.
func (c *APIFlags) OpenRemote(std output.Streams) (*APIClient, error) {
	if c.By != "" {
		return nil, tracker.Fieldf("--by", "is not allowed with --server: a server identifies the caller by the token")
	}
	if u, err := url.Parse(c.Server); err == nil && u.Scheme == "http" && !input.Loopback(u.Hostname()) && !c.InsecureHTTP {
		return nil, tracker.Fieldf("--server", "must be https for a remote host, because the token would be sent in plain text; --insecure-http allows http in a private network")
	}
	token, err := c.Token()
	if err != nil {
		return nil, err
	}
	cl, err := client.New(client.Params{URL: c.Server, Token: token, UserAgent: "triggerd/" + build.Version})
	if err != nil {
		return nil, fmt.Errorf("--server: %w", err)
	}
	return &APIClient{Client: notingBoardOnly(cl, std), Streams: std, Remote: true}, nil
}

// Token returns the token for the server.
func (c *APIFlags) Token() (string, error) {
	token, from := os.Getenv(TokenEnv), TokenEnv
	if token == "" && c.TokenFile != "" {
		text, err := smallfile.Read(c.TokenFile, smallfile.CredentialMaxBytes)
		if err != nil {
			return "", fmt.Errorf("--token-file: %w", err)
		}
		token, from = string(bytes.TrimSpace(text)), "--token-file"
	}
	switch {
	case !c.OwnToken() && c.Fallback.Token != "":
		return c.Fallback.Token, c.Fallback.CheckServer()
	case token == "":
		return "", errors.New("no token: run `triggerd login`, or set TRIGGERD_TOKEN, or --token-file to a file with one; `triggerd tokens create` creates one")
	}
	return token, CheckToken(from, token)
}

// CheckToken checks the form of a token that was read from somewhere.
func CheckToken(from, token string) error {
	if !strings.HasPrefix(token, api.TokenPrefix) || strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return fmt.Errorf("%s: must contain a token: %s and 43 characters", from, api.TokenPrefix)
	}
	return nil
}

// by is who works on a database.
func (c *APIFlags) by() string {
	if c.By != "" {
		return c.By
	}
	name := "unknown"
	if u, err := user.Current(); err == nil {
		name = u.Username
	}
	return "cli:" + name
}

// NoteFlag says why something is done.
type NoteFlag struct {
	Note string `env:"-" help:"The reason; it is stored with the change." placeholder:"TEXT"`
}

// TenantFlag names the tenant.
type TenantFlag struct {
	Tenant string `help:"The tenant; by default that of the login or the token, or the only one." placeholder:"ID"`
}

// CheckTenant checks the form of the id in --tenant.
func CheckTenant(id string) error {
	if !tracker.ValidID(id) {
		return tracker.Fieldf("--tenant", "must match %s", tracker.IDForm)
	}
	return nil
}

// Of opens the API, once the tenant's id is well formed.
func (f *TenantFlag) Of(ctx context.Context, c *APIFlags, std output.Streams, do func(*APIClient) error) error {
	if err := CheckTenant(f.Tenant); err != nil {
		return err
	}
	return c.With(ctx, std, do)
}

// Path is that of something of the tenant's.
func (f *TenantFlag) Path(segments ...string) string { return TenantPath(f.Tenant, segments...) }

// TenantPath returns the API's path of a tenant, or of something that belongs to the tenant.
func TenantPath(tenant string, segments ...string) string {
	return client.Path(append([]string{"tenants", tenant}, segments...)...)
}
