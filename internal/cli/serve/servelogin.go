package serve

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/filelock"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/storage"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// localToken is the id and the name of the token in a local server's login.
const localToken = "local"

// publishLogin lets this user's commands reach a server on an embedded store, whose data file they
// could read anyway. Closing the returned file withdraws the login.
func (c *ServeCmd) publishLogin(ctx context.Context, store trigger.Store, addr string) (*os.File, error) {
	dir := filepath.Join(call.ConfigDir(ctx), call.ServersDir)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	var data string
	if !c.InMemory {
		data, _ = filepath.Abs(cmp.Or(c.Data, storage.DataDefault)) // it worked when the store was opened
	}
	sum := sha256.Sum256([]byte(cmp.Or(data, addr)))
	var f *os.File
	var err error
	for range retry.Attempts(ctx) { // a command that looks for the server locks the file for a moment
		if f, err = filelock.Lock(filepath.Join(dir, fmt.Sprintf("%x.json", sum[:8]))); !errors.Is(err, filelock.ErrLocked) {
			break
		}
	}
	if err != nil {
		return nil, err
	}
	l, _ := call.ReadLogin(f.Name()) // of the previous start, if there was one
	l.Server = c.localURL(addr)
	l.InsecureHTTP = c.InsecureListen
	l.Data = data
	if err = errors.Join(f.Truncate(0), ensureLocalToken(ctx, store, &l)); err == nil {
		err = json.NewEncoder(f).Encode(l)
	}
	if err != nil {
		_ = f.Close()
		return nil, err
	}
	return f, nil
}

// ensureLocalToken replaces a login's token unless it is still valid. Keeping it lets a command such
// as `bots run` continue after a restart of the server.
func ensureLocalToken(ctx context.Context, store trigger.Store, l *call.Login) error {
	token, err := store.Tokens().Get(ctx, "", localToken)
	if err == nil {
		if token.Hash == l.TokenHash && token.Active(store.Now()) {
			return nil
		}
		err = store.Tokens().Delete(ctx, "", localToken, token.Revision)
	}
	if err != nil && !errors.Is(err, tracker.ErrNotFound) {
		return err
	}
	token, l.Token, err = api.TokenCreate(ctx, store, api.TokenParams{ID: localToken, Name: localToken, Role: trigger.RoleAdmin})
	if err == nil {
		l.TokenHash = token.Hash
	}
	return err
}

// localURL returns the URL at which this machine reaches the server that listens on addr.
func (c *ServeCmd) localURL(addr string) string {
	if host, port, _ := net.SplitHostPort(addr); net.ParseIP(host).IsUnspecified() {
		addr = net.JoinHostPort("127.0.0.1", port)
	}
	if c.TLSCert != "" { // the certificate is for the public name
		return cmp.Or(c.PublicURL, "https://"+addr)
	}
	return "http://" + addr
}
