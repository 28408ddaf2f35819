package main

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
)

// The files in the configuration directory.
const (
	// loginFile is written by `triggerd login`.
	loginFile = "login.json"
	// serversDir has a login for each server that this user runs on an embedded store. It is valid
	// while that server holds its lock.
	serversDir = "servers"
)

// login is how to reach a server.
type login struct {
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

// checkServer returns an error if the login is that of a server on this machine which has stopped.
// Another program may have taken its port, and must not get the token.
func (l login) checkServer() error {
	if l.lockedFile == "" {
		return nil
	}
	if now, _ := readLogin(l.lockedFile); now.Server != l.Server || !filelock.Held(l.lockedFile) {
		return fmt.Errorf("the server at %s has stopped", l.Server)
	}
	return nil
}

type configDirKey struct{}

// withConfigDir lets the commands of a context store and read logins in dir.
func withConfigDir(ctx context.Context, dir string) context.Context {
	return context.WithValue(ctx, configDirKey{}, dir)
}

// configDir returns the directory of the logins, or "" if there is none.
func configDir(ctx context.Context) string {
	dir, _ := ctx.Value(configDirKey{}).(string)
	return dir
}

// findLogin returns the login for a server, or the zero value. If server is empty, the first of these
// decides: triggerd.db in the working directory, `triggerd login`, the only server on this machine.
func findLogin(dir, server string) (login, error) {
	if dir == "" {
		return login{}, nil
	}
	logins := localLogins(dir)
	if data, err := os.Stat(dataDefault); err == nil && server == "" {
		return firstLogin(logins, func(l login) bool {
			served, err := os.Stat(l.Data)
			return err == nil && os.SameFile(data, served)
		}), nil
	}
	stored, err := readLogin(filepath.Join(dir, loginFile))
	switch {
	case err == nil:
		logins = slices.Insert(logins, 0, stored)
	case !errors.Is(err, fs.ErrNotExist):
		return login{}, fmt.Errorf("read the stored login: %w. Run `triggerd login` again, or `triggerd logout`", err)
	case len(logins) > 1 && server == "":
		return login{}, fmt.Errorf("several servers run on this machine, such as %s and %s: choose one with --server (TRIGGERD_SERVER)", logins[0].Server, logins[1].Server)
	}
	return firstLogin(logins, func(l login) bool { return server == "" || sameServer(server, l.Server) }), nil
}

func firstLogin(logins []login, matches func(login) bool) login {
	if i := slices.IndexFunc(logins, matches); i >= 0 {
		return logins[i]
	}
	return login{}
}

// localLogins returns the logins of the running servers, and removes those whose data is gone.
func localLogins(dir string) (logins []login) {
	entries, _ := os.ReadDir(filepath.Join(dir, serversDir))
	for _, entry := range entries {
		path := filepath.Join(dir, serversDir, entry.Name())
		switch l, err := readLogin(path); {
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

func readLogin(path string) (l login, err error) {
	text, err := smallfile.Read(path, smallfile.CredentialMaxBytes)
	if err == nil && (json.Unmarshal(text, &l) != nil || l.Server == "") {
		err = fmt.Errorf("%s is damaged", path)
	}
	return l, err
}
