package call

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/triggerd/triggerd/internal/base/filelock"
	"github.com/triggerd/triggerd/internal/base/smallfile"
	"github.com/triggerd/triggerd/internal/cli/internal/storage"
)

// The files in the configuration directory.
const (
	// LoginFile is written by `triggerd login`.
	LoginFile = "login.json"
	// ServersDir has a login for each server that this user runs on an embedded store. It is valid
	// while that server holds its lock.
	ServersDir = "servers"
)

// Login is how to reach a server.
type Login struct {
	Server       string `json:"server"`
	Token        string `json:"token"`
	Tenant       string `json:"tenant,omitempty"`
	InsecureHTTP bool   `json:"insecure_http,omitempty"`
	// Data and TokenHash are set for a server on this machine: its data file, and what it stores of Token.
	Data      string `json:"data,omitempty"`
	TokenHash string `json:"token_hash,omitempty"`
	// lockedFile is the file that such a server locks while it runs.
	lockedFile string
}

// CheckServer returns an error if the login is that of a server on this machine which has stopped.
// Another program may have taken its port, and must not get the token.
func (l Login) CheckServer() error {
	if l.lockedFile == "" {
		return nil
	}
	if now, _ := ReadLogin(l.lockedFile); now.Server != l.Server || !filelock.Held(l.lockedFile) {
		return fmt.Errorf("the server at %s has stopped", l.Server)
	}
	return nil
}

type configDirKey struct{}

// WithConfigDir lets the commands of a context store and read logins in dir.
func WithConfigDir(ctx context.Context, dir string) context.Context {
	return context.WithValue(ctx, configDirKey{}, dir)
}

// ConfigDir returns the directory of the logins, or "" if there is none.
func ConfigDir(ctx context.Context) string {
	dir, _ := ctx.Value(configDirKey{}).(string)
	return dir
}

// findLogin returns the login for a server, or the zero value. If server is empty, the first of these
// decides: triggerd.db in the working directory, `triggerd login`, the only server on this machine.
func findLogin(dir, server string) (Login, error) {
	if dir == "" {
		return Login{}, nil
	}
	logins := LocalLogins(dir)
	if data, err := os.Stat(storage.DataDefault); err == nil && server == "" {
		return firstLogin(logins, func(l Login) bool {
			served, err := os.Stat(l.Data)
			return err == nil && os.SameFile(data, served)
		}), nil
	}
	stored, err := ReadLogin(filepath.Join(dir, LoginFile))
	switch {
	case err == nil:
		logins = slices.Insert(logins, 0, stored)
	case !errors.Is(err, fs.ErrNotExist):
		return Login{}, fmt.Errorf("read the stored login: %w. Run `triggerd login` again, or `triggerd logout`", err)
	case len(logins) > 1 && server == "":
		return Login{}, fmt.Errorf("several servers run on this machine, such as %s and %s: choose one with --server (TRIGGERD_SERVER)", logins[0].Server, logins[1].Server)
	}
	return firstLogin(logins, func(l Login) bool { return server == "" || sameServer(server, l.Server) }), nil
}

func firstLogin(logins []Login, matches func(Login) bool) Login {
	if i := slices.IndexFunc(logins, matches); i >= 0 {
		return logins[i]
	}
	return Login{}
}

// LocalLogins returns the logins of the running servers, and removes those whose data is gone.
func LocalLogins(dir string) (logins []Login) {
	entries, _ := os.ReadDir(filepath.Join(dir, ServersDir))
	for _, entry := range entries {
		path := filepath.Join(dir, ServersDir, entry.Name())
		switch l, err := ReadLogin(path); {
		case err != nil: // it is being written
		case filelock.Held(path):
			l.lockedFile = path
			logins = append(logins, l)
		default:
			if _, err := os.Stat(l.Data); errors.Is(err, fs.ErrNotExist) {
				_ = os.Remove(path)
			}
		}
	}
	return logins
}

// ReadLogin reads the login in a file.
func ReadLogin(path string) (l Login, err error) {
	text, err := smallfile.Read(path, smallfile.CredentialMaxBytes)
	if err == nil && (json.Unmarshal(text, &l) != nil || l.Server == "") {
		err = fmt.Errorf("%s is damaged", path)
	}
	return l, err
}
